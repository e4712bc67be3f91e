#!/bin/bash
# Sourced by scripts/run and build-tools.

# ignore_signals SIGNAL...: for a trap that stops the script. It drops all further error output,
# as bash prints an internal warning if one of the signals has just arrived.
ignore_signals() {
  exec 2>/dev/null
  trap '' "$@"
}

# wait_for_exit PID...: polls until all have exited. `wait` is unreliable in a trap: it returns at
# once if a second signal arrived just before the trap began to ignore signals.
wait_for_exit() {
  local pid
  for pid in "$@"; do
    while kill -0 "$pid" 2>/dev/null; do sleep 0.05; done
  done
}
