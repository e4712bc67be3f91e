#!/bin/bash
# Starts an empty node with the given flags, and fails if it does not come up or would refuse the
# hooks. The node ends with the container. kvorum.rolloutEnv in _hooks.tpl explains the variables.

if [[ -z $INSTALLED_PEERS$INSTALLED_PODS || $INSTALLED_PODS = "$WANTED_PODS" ]]; then
  echo "no pod will restart"
  exit 0
fi
# With daemonize, the command returns when the node has read its options, users and certificates.
kvorum-server "$@" --supervised=no --daemonize=yes || exit

# The hooks of every later upgrade need this login and this command.
socket=/tmp/kvorum.sock
export REDISCLI_AUTH=${PASSWORD:-none}
if ! reply=$(redis-cli -s $socket --user default MEMBER HELP 2>&1) ||
  [[ $reply != *REMOVE* ]]; then
  echo "refused: the chart needs the user default with its password, and MEMBER: $reply" >&2
  exit 1
fi
