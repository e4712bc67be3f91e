#!/bin/bash
# The readiness probe. The arguments are the metrics port, the file of peers, and a file of its own.
#
# A StatefulSet replaces one pod and waits until it is ready. If most pods cannot start, the first
# good one has no majority, so a rollback would wait for ever. After a rollback, a new pod therefore
# passes while too few nodes listen to form a majority: replacing the next one can stop no writes.
if kvorum-ctl ready "$1"; then
  # A pod that has served holds up no rollback, and must leave the Service when it has no leader.
  [[ -z $ROLLED_BACK ]] || : >"$3"
  exit 0
fi
[[ $ROLLED_BACK && ! -e $3 ]] || exit 1

dial() {
  # shellcheck disable=SC2016 # the inner shell expands them
  LC_ALL=C timeout 1 bash -c ': <"/dev/tcp/$0/$1" && echo listens' "$1" "$2" 2>&1
}
[[ $(dial 127.0.0.1 "$1") = listens ]] || exit 1
IFS=, read -ra peers <"$2"
answers=$(
  for peer in "${peers[@]}"; do
    address=${peer#*=}
    [[ ${peer%%=*} = "$POD_INDEX" ]] || dial "${address%:*}" "${address##*:}" &
  done
  wait
)
listening=$(($(grep -c '^listens$' <<<"$answers") + 1))
# Without a refusal, the others may be serving, and only this pod's network or DNS may have failed.
[[ $answers = *"Connection refused"* ]] && ((2 * listening <= ${#peers[@]}))
