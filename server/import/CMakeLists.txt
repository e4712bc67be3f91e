# Used by both programs. It links the commands, as an append-only file is replayed by their handlers.
kvorum_library(kvorum_import kvorum_commands)
