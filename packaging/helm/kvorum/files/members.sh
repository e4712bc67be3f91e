#!/bin/bash
# Runs `kvorum-ctl members` with the given arguments, and decides whether helm may go on.
# kvorum.rolloutEnv in _hooks.tpl explains the variables.
guard=no
if [ -n "$INSTALLED_PEERS" ] && [ "$INSTALLED_PODS" != "$WANTED_PODS" ]; then
  guard=$CHECK_RESTARTS
fi
while IFS= read -r line; do
  echo "$line"
  if [[ $guard = no && $line = "the members are "* ]]; then
    # All that kvorum-ctl has left to do is to wait until restarts are safe.
    kill $! 2>/dev/null
    exit 0
  fi
  if [[ $guard = yes && $NEEDS_LEADER = yes && $line = "no leader answers"* ]]; then
    echo "refused: could not ask whether the pods can restart safely." \
      "If the cluster is down and this upgrade repairs it, set checks.restarts=false."
    exit 1
  fi
done < <(exec kvorum-ctl "$@")
wait $!
