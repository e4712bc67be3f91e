#include "server/shards/moves/incoming_copy.h"

#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/host/memory_budget.h"
#include "server/engine/keys/eviction.h"
#include "server/engine/keys/request_id_usage.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/options/memory_limit.h"
#include "server/shards/moves/move_needs.h"
#include "storage/shards/slot_keys.h"
#include "storage/values/type_methods.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;
using storage::MoveFailure;

namespace {

// It stops short of the limit, so that a move does not make clients' writes fail.
bool leaves_room(uint64_t bytes, uint64_t limit) {
  constexpr uint64_t kSparePart = 32;
  return bytes <= limit - limit / kSparePart;
}

// A cache evicts only after a part has arrived, so the heap has to hold both for a moment.
std::optional<MoveFailure> lack_of_heap(const ShardContext& context, uint64_t bytes) {
  const TaskContext& task = context.task;
  if (!MemoryBudget::is_notable(bytes, task.options) || task.heap_room.make(bytes)) {
    return std::nullopt;
  }
  // Waiting frees what a snapshot or a reply holds, but no data.
  const bool is_final = context.eviction.used_bytes() + bytes > heap_marks(task.options).full_bytes;
  return MoveFailure{"the receiver has no room within memory-limit", is_final};
}

uint64_t bytes_reserved_by(const Effect& effect) {
  const bool has_value = effect.kind == EffectKind::kSet || effect.kind == EffectKind::kChange;
  if (!has_value || type_row(effect.type).form != storage::ValueForm::kCompound) return 0;
  return methods_of(effect.type).compound->reserved_bytes(effect);
}

}  // namespace

IncomingCopy::IncomingCopy(LeaderParts parts, std::shared_ptr<LinkChannel> channel,
                           const storage::Arrival& arrival)
    : parts_(parts), channel_(std::move(channel)), arrival_(arrival) {
  CHECK(parts_.state.map()->hides_keys && keys_in_slots(task_.keyspace(), arrival_.slots) == 0);
  channel_->send(encode(shard_link::MoveProgress{arrival_.attempt, 0}));
}

void IncomingCopy::receive(const LinkChannel& from, shard_link::Message message) {
  if (&from != channel_.get() || failure_.has_value() || senders_keys_.has_value()) return;
  const auto* const end = std::get_if<shard_link::MoveEnd>(&message);
  if (end != nullptr && end->attempt == arrival_.attempt) {
    senders_keys_ = end->keys;
    failure_ = find_unmet_need(parts_.context, end->needs);
  }
  auto* const part = std::get_if<shard_link::MovePart>(&message);
  if (part == nullptr || part->attempt != arrival_.attempt) return;
  if (received_bytes_ - logged_bytes_ >= shard_link::kMoveWindowBytes)
    failure_ = {"the sender does not wait for confirmations"};
  received_bytes_ += part->effects.size();
  waiting_.push_back(std::move(part->effects));
}

bool IncomingCopy::step() {
  if (!is_still_offered()) return false;
  if (flush_.flushed()) failure_ = {"the receiver was flushed"};
  if (task_.log.disk().full()) failure_ = {kReceiversDiskIsFull};
  if (has_work() && task_.budget.claim_turn(worked_in_turn_)) log_parts();
  if (!failure_.has_value() && senders_keys_.has_value() && waiting_.empty() &&
      parts_.keeper.may_change()) {
    const uint64_t keys = keys_in_slots(task_.keyspace(), arrival_.slots);
    if (keys == *senders_keys_) {
      parts_.keeper.change([this](storage::ShardMap& map) { map.arrival = arrival_; });
      return false;
    }
    failure_ = {
        base::concat("the receiver counts ", keys, " keys, and the sender ", *senders_keys_),
        /*is_final=*/true};
  }
  if (failure_.has_value()) {
    channel_->send(encode(shard_link::MoveRefusal{arrival_.attempt, *failure_}));
    return false;
  }
  confirm();
  return true;
}

void IncomingCopy::leadership_ends() const {
  if (task_.log.disk().full())
    channel_->send(encode(shard_link::MoveRefusal{arrival_.attempt, {kReceiversDiskIsFull}}));
}

bool IncomingCopy::is_still_offered() const {
  const ShardLink* const from = parts_.links.find_current(*channel_);
  const storage::ShardMap* const map = parts_.serving_map();
  if (from == nullptr || map == nullptr) return false;
  const std::optional<storage::ShardMap>& theirs = from->status.map;
  return theirs.has_value() && offered_slots(*theirs, arrival_.attempt, *map) == arrival_.slots;
}

