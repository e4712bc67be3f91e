#!/bin/bash
# Sourced by scripts/run and build-tools.

# await_ends PID...: returns when all have ended. In a trap, `wait` cannot do that: if a second
# signal has arrived just before it was set to be ignored, every `wait` returns at once.
await_ends() {
  local pid
  for pid in "$@"; do
    while kill -0 "$pid" 2>/dev/null; do sleep 0.05; done
  done
}
