#include "tests/simulation/shards/cluster_events.h"

#include <array>

namespace kvorum::simulation {

namespace {

Words member_command(const SimulatedNode& node, bool adds) {
  const std::string id = std::to_string(node.id() - node.cluster_offset);
  return adds ? Words{"MEMBER", "ADD", id, address_of(node.id())} : Words{"MEMBER", "REMOVE", id};
}

}  // namespace

void ClusterEvents::start() {
  for (const char* name : {"MEMBER ADD", "MEMBER REMOVE", "CONFIG SET", "CLIENT PAUSE"})
    federation_.count(name, 0);
  world_.queue.after(random_.between(1, interval_us_), [this] {
    if (stopped_) return;
    strike();
    start();
  });
}

void ClusterEvents::strike() {
  Site& site = federation_.site(random_.below(federation_.sites().size()));
  SimulatedNode* const leader = site.leader();
  if (leader == nullptr) return;
  switch (random_.below(8)) {
    case 0:
      return leader->work(random_.between(1000, 1'000'000));
    case 1:
      return leader->die_inside_write();
    case 2:
      return site.any_node(random_).set_priority(random_.pick(std::array<int64_t, 3>{1, 10, 100}));
    case 3:
      return send(site, {"CONFIG", "SET", "election-timeout-ms",
                         std::to_string(random_.between(300, 600))});
    case 4:
      return send(site, {"CLIENT", "PAUSE", std::to_string(random_.between(1, 500)),
                         random_.one_in(2) ? "ALL" : "WRITE"});
    default:
      return change_members(site);
  }
}

// Two voters cannot bear a lost disk, and a removal may take effect at any later time.
void ClusterEvents::change_members(Site& site) {
  if (world_.parameters.weights[static_cast<size_t>(Fault::kWipe)] != 0) return;
  if (wanderer_ == nullptr && site.nodes().size() > 1) wanderer_ = &site.any_node(random_);
  if (wanderer_ != nullptr)
    send(federation_.site(site_of(wanderer_->id())), member_command(*wanderer_, random_.one_in(2)));
}

void ClusterEvents::send(const Site& site, const Words& words) {
  line_.open(site.any_node(random_).id());
  line_.ask(words, [this, name = words[0] + " " + words[1]](const resp::Reply* reply) {
    if (fate_of(reply) == Fate::kDone) federation_.count(name);
  });
}

void ClusterEvents::finish() {
  stopped_ = true;
  federation_.run_for(4'000'000);  // commands that were under way end
  if (wanderer_ != nullptr)
    federation_.insist(federation_.site(site_of(wanderer_->id())),
                       member_command(*wanderer_, /*adds=*/true));
}

}  // namespace kvorum::simulation
