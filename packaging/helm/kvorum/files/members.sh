#!/bin/bash
# Runs `kvorum-ctl members` with the given arguments, and decides whether helm may go on.
# kvorum.rolloutEnv in _hooks.tpl explains the variables.
refuse() {
  echo "refused: $*"
  exit 1
}
wanted_peers=${*: -1}
guard=no
if [[ -n $INSTALLED_PEERS$INSTALLED_PODS && $INSTALLED_PODS != "$WANTED_PODS" ]]; then
  guard=$CHECK_RESTARTS
fi
# Nodes that are two stages of TLS apart cannot connect. _validate.tpl checks that for an upgrade.
tls_refusal=
if [[ $WANTED_TLS && $INSTALLED_TLS ]] && (((WANTED_TLS - INSTALLED_TLS) ** 2 > 1)); then
  tls_refusal="a running cluster changes TLS one stage at a time."
  tls_refusal+=" First roll back or upgrade to the next tls.mode in that direction."
fi
[[ $guard != yes ]] || set -- "$@" --before-restarts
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
  # A cluster that is down has nothing to lose, and may need the jump for its repair.
  if [[ $tls_refusal && $line != "waiting: "* && $line != "no leader answers"* ]]; then
    refuse "$tls_refusal"
  fi
  if [[ $line = "the members are "* || $line = "the members would be "* ||
    $line = "waiting: a restart of "* || $line = "waiting: could not ask how many voters "* ]]; then
    # kvorum-ctl now waits until restarts are safe. Without the guard, that is its last step.
    [[ -z $tls_refusal ]] || refuse "$tls_refusal"
    [ "$guard" = yes ] || exit 0
    brief_wait=()
  fi
  # A leader has answered and objects, which even a repair must respect.
  [[ $line != *": ERR "* ]] || brief_wait=()
  last_line=$line
  if [[ $guard = yes && $NEEDS_LEADER = yes && $line = "no leader answers"* ]]; then
    refuse "could not ask whether the pods can restart safely." \
      "If the cluster is down and this upgrade repairs it, set checks.restarts=false."
  fi
done < <(exec kvorum-ctl "$@")
if [[ ${#brief_wait[@]} -gt 0 && $last_line = "waiting: "* ]]; then
  # The cluster may be serving, with a node down that the restarts would need.
  if [[ $guard = yes && $last_line = "waiting: could not ask "* ]]; then
    refuse "could not ask whether the pods can restart safely." \
      "To go on anyway, upgrade with checks.restarts=false, or roll back with --no-hooks."
  fi
  echo "going on, because this may be a repair, and it removes no node"
  exit 0
fi
wait $!
