#include "tests/simulation/shards/slot_mover.h"

#include <array>

#include "server/cluster/commands/shown_members.h"
#include "tests/simulation/shards/shard_sites.h"

namespace kvorum::simulation {

void SlotMover::start() {
  world_.queue.after(random_.between(1, interval_us_), [this] { act(); });
}

Words SlotMover::draw_move(size_t slot) {
  const Site* const sender = owners_.owner_of(slot);
  const size_t sites = federation_.sites().size();
  SimulatedNode& to =
      federation_.site((sender->index() + 1 + random_.below(sites - 1)) % sites).any_node(random_);
  if (!to.loaded()) return {};
  Words words = {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"};
  for (size_t tag = 0; tag < kTags; ++tag) {
    const size_t each = slot_of_tag(tag);
    if (each == slot || (owners_.owner_of(each) == sender && random_.one_in(3)))
      words.insert(words.end(), 2, std::to_string(each));
  }
  const storage::NodeId id{static_cast<uint16_t>(to.id() - to.cluster_offset)};
  words.insert(words.end(), {"NODE", server::member_name(*to.node(), id)});
  return words;
}

Words SlotMover::draw_deployment_command() {
  Words words = {"SHARD", random_.pick(std::array{"REBALANCE", "STOP", "DRAIN", "DRAIN", "REMOVE",
                                                  "REMOVE", "ALIGN"})};
  if (words[1] == "DRAIN" || words[1] == "REMOVE")
    words.push_back(address_of(any_node_of(federation_, random_).id()));
  return words;
}

void SlotMover::add_all() {
  // Each asks for all others, as a removal may not have spread yet.
  for (Site& asked : federation_.sites()) {
    for (const Site& added : federation_.sites()) {
      if (reshapes_ && &added != &asked)
        federation_.insist(asked, {"SHARD", "ADD", address_of(added.any_node(random_).id())});
    }
  }
}

void SlotMover::act() {
  if (stopped_) return;
  const size_t slot = slot_of_tag(random_.below(kTags));
  const Site* const sender = owners_.owner_of(slot);
  if (sender == nullptr) return start();
  const Words words = reshapes_ && random_.one_in(2) ? draw_deployment_command()
                      : random_.one_in(8)            ? words_of("CLUSTER CANCELSLOTMIGRATIONS")
                                                     : draw_move(slot);
  if (words.empty()) return start();
  line_.open(sender->any_node(random_).id());
  line_.ask(words, [this, name = words[0] + " " + words[1]](const resp::Reply* reply) {
    federation_.count(name, fate_of(reply) == Fate::kDone ? 1 : 0);
    start();
  });
}

void SlotMover::demand_move() {
  const size_t slot = slot_of_tag(0);
  Site& sender = *owners_.owner_of(slot);
  federation_.insist(sender, draw_move(slot));
  const auto has_moved = [&] { return owners_.at_rest() && owners_.owner_of(slot) != &sender; };
  if (!federation_.run_until(has_moved, world_.parameters.heal_us))
    return world_.fail("without faults, slot ", slot, " does not move");
  if (!reshapes_) return;
  federation_.insist(sender, {"SHARD", "REBALANCE"});
  if (!federation_.run_until([this] { return owners_.at_rest() && owners_.is_even(); },
                             world_.parameters.heal_us))
    world_.fail("without faults, SHARD REBALANCE does not even out the slots");
}

}  // namespace kvorum::simulation
