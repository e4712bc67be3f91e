// A client's search command at the asked leader, while it calls the shards. If a shard cannot
// answer, it tries again, with growing pauses, for shard-timeout-ms. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/steps.h"
#include "server/shards/search/part_calls.h"

namespace kvorum::server {

class Inquiry {
 public:
  virtual ~Inquiry() = default;
  Inquiry(const Inquiry&) = delete;
  Inquiry& operator=(const Inquiry&) = delete;

  // Goes on as far as it can.
  virtual void advance() = 0;

 protected:
  Inquiry(LeaderParts parts, PartCalls& calls, shard_link::PartCommand command)
      : parts_(parts), calls_(calls), command_(std::move(command)) {}

  [[nodiscard]] std::unique_ptr<PartCall> call(const storage::Shard& shard) {
    return calls_.open(shard, [this] { advance(); });
  }
  // The shards that `takes_part` names, in the order of their ids. Sets retryable_error_ instead if
  // one of them cannot be called.
  [[nodiscard]] std::vector<storage::Shard> reachable_shards(
      absl::FunctionRef<bool(const storage::ShardMap&, const storage::Shard&)> takes_part);
  // Until each call has a reply, or one is lost, which sets retryable_error_.
  base::Steps await_replies(const std::vector<std::unique_ptr<PartCall>>& calls);
  // Call it after such an error. False: the time is up.
  [[nodiscard]] bool may_try_again();
  base::Steps pause();

  const LeaderParts parts_;
  PartCalls& calls_;
  shard_link::PartCommand command_;
  std::string retryable_error_;  // the error if the attempt is the last one; empty: none

 private:
  std::optional<int64_t> first_error_us_;
  int64_t pause_us_ = 500;
};

}  // namespace kvorum::server
