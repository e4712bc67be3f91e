// Gets the parts of one search from the shards that have slots. It accepts them only if they cover
// each slot once, and come from the index that this shard has. tests/model/shard_search.pml checks
// that rule. Belongs to the loop.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/engine/search/shard_parts.h"
#include "server/shards/search/inquiry.h"

namespace kvorum::server {

class Gathering final : public GatheredParts, public Inquiry {
 public:
  Gathering(LeaderParts parts, PartCalls& calls, shard_link::PartCommand command);

  void advance() override;
  // This node is no longer the leader. The constructor's arguments are not used any more.
  void abandon();

  bool is_complete() const override { return is_complete_; }
  absl::Status status() const override;
  bool is_abandoned() const override { return is_abandoned_; }
  uint64_t digest() const override { return digest_; }
  size_t size() const override { return open_.size(); }
  std::optional<Page> take_page(size_t part) override;

 private:
  base::Steps gather();
  base::Steps attempt();
  // Runs the command at all shards, and checks their replies.
  base::Steps round();
  void check_replies();
  void check_slots();
  void sum_counts();
  void fail(std::string_view error, const PartCall& from);

  std::vector<std::unique_ptr<PartCall>> open_;                // one for each part
  std::vector<std::optional<shard_link::PartReply>> replies_;  // of the last round, until taken
  uint64_t digest_ = 0;
  std::string error_;
  bool is_complete_ = false, is_abandoned_ = false;
  base::Steps steps_ = gather();
};

}  // namespace kvorum::server
