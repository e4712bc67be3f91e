// Tracks which script bodies the leader has been sent for one client. After EVAL, a client expects
// EVALSHA to work as long as its connection lasts, but a new leader has never seen the script. So
// the first EVALSHA of a script to each leader carries the body. So does the first in each
// transaction: the leader may have evicted the script, and a partly executed transaction cannot be
// retried. A follower may not have heard of a SCRIPT FLUSH yet, so the command's attachment tells
// the leader how many flushes came before its bodies. Belongs to the loop.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "server/cluster/wire/packed_commands.h"
#include "server/engine/session/multi.h"

namespace kvorum::server {

class CommandLookup;
class ScriptInterface;

// Call these just before the command is sent. They fill `attachment` if they add a body. REQUIRES:
// its words are valid commands.
class SentScripts {
 public:
  SentScripts(const CommandLookup& commands, ScriptInterface& scripts)
      : commands_(commands), scripts_(scripts) {}

  // The body that a single command needs; empty: none. Valid until the cache of scripts changes.
  std::string_view body_for(std::string_view words, std::string& attachment);
  // For a transaction: turns each EVALSHA that needs its body into EVAL.
  void add_bodies(peer::Words& commands, std::string& attachment);
  // From now on each script counts as not sent.
  void forget() { serials_.clear(); }

 private:
  void forget_if_many();

  const CommandLookup& commands_;
  ScriptInterface& scripts_;
  absl::flat_hash_set<uint64_t> serials_;  // of the cached scripts that were sent
};

// --- At the leader.
// True if a SCRIPT FLUSH has removed the bodies that came with this attachment.
[[nodiscard]] bool bodies_are_flushed(const ScriptInterface& scripts, std::string_view attachment);
// If so, turns what add_bodies() has changed back into EVALSHA.
void remove_flushed_bodies(const CommandLookup& commands, const ScriptInterface& scripts,
                           std::string_view attachment, std::span<QueuedCommand> transaction);

}  // namespace kvorum::server
