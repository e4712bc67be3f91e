// Where a command runs: here, at the leader, later, or not at all. Changes nothing but what
// commands wait for, and the cache of scripts. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/command/command.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class Forwarder;
class Node;

enum class Route : uint8_t {
  kHere,        // at once, also if commands before it are under way
  kLeader,      // at the leader: it is forwarded
  kLater,       // once what is under way is answered, or this node has caught up
  kIndexed,     // once the leader's commit position is known and applied here (read_index.h)
  kReadOnly,    // refused: follower-writes is "readonly"
  kNoScript,    // refused: the same, and only the script's text can tell whether it writes
  kRedirect,    // refused with the leader's address
  kUnreadable,  // refused: this node's keyspace may not be read, and nobody else is known
  kBehind,      // refused: what the read has to see has not come here in time
  kLeaderless,  // refused: only a leader could say what the read has to see
};

// Of a command that this node would not refuse by itself. REQUIRES: cluster_of(node).started().
Route route_of(Node& node, Forwarder& forwarder, Session& session, const Command& command,
               resp::Arguments arguments);

// For how long the session's next command has waited; the first call begins the wait.
int64_t read_waited_us(Node& node, Session& session);
// True if that is write-timeout-ms or more.
bool has_waited_too_long(Node& node, Session& session);

// Also inside ONCE.
bool names_a_key(Node& node, const Session& session, const Invocation& call);

// See ClusterInterface::catch_up: kHere, kLater, kIndexed, kBehind or kLeaderless.
Route route_to_catch_up(Node& node, Session& session);

// See ClusterInterface::needs_leader.
bool read_needs_leader(Node& node, int database, const Command& command, resp::Arguments arguments);

}  // namespace kvorum::server
