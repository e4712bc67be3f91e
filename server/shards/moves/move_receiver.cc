#include "server/shards/moves/move_receiver.h"

#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "server/shards/moves/move_needs.h"
#include "storage/shards/slot_keys.h"

namespace kvorum::server {

namespace {

// The move is refused for these, because a long wait would block the sender's other moves.
std::string lasting_obstacle(const ShardContext& context, const storage::ShardMap& map) {
  if (context.task.log.disk().full()) return kReceiversDiskIsFull;
  if (!map.arrival.has_value() || context.status.awaits_slots) return {};
  return base::concat("the receiver waits for ", map.shards[map.arrival->sender].leader_address(),
                      " to end another move");
}

}  // namespace

void MoveReceiver::receive(ShardLink& from, const shard_link::MoveBegin& begin) const {
  auto failure = adopt_script_numbers(parts_.context.task, begin.needs);
  if (!failure.has_value()) failure = find_unmet_need(parts_.context, begin.needs);
  if (failure.has_value()) {
    from.channel->send(encode(shard_link::MoveRefusal{begin.attempt, *failure}));
  } else {
    from.asked_attempt = begin.attempt;
  }
}

void MoveReceiver::step() {
  if (copy_ != nullptr && !copy_->step()) copy_ = nullptr;
  for (ShardLink& each : parts_.links.all()) {
    if (copy_ == nullptr && each.asked_attempt.has_value() && answer(each, *each.asked_attempt))
      each.asked_attempt.reset();
  }
}

bool MoveReceiver::answer(const ShardLink& from, uint64_t attempt) {
  const TaskContext& task = parts_.context.task;
  const storage::ShardMap* const map = parts_.serving_map();
  if (map == nullptr || !from.status.map.has_value()) return true;
  const storage::SlotSet slots = offered_slots(*from.status.map, attempt, *map);
  if (slots.none()) return true;  // the sender has given up
  if (const std::string obstacle = lasting_obstacle(parts_.context, *map); !obstacle.empty()) {
    from.channel->send(encode(shard_link::MoveRefusal{attempt, {obstacle}}));
    return true;
  }
  const std::optional<uint16_t> sender = map->index_of(from.status.sender.id);
  if (!sender.has_value() || !may_receive(slots, *map) || !parts_.keeper.may_change()) return false;
  // The sweeper is deleting old copies of these slots, or others that take room.
  if (keys_in_slots(task.keyspace(), ~kept_slots(*map)) > 0) return false;
  parts_.keeper.change([](storage::ShardMap& next) { next.hides_keys = true; });
  copy_ = std::make_unique<IncomingCopy>(parts_, from.channel,
                                         storage::Arrival{*sender, attempt, slots});
  return true;
}

}  // namespace kvorum::server
