#!/bin/bash
# Sourced by the scripts that build. Two builds in one directory would overwrite each other's files,
# and scripts/run builds in the background. Python scripts run it instead, from the repository's
# root, with the arguments of with_build_lock.

# with_build_lock PRESET COMMAND...: runs COMMAND when no other script builds in build/PRESET.
with_build_lock() {
  local directory=build/$1
  shift
  mkdir -p build
  {
    if ! flock --nonblock 9; then
      echo "Waiting for another script's build in $directory to end."
      flock 9 || return
    fi
    "$@" 9>&- # or a compiler cache's daemon would keep the lock
  } 9>>"$directory.lock"
}

[[ ${BASH_SOURCE[0]} != "$0" ]] || with_build_lock "$@"
