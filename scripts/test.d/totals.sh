#!/bin/bash
# Sourced by scripts/test, scripts/lint and .ci/run: runs their parts and adds up the results for
# the last line, `N passed, N failed, N skipped`. A part names each skip as `skipped NAME: REASON`.

logs=$(mktemp -d)
trap 'rm -rf "$logs"' EXIT
passed=0
failed=0
skipped=0
summary=()
: >"$logs/skips"

finish() {
  echo
  [ ${#summary[@]} -eq 0 ] || printf '%s\n' "${summary[@]}"
  sort -u "$logs/skips"
  echo "$passed passed, $failed failed, $skipped skipped"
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
  local name=$1 status=$3 good=0 bad=0 left=0 line skip_line='^skipped [^ ]*: '
  while IFS= read -r line; do
    if [[ $line =~ ^([0-9]+)\ passed,\ ([0-9]+)\ failed,\ ([0-9]+)\ skipped$ ]]; then
      good=${BASH_REMATCH[1]} bad=${BASH_REMATCH[2]} left=${BASH_REMATCH[3]}
    elif [[ $line =~ ^([0-9]+)\ (passed|seeds\ passed|caught),\ ([0-9]+)\ (failed|not)$ ]]; then
      good=${BASH_REMATCH[1]} bad=${BASH_REMATCH[3]} left=0
    elif [[ $line =~ %\ tests\ passed(,\ ([0-9]+)\ tests?\ failed)?\ out\ of\ ([0-9]+)$ ]]; then
      left=$(grep -ac "$skip_line" "$2") # ctest counts them as passed
      bad=${BASH_REMATCH[2]:-0}
      good=$((BASH_REMATCH[3] - bad - left))
    fi
  done < <(grep -a 'passed\|caught, ' "$2")
  if [ "$bad" -eq 0 ] && { [ "$status" -ne 0 ] || [ "$good" -eq 0 ]; }; then bad=1; fi
  grep -a "$skip_line" "$2" >>"$logs/skips"
  passed=$((passed + good))
  failed=$((failed + bad))
  skipped=$((skipped + left))
  summary+=("$name: $good passed, $bad failed, $left skipped")
}

# expect_skips LIST: a skipped test whose name is no line of the file LIST has failed.
expect_skips() {
  local name
  [ -r "$1" ] || step "expected skips" cat "$1"
  while read -r name; do
    failed=$((failed + 1))
    skipped=$((skipped - 1))
    summary+=("$name: failed, as $1 does not expect it to be skipped")
  done < <(sed 's/^skipped \([^ ]*\): .*/\1/' "$logs/skips" | sort -u | grep -vxFf "$1")
}

# run NAME COMMAND...
run() {
  local name=$1 status=0
  shift
  heading "$name"
  "$@" 2>&1 | tee "$logs/output" || status=$?
  count "$name" "$logs/output" $status
}
