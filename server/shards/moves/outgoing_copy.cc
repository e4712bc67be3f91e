#include "server/shards/moves/outgoing_copy.h"

#include <algorithm>
#include <utility>

#include "server/engine/dispatch/stored_request.h"
#include "server/engine/host/link_protocol.h"
#include "server/shards/moves/move_needs.h"
#include "storage/shards/slot_keys.h"

namespace kvorum::server {

using storage::MoveFailure;

namespace {

constexpr size_t kMovePartBytes = 64 << 10;
// Of changes that wait, besides the longest value.
constexpr uint64_t kMaxMoveBacklogBytes = 64 << 20;

}  // namespace

OutgoingCopy::OutgoingCopy(LeaderParts parts, std::shared_ptr<LinkChannel> channel)
    : parts_(parts),
      channel_(std::move(channel)),
      copy_(
          task_.keyspace(), slots_,
          [this](const storage::Entry& entry) { return is_request_id_of_slots(entry); },
          kMovePartBytes) {
  task_.log.show_sealed_effects([this](std::string_view effects) {
    if (fence_.holds()) copy_.follow(effects);
  });
}

OutgoingCopy::~OutgoingCopy() {
  task_.log.show_sealed_effects(nullptr);
  parts_.context.status.paused = false;
}

// An id without a slot is from the time before there were several shards.
bool OutgoingCopy::is_request_id_of_slots(const storage::Entry& system_entry) const {
  if (system_entry.expiry_ms() == 0 || system_entry.type() != storage::ValueType::kString)
    return false;
  const std::optional<StoredRequest> request = decode_stored_request(system_entry.string());
  if (!request.has_value() || (request->slot.has_value() && !slots_[*request->slot])) return false;
  // Otherwise its user was deleted.
  return request_key_here(parts_.context.users, system_entry.key()) == system_entry.key();
}

std::optional<MoveFailure> OutgoingCopy::step() {
  if (std::optional<MoveFailure> failure = find_failure()) return failure;
  if (stage_ == Stage::kAwaitingSync) ask();
  if (has_work() && task_.budget.claim_turn(worked_in_turn_)) make_parts();
  if (!send_committed_parts())
    return MoveFailure{"one element or change is too long for the link", /*is_final=*/true};
  if (!copy_.walked() || durable_bytes_ < walked_bytes_)
    walked_until_us_ = task_.clock.patience_us();
  if (stage_ == Stage::kCopying && should_pause()) {
    stage_ = Stage::kPaused;
    paused_at_us_ = task_.clock.monotonic_us();
    parts_.context.status.paused = true;
  }
  if (stage_ == Stage::kPaused && copy_.complete() && held_.empty()) {
    stage_ = Stage::kEnded;
    channel_->send(encode(shard_link::MoveEnd{attempt_, keys_in_slots(task_.keyspace(), slots_),
                                              needs_of_sender(parts_.context)}));
  }
  return std::nullopt;
}

std::optional<MoveFailure> OutgoingCopy::find_failure() const {
  if (refusal_.has_value()) return refusal_;
  const ShardLink* const to = parts_.links.find_current(*channel_);
  if (to == nullptr || !to->status.serves_in(parts_.state.map()->deployment))
    return MoveFailure{"the link to the receiver's leader was lost"};
  if (flush_.flushed()) return MoveFailure{"the sender was flushed"};
  if (copy_.backlog_bytes() > kMaxMoveBacklogBytes + copy_.longest_bytes())
    return MoveFailure{"the slots are written faster than the receiver takes the changes"};
  // The copy keeps the changes that wait, and what is overwritten of the value that it is sending.
  if (copy_.backlog_bytes() != 0 &&
      MemoryBudget::is_notable(copy_.backlog_bytes() + copy_.longest_bytes(), task_.options) &&
      memory_.used() >= 1)
    return MoveFailure{"the slots are written faster than the sender's memory-limit allows"};
  if (stage_ == Stage::kEnded && !copy_.complete())
    return MoveFailure{"a key has changed during the pause"};
  if (stage_ >= Stage::kPaused &&
      task_.clock.monotonic_us() - paused_at_us_ > 1000 * task_.options.shard_pause_ms)
    return MoveFailure{"the receiver was not ready within shard-pause-ms"};
  return std::nullopt;
}

// Only with a durable number: if that could be given out twice, a receiver that is ready for one
// attempt might take the release of another.
void OutgoingCopy::ask() {
  const std::optional<storage::ShardMap>& told = parts_.keeper.status()->map;
  if (!told.has_value() || told->attempt != attempt_) return;
  channel_->send(encode(shard_link::MoveBegin{attempt_, needs_of_sender(parts_.context)}));
  stage_ = Stage::kAsked;
}

bool OutgoingCopy::has_work() const {
  return stage_ >= Stage::kCopying && !copy_.complete() &&
         made_bytes_ - durable_bytes_ < shard_link::kMoveWindowBytes;
}

void OutgoingCopy::make_parts() {
  TimeSlice time(task_.budget, kMoveSliceUs);
  do {
    const bool walks = !copy_.walked() || copy_.waiting_bytes() > copy_.backlog_bytes();
    std::string effects = copy_.next_part();
    made_bytes_ += effects.size();
    if (walks) walked_bytes_ = made_bytes_;
    if (!effects.empty()) held_.push_back({task_.log.last().lsn, std::move(effects)});
  } while (has_work() && !time.over_now());
}

bool OutgoingCopy::send_committed_parts() {
  for (; !held_.empty() && held_.front().gate <= task_.log.commit().lsn; held_.pop_front()) {
    std::string message = encode(shard_link::MovePart{attempt_, std::move(held_.front().effects)});
    if (message.size() > kShardLinks.max_message_bytes) return false;
    channel_->send(std::move(message));
  }
  return true;
}

// The less is left, the shorter the pause. But writers may keep that from ever becoming little, so
// the limit rises with time, once the receiver has confirmed all but their changes.
bool OutgoingCopy::should_pause() const {
  constexpr uint64_t kBytesPerUs = 4;
  const auto waited_us = static_cast<uint64_t>(task_.clock.patience_us() - walked_until_us_);
  return copy_.walked() && unconfirmed_bytes() <= kMovePartBytes + kBytesPerUs * waited_us;
}

const storage::ShardMap* OutgoingCopy::ready_receiver() const {
  const std::optional<storage::ShardMap>& theirs = parts_.links.find(*channel_)->status.map;
  const bool ended = stage_ == Stage::kEnded;
  return ended && theirs.has_value() && is_ready_for(*parts_.state.map(), *theirs) ? &*theirs
                                                                                   : nullptr;
}

void OutgoingCopy::receive(const LinkChannel& from, const shard_link::Message& message) {
  if (&from != channel_.get()) return;
  const auto* const refusal = std::get_if<shard_link::MoveRefusal>(&message);
  if (refusal != nullptr && refusal->attempt == attempt_) refusal_ = refusal->failure;
  const auto* const progress = std::get_if<shard_link::MoveProgress>(&message);
  if (progress == nullptr || progress->attempt != attempt_) return;
  if (stage_ == Stage::kAsked) {
    stage_ = Stage::kCopying;
    begun_at_us_ = task_.clock.monotonic_us();
  }
  durable_bytes_ = std::min(progress->durable_bytes, made_bytes_);
}

void OutgoingCopy::add_progress(shard_link::Figures& figures) const {
  if (durable_bytes_ == 0) return;
  const double done = copy_.walked_fraction() * static_cast<double>(durable_bytes_) /
                      static_cast<double>(durable_bytes_ + unconfirmed_bytes());
  const double seconds = static_cast<double>(task_.clock.monotonic_us() - begun_at_us_) / 1e6;
  figures.copied_percent = static_cast<uint8_t>(100 * done);
  if (figures.copied_percent > 0)
    figures.seconds_left = 1 + static_cast<uint32_t>(seconds * (1 - done) / done);
}

std::string_view OutgoingCopy::stage_word() const {
  if (stage_ < Stage::kCopying) return "waiting-for-receiver";
  return stage_ == Stage::kCopying ? "copying" : "paused";
}

}  // namespace kvorum::server
