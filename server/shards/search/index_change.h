// Runs a command that changes an index, an alias, synonyms or a dictionary at all shards:
//
// 1. It takes a lock at the shard with the lowest id, so all shards get such changes in one order.
// 2. Each shard admits the command, and names what it would change. The answers must agree.
// 3. This shard runs it. Its refusal is the reply.
// 4. The others run it.
//
// Nothing is stored: a repeated command finds what is left to do. Belongs to the loop.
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
  // This node is no longer the leader. The constructor's arguments are not used any more.
  void abandon();
  [[nodiscard]] bool has_ended() const { return done_ == nullptr; }

 private:
  using Calls = std::vector<std::unique_ptr<PartCall>>;

  base::Steps change();
  base::Steps take_lock(const storage::Shard& at);
  base::Steps check_at(std::vector<storage::Shard> shards);
  [[nodiscard]] Calls ask(const std::vector<storage::Shard>& shards, bool only_checks);
  base::Steps change_at(std::vector<storage::Shard> shards);
  void note_reply(const PartCall& from, shard_link::PartReply reply, bool is_only_try);
  // Those that have yet to confirm the change.
  [[nodiscard]] std::vector<storage::Shard> shards_left();
  void fail(std::string_view error);

  const storage::ShardId self_ = parts_.context.cluster.identity().incarnation;
  std::function<void(std::string)> done_;
  Calls lock_;  // at most one
  // What the first shard has said that it would change. It outlasts a lost lock, as an alias may be
  // moved meanwhile.
  std::string target_, target_address_;
  std::set<storage::ShardId> confirmed_;
  std::string reply_;                // empty until a shard has confirmed
  bool reply_is_of_change_ = false;  // and not of a shard that had it already
  bool is_checked_ = false, has_begun_ = false, has_failed_ = false;
  base::Steps steps_ = change();
};

}  // namespace kvorum::server
