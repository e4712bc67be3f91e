// A client that has sent a script with EVAL expects EVALSHA to work for as long as its connection
// lasts, but a new leader has never seen that script. So the first EVALSHA of each script in a
// forwarded stream is sent as EVAL. So is the first in each transaction: the leader's cache may
// have dropped the script, and a transaction that has run in part cannot be repeated. Belongs to
// the loop.
#pragma once

#include <cstdint>

#include "absl/container/flat_hash_set.h"
#include "server/cluster/peer_message.h"

namespace kvorum::server {

class Node;

class SentScripts {
 public:
  // Call it just before the message is sent. REQUIRES: its commands are valid.
  void add_bodies(Node& node, peer::Forward& forward);

 private:
  absl::flat_hash_set<uint64_t> serials_;
};

}  // namespace kvorum::server
