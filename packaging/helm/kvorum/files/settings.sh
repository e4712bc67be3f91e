#!/bin/bash
# Starts an empty node with the given flags, and fails if it does not come up. The node ends with
# the container. kvorum.rolloutEnv in _hooks.tpl explains the variables.
if [ -z "$INSTALLED_PEERS" ] || [ "$INSTALLED_PODS" = "$WANTED_PODS" ]; then
  echo "no pod will restart"
  exit 0
fi
# With daemonize, the command returns when the node has read its options, users and certificates.
exec kvorum-server "$@" --supervised=no --daemonize=yes
