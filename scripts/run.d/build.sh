#!/bin/bash
# Sourced by scripts/run: the build of the server, and the progress line.

# Prints "planned STEP" for each step, then Ninja's "[3/75] STEP" as each one ends, then "built".
build() {
  # Forget the BUILD_TESTING=ON of scripts/test, so that a missing test package is no error.
  cmake --preset release -UBUILD_TESTING || return
  # With the full path, Ninja skips its check of build.ninja. A dry run would stop at that check,
  # and Ninja 1.12 would count it as a step that never ends.
  local what=(-C build/release -f "$PWD/build/release/build.ninja" kvorum-server)
  NINJA_STATUS='planned ' ninja -n "${what[@]}" || true
  NINJA_STATUS='[%f/%t] ' ninja -j "${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}" "${what[@]}" || return
  echo built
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
  local step=0 steps=0 left planned=0 finished=0
  [ ! -t 1 ] || end='\033[K\r'
  while IFS= read -r line; do
    [[ $line != planned\ * ]] || planned=$((planned + $(work_of "${line#* }")))
    # Ninja prints nothing for steps that turn out to be needless.
    [[ $line != built || $step = "$steps" ]] || line="[$step/$step]"
    [[ $line =~ ^\[([1-9][0-9]*)/([0-9]+)\] ]] || continue
    step=${BASH_REMATCH[1]} steps=${BASH_REMATCH[2]} left=
    finished=$((finished + $(work_of "${line#* }")))
    # Ninja may run fewer or more steps than planned.
    ((step < steps && finished < planned)) || planned=$finished
    # The first steps are too short to tell.
    ((SECONDS < 60 || finished == planned)) ||
      left=", about $((SECONDS * (planned - finished) / finished / 60 + 1)) min left"
    printf '[%s] step %s of %s, %d:%02d%s%b' "${bar:30 - 30 * finished / planned:30}" "$step" \
      "$steps" $((SECONDS / 60)) $((SECONDS % 60)) "$left" "$end"
  done
  [ ! -t 1 ] || echo
}
