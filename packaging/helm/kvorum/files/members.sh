#!/bin/bash
# Runs `kvorum-ctl members` with the given arguments, and decides whether helm may go on.
# kvorum.rolloutEnv in _hooks.tpl explains the variables.
wanted_peers=${*: -1}
guard=no
if [ -n "$INSTALLED_PEERS" ] && [ "$INSTALLED_PODS" != "$WANTED_PODS" ]; then
  guard=$CHECK_RESTARTS
fi
# An image of 0.5.0 lacks both flags, and one of 0.6.0 the first.
help=$(kvorum-ctl --help) || exit
if [[ $ONLY_ASKS = yes ]]; then
  if [[ $help != *--dry-run* ]]; then
    echo "not asked: this image has no --dry-run, so the Job that acts makes the checks"
    exit 0
  fi
  set -- "$@" --dry-run
fi
if [[ $guard = yes && $help = *--before-restarts* ]]; then
  set -- "$@" --before-restarts
fi
# A rollback or repair may itself restore the leader or the login. If it removes no node, it goes on
# when kvorum-ctl has waited 30 s for the same reason.
brief_wait=()
if [[ $NEEDS_LEADER = no || $CHECK_RESTARTS = no ]]; then
  [[ $wanted_peers, != "$INSTALLED_PEERS",* ]] || brief_wait=(-t 30)
fi
# kvorum-ctl takes an unfinished change back when it is stopped, so the container must wait for it.
trap 'kill $! 2>/dev/null && wait $!' EXIT
while IFS= read -r "${brief_wait[@]}" line; do
  echo "$line"
  # A dry run does not print the first of these lines.
  if [[ $line = "the members are "* || $line = "waiting: a restart of "* ||
    $line = "waiting: could not ask how many voters "* ]]; then
    # kvorum-ctl now waits until restarts are safe. Without the guard, that is its last step.
    [ "$guard" = yes ] || exit 0
    brief_wait=()
  fi
  # A leader has answered and objects, which even a repair must respect.
  [[ $line != *": ERR "* ]] || brief_wait=()
  last_line=$line
  if [[ $guard = yes && $NEEDS_LEADER = yes && $line = "no leader answers"* ]]; then
    echo "refused: could not ask whether the pods can restart safely." \
      "If the cluster is down and this upgrade repairs it, set checks.restarts=false."
    exit 1
  fi
done < <(exec kvorum-ctl "$@")
if [[ ${#brief_wait[@]} -gt 0 && $last_line = "waiting: "* ]]; then
  # The cluster may be serving, with a node down that the restarts would need.
  if [[ $guard = yes && $last_line = "waiting: could not ask "* ]]; then
    echo "refused: could not ask whether the pods can restart safely." \
      "To go on anyway, upgrade with checks.restarts=false, or roll back with --no-hooks."
    exit 1
  fi
  echo "going on, because this may be a repair, and it removes no node"
  exit 0
fi
wait $!
