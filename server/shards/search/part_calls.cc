#include "server/shards/search/part_calls.h"

#include <algorithm>
#include <array>
#include <vector>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/host/memory_budget.h"

namespace kvorum::server {

using shard_link::PartRequest;

PartCall::PartCall(PartCalls& calls, const storage::Shard& to, std::shared_ptr<LinkChannel> channel,
                   std::function<void()> on_news)
    : shard(to.id),
      address(to.leader_address()),
      calls_(&calls),
      channel_(std::move(channel)),
      number_(++calls.last_number_),
      on_news_(std::move(on_news)) {
  calls.all_[number_] = this;
}

PartCall::~PartCall() {
  if (calls_ == nullptr) return;
  if (is_open_) ask(PartRequest::Kind::kEnd);
  calls_->all_.erase(number_);
}

void PartCall::ask(PartRequest::Kind kind, const shard_link::PartCommand& command) {
  if (calls_ == nullptr) return;
  is_open_ = true;
  holds_lock_ |= kind == PartRequest::Kind::kLock;
  if (channel_ == nullptr) return calls_->runner_.receive(nullptr, {number_, kind, command});
  channel_->send(encode(PartRequest{number_, kind, command}));
  calls_->parts_.context.status.has_parts_to_serve = true;
}

PartCalls::~PartCalls() {
  for (const auto& [number, call] : all_) {
    call->calls_ = nullptr;
    call->is_lost_ |= call->is_open_;
  }
}

std::string PartCalls::why_unreachable(const storage::Shard& shard) const {
  const storage::ShardMap& map = *parts_.state.map();
  if (shard.id == map.shards[map.self].id) return {};
  const ShardLink* const to = parts_.links.to_shard(shard.id, map.deployment);
  // Only a build that can search sends the digest of its indexes.
  if (to != nullptr && !to->figures.settings.back().empty()) return {};
  return base::concat("CLUSTERDOWN The shard of ", shard.leader_address(), " does not answer: ",
                      to != nullptr              ? "its release cannot search across shards"
                      : map.serves_with_others() ? why_no_link_(shard)
                                                 : "this shard is detached");
}

std::unique_ptr<PartCall> PartCalls::open(const storage::Shard& shard,
                                          std::function<void()> on_news) {
  const storage::ShardMap& map = *parts_.state.map();
  const ShardLink* const to = parts_.links.to_shard(shard.id, map.deployment);
  CHECK((to == nullptr) == (shard.id == map.shards[map.self].id));
  return std::unique_ptr<PartCall>(
      to == nullptr ? new PartCall(*this, shard, nullptr, std::move(on_news))
                    : new PartCall(*this, to->status.sender, to->channel, std::move(on_news)));
}

size_t PartCalls::page_bytes() const {
  constexpr uint64_t kLeastBytes = 4 << 10, kMostBytes = 256 << 10, kUsualLimit = uint64_t{1} << 30;
  constexpr uint64_t kPartOfLimit = 64;
  const uint64_t limit = parts_.context.task.options.memory_limit;
  const uint64_t for_all = (limit == 0 ? kUsualLimit : limit) / kPartOfLimit;
  return std::clamp(for_all / (all_.size() + 1), kLeastBytes, kMostBytes);
}

// A long reply is a bulk string, which begins with its length.
bool PartCalls::reserve_rest(std::string& bytes) const {
  constexpr size_t kFramingBytes = 32;
  const std::string_view length = std::string_view(bytes).substr(0, bytes.find('\r'));
  const size_t whole =
      base::parse_integer<uint32_t>(length.substr(length.empty() ? 0 : 1)).value_or(0) +
      kFramingBytes;
  const TaskContext& task = parts_.context.task;
  if (MemoryBudget::is_notable(whole, task.options) && !task.heap_room.has(whole)) return false;
  bytes.reserve(whole);
  return true;
}

void PartCalls::receive(const LinkChannel* from, shard_link::PartReply piece) {
  const auto row = all_.find(piece.call);
  if (row == all_.end() || row->second->channel_.get() != from) return;
  PartCall& call = *row->second;
  if (call.has_reply() || call.is_lost_ || !call.is_open_) return;
  if (call.reply_.has_value()) {
    base::append_long(call.reply_->bytes, piece.bytes);
    piece.bytes = std::move(call.reply_->bytes);
  } else if (piece.has_more_pieces && !reserve_rest(piece.bytes)) {
    call.ask(PartRequest::Kind::kEnd);
    piece = {piece.call,
             PartOutcome::kLastPage,
             {},
             piece.digest,
             "-OOM Its rows do not fit into the asked leader's memory-limit\r\n"};
  }
  call.reply_ = std::move(piece);
  if (!call.has_reply()) return;
  call.is_open_ = call.holds_lock_ || call.reply_->outcome == PartOutcome::kPage ||
                  call.reply_->outcome == PartOutcome::kCounts;
  std::invoke(auto(call.on_news_));  // a copy, as it may free the call
}

void PartCalls::tick() {
  wants_tick_ = false;
  runner_.tick();
  std::vector<uint64_t> lost;
  for (const auto& [number, call] : all_) {
    if (call->is_open_ && !call->is_lost_ && call->channel_ != nullptr &&
        parts_.links.find_current(*call->channel_) == nullptr) {
      call->is_lost_ = true;
      lost.push_back(number);
    }
  }
  for (const uint64_t number : lost) {
    if (const auto row = all_.find(number); row != all_.end())
      std::invoke(auto(row->second->on_news_));
  }
}

std::string_view error_in(const shard_link::PartReply& reply) {
  const std::string_view bytes = reply.bytes;
  return bytes.starts_with('-') ? bytes.substr(1, bytes.find('\r') - 1) : "";
}

bool is_transient_error(std::string_view error) {
  return std::ranges::any_of(
      std::array{"TRYAGAIN ", "TIMEOUT ", "CLUSTERDOWN ", "BUSY ", "NOREPLICAS "},
      [&](std::string_view code) { return error.starts_with(code); });
}

std::string error_at_shard(std::string_view error, std::string_view address) {
  const std::string_view word = error.substr(0, error.find(' '));
  const bool has_code = word.size() < error.size() && word == base::upper(word);
  return base::concat(has_code ? word : "ERR", " At the shard of ", address, ": ",
                      error.substr(has_code ? word.size() + 1 : 0));
}

std::string lost_call_error(const PartCall& call) {
  return base::concat("TRYAGAIN The link to the shard of ", call.address, " was lost");
}

}  // namespace kvorum::server
