#include "server/shards/search/gathering.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/text.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/search/counts.h"
#include "storage/search/errors.h"

namespace kvorum::server {
namespace {

bool owns_slots(const storage::ShardMap& map, const storage::Shard& shard) {
  return std::ranges::any_of(map.ranges, [&](const storage::OwnedRange& range) {
    return &map.shards[range.owner.shard] == &shard;
  });
}

// Of a bulk string.
std::string content_of(std::string reply) {
  reply.erase(0, reply.find('\n') + 1);
  reply.resize(reply.size() - std::min<size_t>(reply.size(), 2));
  return reply;
}

}  // namespace

Gathering::Gathering(LeaderParts parts, PartCalls& calls, shard_link::PartCommand command)
    : Inquiry(parts, calls, std::move(command)) {
  defaults = command_.options.defaults;
}

void Gathering::advance() {
  if (is_abandoned_ || steps_.advance()) return;
  is_complete_ = true;
  if (on_news) on_news();
}

void Gathering::abandon() {
  is_abandoned_ = true;
  if (on_news) on_news();
}

absl::Status Gathering::status() const {
  return error_.empty() ? absl::OkStatus() : absl::UnavailableError(error_);
}

base::Steps Gathering::gather() {
  for (;; co_await pause()) {
    co_await attempt();
    if (retryable_error_.empty() && error_.empty()) break;
    open_.clear();
    if (error_.empty() && !may_try_again()) error_ = retryable_error_;
    if (!error_.empty()) break;
  }
  command_ = {};
}

base::Steps Gathering::attempt() {
  for (const storage::Shard& shard : reachable_shards(owns_slots)) open_.push_back(call(shard));
  command_.options.counts.clear();
  command_.options.page_bytes = calls_.page_bytes();
  while (retryable_error_.empty() && error_.empty()) {
    co_await round();
    if (!retryable_error_.empty() || !error_.empty() ||
        replies_.front()->outcome != PartOutcome::kCounts)
      break;
    sum_counts();
  }
}

base::Steps Gathering::round() {
  for (const auto& each : open_) each->ask(shard_link::PartRequest::Kind::kRun, command_);
  co_await await_replies(open_);
  if (!retryable_error_.empty()) co_return;
  replies_.clear();
  for (const auto& each : open_) replies_.emplace_back(each->take_reply());
  check_replies();
  if (retryable_error_.empty() && error_.empty()) check_slots();
}

// An error with ERR or without a code is about the query, and equal at all shards, so it names
// none.
void Gathering::fail(std::string_view error, const PartCall& from) {
  std::string with_shard = error_at_shard(error, from.address);
  error_ = with_shard.starts_with("ERR ") ? std::string(error) : std::move(with_shard);
}

void Gathering::check_replies() {
  Node& node = parts_.context.node;
  const std::string_view name = command_.words[1];
  digest_ = node.index_upkeep().digests().of_index(node.keyspace(), name);
  const auto has_counts = [](const auto& reply) { return reply->outcome == PartOutcome::kCounts; };
  for (size_t i = 0; i < open_.size(); ++i) {
    const std::string_view error = error_in(*replies_[i]);
    if (is_transient_error(error)) {
      retryable_error_ = error_at_shard(error, open_[i]->address);
    } else if (replies_[i]->digest != digest_ && !error.starts_with("NOPERM ")) {
      retryable_error_ =
          base::concat("ERR The shard of ", open_[i]->address,
                       replies_[i]->digest == 0 ? " lacks the index '" : " differs in the index '",
                       search::excerpt(name), kHowToAlignIndex);
    } else if (!error.empty()) {
      return fail(error, *open_[i]);
    }
  }
  const auto counted = static_cast<size_t>(std::ranges::count_if(replies_, has_counts));
  if (retryable_error_.empty() && counted != 0 &&
      (counted != open_.size() || !command_.options.counts.empty()))
    error_ = "ERR The shards understand the query differently: do they run the same release?";
}

void Gathering::check_slots() {
  std::vector<storage::SlotRange> ranges;
  for (const auto& reply : replies_) ranges.append_range(reply->slots);
  std::ranges::sort(ranges, {}, &storage::SlotRange::first);
  ranges.push_back({storage::kHashSlots, storage::kHashSlots});
  size_t next = 0;
  for (const auto [first, last] : ranges) {
    if (first != next) {
      const size_t slot = std::min(first, next);
      const storage::ShardMap* const map = parts_.state.map();
      retryable_error_ = base::concat("TRYAGAIN Slot ", slot, " is moving");
      if (map != nullptr)
        retryable_error_ += " from or to the shard of " + map->owner_of(slot).leader_address();
      // The slot's new owner may be a shard that is down. If so, that is reported instead.
      std::ignore = reachable_shards([](const storage::ShardMap& all, const storage::Shard& each) {
        return !all.is_gone(each);
      });
      return;
    }
    next = last + 1;
  }
}

void Gathering::sum_counts() {
  search::Counts sums;
  for (auto& reply : replies_) {
    if (!sums.add(content_of(std::move(reply->bytes))))
      error_ = "ERR A shard has sent counts that this one cannot read";
  }
  command_.options.counts = sums.encode();
}

std::optional<GatheredParts::Page> Gathering::take_page(size_t part) {
  PartCall& from = *open_[part];
  std::optional<shard_link::PartReply> reply = std::exchange(replies_[part], std::nullopt);
  if (!reply.has_value() && from.has_reply()) reply = from.take_reply();
  if (!reply.has_value()) {
    if (is_abandoned_) {
      error_ = "TRYAGAIN The leader has changed during the search";
    } else if (from.is_lost()) {
      error_ = lost_call_error(from);
    }
    return std::nullopt;
  }
  if (const std::string_view error = error_in(*reply); !error.empty()) {
    fail(error, from);
    return std::nullopt;
  }
  // The shard makes its next page while this one is merged.
  const bool is_last = reply->outcome != PartOutcome::kPage;
  if (!is_last) from.ask(shard_link::PartRequest::Kind::kNextPage);
  return Page{content_of(std::move(reply->bytes)), is_last};
}

}  // namespace kvorum::server
