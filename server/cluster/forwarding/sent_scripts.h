// Tracks which script bodies the leader has been sent for one client. After EVAL, a client expects
// EVALSHA to work as long as its connection lasts, but a new leader has never seen the script. So
// the first EVALSHA of a script to each leader carries the body. So does the first in each
// transaction: the leader may have evicted the script, and a partly executed transaction cannot be
// retried. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "server/cluster/wire/packed_commands.h"

namespace kvorum::server {

class CommandLookup;
class ScriptInterface;

// Call these just before the command is sent. REQUIRES: its words are valid commands.
class SentScripts {
 public:
  SentScripts(const CommandLookup& commands, ScriptInterface& scripts)
      : commands_(commands), scripts_(scripts) {}

  // The body that a single command needs; empty: none. Valid until the cache of scripts changes.
  std::string_view body_for(std::string_view words);
  // For a transaction: turns each EVALSHA that needs its body into EVAL.
  void add_bodies(peer::Words& commands);
  // From now on each script counts as not sent.
  void forget() { serials_.clear(); }

 private:
  void forget_if_many();

  const CommandLookup& commands_;
  ScriptInterface& scripts_;
  absl::flat_hash_set<uint64_t> serials_;  // of the cached scripts that were sent
};

}  // namespace kvorum::server
