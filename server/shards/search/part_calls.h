// The asking side of part_runner.h: a *call* is the exchange with one shard about one part. Belongs
// to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/shards/search/part_runner.h"

namespace kvorum::server {

class PartCalls;

class PartCall {
 public:
  // Ends the part at its shard.
  ~PartCall();
  PartCall(const PartCall&) = delete;
  PartCall& operator=(const PartCall&) = delete;

  // REQUIRES: the last reply has been taken.
  void ask(shard_link::PartRequest::Kind kind, const shard_link::PartCommand& command = {});
  [[nodiscard]] bool has_reply() const { return reply_.has_value() && !reply_->has_more_pieces; }
  // REQUIRES: has_reply().
  [[nodiscard]] shard_link::PartReply take_reply() { return *std::exchange(reply_, std::nullopt); }
  // Its link has ended, or one of the two leaders has changed, before the part was over.
  [[nodiscard]] bool is_lost() const { return is_lost_; }

  const storage::ShardId shard;
  const std::string address;  // of its leader

 private:
  friend class PartCalls;

  PartCall(PartCalls& calls, const storage::Shard& to, std::shared_ptr<LinkChannel> channel,
           std::function<void()> on_news);

  PartCalls* calls_;                            // null once this leader has gone
  const std::shared_ptr<LinkChannel> channel_;  // null: to this shard
  const uint64_t number_;
  const std::function<void()> on_news_;
  std::optional<shard_link::PartReply> reply_;
  bool is_open_ = false;  // the shard keeps something for it
  bool holds_lock_ = false, is_lost_ = false;
};

class PartCalls {
 public:
  // For an operator, of a shard without a link.
  using WhyNoLink = std::function<std::string(const storage::Shard&)>;

  PartCalls(LeaderParts parts, WhyNoLink why_no_link)
      : parts_(parts), why_no_link_(std::move(why_no_link)) {}
  // The open calls are lost.
  ~PartCalls();
  PartCalls(const PartCalls&) = delete;
  PartCalls& operator=(const PartCalls&) = delete;

  // A whole error that names the shard; empty: it can be called. REQUIRES: this cluster has a map.
  [[nodiscard]] std::string why_unreachable(const storage::Shard& shard) const;
  // `on_news` is called for each reply, and when the call is lost. It may free calls, and open
  // others. REQUIRES: the shard is reachable.
  [[nodiscard]] std::unique_ptr<PartCall> open(const storage::Shard& shard,
                                               std::function<void()> on_news);

  // For the next calls. With many, the pages that wait here still take little of the memory.
  [[nodiscard]] size_t page_bytes() const;

  // `from`: null for this shard.
  void receive(const LinkChannel* from, shard_link::PartReply piece);
  // Notices lost links.
  void tick();
  // For a caller that pauses. It holds until the next tick().
  void ask_for_tick() { wants_tick_ = true; }
  [[nodiscard]] bool wants_tick() const { return wants_tick_ || runner_.tick_wanted(); }
  [[nodiscard]] PartRunner& runner() { return runner_; }

 private:
  friend class PartCall;

  // False: the whole reply, of which it has the first piece, would not fit into memory-limit.
  bool reserve_rest(std::string& bytes) const;

  const LeaderParts parts_;
  const WhyNoLink why_no_link_;
  std::map<uint64_t, PartCall*> all_;  // by their numbers
  uint64_t last_number_ = 0;
  bool wants_tick_ = false;
  PartRunner runner_{parts_,
                     [this](shard_link::PartReply reply) { receive(nullptr, std::move(reply)); }};
};

// --- For the replies.

// Follows the name of an index in which shards differ.
inline constexpr std::string_view kHowToAlignIndex =
    "': repeat the command that failed to change it, or use SHARD ALIGN INDEXES";

// Without its dash and line end; empty if it is no error.
[[nodiscard]] std::string_view error_in(const shard_link::PartReply& reply);
// True if asking again may help.
[[nodiscard]] bool is_transient_error(std::string_view error);
// The error's code, then the shard, then its words.
[[nodiscard]] std::string error_at_shard(std::string_view error, std::string_view address);
[[nodiscard]] std::string lost_call_error(const PartCall& call);

}  // namespace kvorum::server