bool IncomingCopy::has_work() const {
  return !waiting_.empty() && !failure_.has_value() &&
         task_.may_write({.bytes = waiting_.front().size(), .of_arriving_slots = true});
}

// Arriving keys cannot be evicted yet. So a cache gives up at most half of its room for one move,
// and its most used keys stay.
std::optional<MoveFailure> IncomingCopy::lack_of_room(size_t bytes) const {
  const Eviction& eviction = parts_.context.eviction;
  const uint64_t limit = task_.options.maxmemory;
  if (limit == 0 || leaves_room(eviction.used_bytes() + bytes, limit))
    return lack_of_heap(parts_.context, bytes);
  const bool is_large = std::cmp_greater(arrived_bytes_, limit / 2) || bytes > limit / 2;
  // If many keys have to stay, the others might all be evicted in vain.
  const bool only_expiring = task_.options.maxmemory_policy.starts_with("volatile-");
  const bool most_can_go = 4 * storage::KeySampler::population(task_.keyspace(), only_expiring) >=
                           3 * task_.keyspace().size(0);
  if (eviction.can_evict() && most_can_go && !is_large) return lack_of_heap(parts_.context, bytes);
  return MoveFailure{"the receiver has no room within maxmemory", /*is_final=*/true,
                     /*half_may_fit=*/is_large && most_can_go && eviction.limit_bytes() != 0};
}

void IncomingCopy::log_parts() {
  Eviction& eviction = parts_.context.eviction;
  TimeSlice time(task_.budget, kMoveSliceUs);
  do {
    if (!eviction.make_room()) break;
    std::string_view effects = waiting_.front();
    failure_ = lack_of_room(effects.size());
    const auto used_before = static_cast<int64_t>(eviction.used_bytes());
    for (Effect effect; !effects.empty() && !failure_.has_value();) {
      if (!decode_effect(effects, effect) || !apply(effect)) failure_ = {"the copy is malformed"};
    }
    task_.changes.seal();
    arrived_bytes_ += static_cast<int64_t>(eviction.used_bytes()) - used_before;
    logged_bytes_ += waiting_.front().size();
    waiting_.pop_front();
  } while (has_work() && !time.over_now());
  unconfirmed_.push_back({task_.log.last().lsn, logged_bytes_});
}

bool IncomingCopy::apply(const Effect& effect) {
  using enum EffectKind;
  if (effect.database == storage::kSystemDatabase) return apply_request_id(effect);
  const auto arrives = [this](std::string_view key) {
    return arrival_.slots[storage::hash_slot(key)];
  };
  const bool of_one_key = effect.kind <= kDelete || effect.kind == kChange;
  const bool of_two_keys = (effect.kind == kRename || effect.kind == kCopy) &&
                           effect.other_database == 0 && arrives(effect.other_key);
  if (effect.database != 0 || !arrives(effect.key) || !(of_one_key || of_two_keys)) return false;
  if (const uint64_t bytes = bytes_reserved_by(effect); bytes != 0) failure_ = lack_of_room(bytes);
  if (!failure_.has_value()) task_.changes.apply_here(effect);
  return true;
}

bool IncomingCopy::apply_request_id(Effect effect) {
  const std::string key = request_key_here(parts_.context.users, effect.key);
  if (effect.kind != EffectKind::kSet || effect.expiry_ms == 0) return false;
  effect.key = key;
  const storage::Entry* const known = task_.keyspace().find(storage::kSystemDatabase, key);
  if (known != nullptr && known->expiry_ms() >= effect.expiry_ms) return true;
  if (key.empty()) {
    failure_ = {"the receiver lacks the user of a request id"};
  } else if (!leaves_room(request_id_bytes(task_.keyspace()) + effect.value.size(),
                          task_.options.request_id_memory)) {
    failure_ = {"the receiver has no room within request-id-memory", /*is_final=*/true};
  } else {
    task_.changes.apply_here(effect);
  }
  return true;
}

// Only what is synced, so that the sync in the sender's pause is short under any `fsync`.
void IncomingCopy::confirm() {
  uint64_t bytes = 0;
  for (; !unconfirmed_.empty() && parts_.context.make_durable(unconfirmed_.front().lsn);
       unconfirmed_.pop_front())
    bytes = unconfirmed_.front().bytes;
  if (bytes != 0) channel_->send(encode(shard_link::MoveProgress{arrival_.attempt, bytes}));
}

}  // namespace kvorum::server
