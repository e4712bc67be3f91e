#!/bin/bash
# Sourced by scripts/test, scripts/lint and .ci/run: runs their parts and adds up the results for
# the last line, `N passed, N failed`.

logs=$(mktemp -d)
trap 'rm -rf "$logs"' EXIT
passed=0
failed=0
summary=()

finish() {
  echo
  [ ${#summary[@]} -eq 0 ] || printf '%s\n' "${summary[@]}"
  echo "$passed passed, $failed failed"
  [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
  exit
}

heading() { printf '\n== %s (%s s)\n' "$1" "$SECONDS"; }

# step NAME COMMAND...: what must succeed before there is anything to count.
step() {
  local name=$1
  shift
  heading "$name"
  if ! "$@"; then
    failed=$((failed + 1))
    summary+=("$name: failed")
    finish
  fi
}

# count NAME OUTPUT STATUS: adds the totals at the end of the file OUTPUT. What fails without saying
# so, or runs nothing, has failed.
count() {
  local name=$1 status=$3 good=0 bad=0 line
  while IFS= read -r line; do
    if [[ $line =~ ^([0-9]+)\ (passed|seeds\ passed|caught),\ ([0-9]+)\ (failed|not)$ ]]; then
      good=${BASH_REMATCH[1]} bad=${BASH_REMATCH[3]}
    elif [[ $line =~ %\ tests\ passed,\ ([0-9]+)\ tests?\ failed\ out\ of\ ([0-9]+)$ ]]; then
      good=$((BASH_REMATCH[2] - BASH_REMATCH[1])) bad=${BASH_REMATCH[1]}
    fi
  done < <(grep -a 'passed, \|caught, ' "$2")
  if [ "$bad" -eq 0 ] && { [ "$status" -ne 0 ] || [ "$good" -eq 0 ]; }; then bad=1; fi
  passed=$((passed + good))
  failed=$((failed + bad))
  summary+=("$name: $good passed, $bad failed")
}

# run NAME COMMAND...
run() {
  local name=$1 status=0
  shift
  heading "$name"
  "$@" 2>&1 | tee "$logs/output" || status=$?
  count "$name" "$logs/output" $status
}
