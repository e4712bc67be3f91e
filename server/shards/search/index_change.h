// Runs a command that changes an index, an alias, synonyms or a dictionary at all shards. Such
// changes take turns at the shard with the lowest id, so all shards get them in one order. This
// shard goes first, and its refusal is the reply. Nothing is stored: a repeated command finds what
// is left to do. Belongs to the loop.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/shards/search/inquiry.h"

namespace kvorum::server {

class IndexChange final : public Inquiry {
 public:
  // `done` gets the encoded reply.
  IndexChange(LeaderParts parts, PartCalls& calls, shard_link::PartCommand command,
              std::function<void(std::string)> done)
      : Inquiry(parts, calls, std::move(command)), done_(std::move(done)) {}

  void advance() override;
  void abandon() override;
  [[nodiscard]] bool has_ended() const { return done_ == nullptr; }

 private:
  using Calls = std::vector<std::unique_ptr<PartCall>>;

  base::Steps change();
  base::Steps take_turn(const storage::Shard& at);
  base::Steps change_at(std::vector<storage::Shard> shards);
  void note_reply(const PartCall& from, shard_link::PartReply reply);
  // Those that have yet to confirm the change.
  [[nodiscard]] std::vector<storage::Shard> shards_left();
  void fail(std::string_view error);

  std::function<void(std::string)> done_;
  Calls turn_;  // at most one
  std::set<storage::ShardId> confirmed_;
  std::string reply_;                // empty until a shard has confirmed
  bool reply_is_of_change_ = false;  // and not of a shard that had it already
  bool has_begun_ = false, has_failed_ = false;
  base::Steps steps_ = change();
};

}  // namespace kvorum::server
