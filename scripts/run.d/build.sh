#!/bin/bash
# Sourced by scripts/run: its build, and the progress line.

# Prints "planned STEP" for each step, and then Ninja's "[3/75] STEP" as each one ends.
build() {
  local targets=(kvorum-server kvorum-wal)
  # Whatever scripts/test has asked for: tests are built only where all of their packages are.
  cmake --preset release -UBUILD_TESTING || return
  # Without the full path, a dry run plans only to check whether build.ninja is up to date.
  NINJA_STATUS='planned ' ninja -n -C build/release -f "$PWD/build/release/build.ninja" \
    "${targets[@]}" || return
  NINJA_STATUS='[%f/%t] ' cmake --build --preset release --parallel "$(nproc)" \
    --target "${targets[@]}"
}

# work_of STEP: the number of sources in its batch, or 1. Some steps take minutes, most a moment.
work_of() {
  if [[ $1 =~ ^Building\ CXX\ object\ (.*/Unity/.*)\.o$ ]]; then
    grep -c '^#include' "build/release/${BASH_REMATCH[1]}"
  else
    echo 1
  fi
}

# Reads the output of build. A terminal gets one line that changes, a file one line for each step.
show_progress() {
  local line bar='##############################..............................' end='\n'
  local step steps left planned=0 finished=0
  [ ! -t 1 ] || end='\033[K\r'
  while IFS= read -r line; do
    [[ $line != planned\ * ]] || planned=$((planned + $(work_of "${line#* }")))
    [[ $line =~ ^\[([1-9][0-9]*)/([0-9]+)\] ]] || continue
    step=${BASH_REMATCH[1]} steps=${BASH_REMATCH[2]} left=
    finished=$((finished + $(work_of "${line#* }")))
    # Ninja drops planned steps that turn out to be needless, and adds some if a source changes.
    ((step < steps && finished < planned)) || planned=$finished
    # The first steps are too short to tell.
    ((SECONDS < 60)) ||
      left=", about $((SECONDS * (planned - finished) / finished / 60 + 1)) min left"
    printf '[%s] step %s of %s, %d:%02d%s%b' "${bar:30 - 30 * finished / planned:30}" "$step" \
      "$steps" $((SECONDS / 60)) $((SECONDS % 60)) "$left" "$end"
  done
  [ ! -t 1 ] || echo
}
