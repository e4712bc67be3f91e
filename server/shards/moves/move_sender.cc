#include "server/shards/moves/move_sender.h"

#include <algorithm>

#include "base/check.h"
#include "base/text.h"

namespace kvorum::server {

using storage::MoveFailure;
using storage::MoveState;
using storage::ShardMap;

namespace {

std::string name_current_move(const ShardMap& map) {
  const storage::Move& move = *map.current_move();
  return base::concat(storage::name_slots(move.slots), " to ",
                      map.shards[move.receiver].leader_address());
}

}  // namespace

void MoveSender::step() {
  const ShardMap* const map = parts_.serving_map();
  const storage::Move* const move = map != nullptr ? map->current_move() : nullptr;
  const bool copies = move != nullptr && move->state == MoveState::kCopying;
  if (!copies) copy_ = nullptr;  // it was cancelled
  if (move != nullptr && move->state == MoveState::kQueued) return begin(*map, *move);
  queued_since_us_ = task_.clock.patience_us();
  if (!copies) return;
  if (copy_ != nullptr) failure_ = copy_->step();
  if (failure_.has_value()) copy_ = nullptr;
  if (!parts_.keeper.may_change()) return;
  if (copy_ == nullptr) {
    // Even if the receiver is ready: clients may have written since the other leader's pause.
    end_failed_attempt(
        failure_.value_or(MoveFailure{"the sender's leader has changed, or its disk was full"}));
  } else if (const ShardMap* const receiver = copy_->ready_receiver()) {
    release(*receiver);
  }
}

void MoveSender::begin(const ShardMap& map, const storage::Move& move) {
  constexpr int64_t kBackoffPerFailureUs = 250'000, kMaxBackoffUs = 10'000'000;
  const int64_t due_for_us = task_.clock.patience_us() - queued_since_us_ -
                             std::min(move.failures * kBackoffPerFailureUs, kMaxBackoffUs);
  if (due_for_us < 0 || !parts_.keeper.may_change()) return;
  if (const ShardLink* const to =
          parts_.links.to_shard(map.shards[move.receiver].id, map.deployment)) {
    task_.host.log(LogLevel::kInfo, base::concat("copying ", name_current_move(map)));
    parts_.keeper.change([this](ShardMap& next) { begin_attempt(parts_.context.now_s(), next); });
    copy_ = std::make_unique<OutgoingCopy>(parts_, to->channel);
  } else if (due_for_us > 1000 * task_.options.shard_timeout_ms) {
    end_failed_attempt({"there is no link to the receiver: see SHARD LIST"});
  }
}

void MoveSender::release(const ShardMap& receiver) {
  CHECK(parts_.context.status.paused) << "no key may change between the last part and the release";
  task_.host.log(LogLevel::kInfo,
                 base::concat("releasing ", name_current_move(*parts_.state.map())));
  parts_.keeper.change(
      [&](ShardMap& map) { release_slots(receiver, parts_.context.now_s(), map); });
  copy_ = nullptr;
}

void MoveSender::end_failed_attempt(const MoveFailure& failure) {
  task_.host.log(LogLevel::kWarning,
                 base::concat("could not move ", name_current_move(*parts_.state.map()), ": ",
                              failure.reason));
  parts_.keeper.change([&](ShardMap& map) { fail_attempt(failure, parts_.context.now_s(), map); });
  queued_since_us_ = task_.clock.patience_us();
}

}  // namespace kvorum::server
