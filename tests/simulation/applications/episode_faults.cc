#include "tests/simulation/applications/episode_faults.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text.h"
#include "resp/request.h"
#include "server/cluster/core/cluster_of.h"

namespace kvorum::simulation::applications {

namespace {

constexpr Endpoint kOperatorEndpoint = kFirstClient + 901;
constexpr int64_t kLookUs = 10'000;

}  // namespace

Rules rules_suspended_by(const std::vector<std::string_view>& faults, bool has_new_term) {
  if (faults.empty()) return {};
  const auto is_only = [&](std::string_view fault) {
    return faults.size() == 1 && faults.front() == fault;
  };
  // Blocked clients go to the next leader in an order that network delays can change.
  Rules rules = {Rule::kWaitOrder};
  if (is_only(kHandOver)) return rules;
  // A node without a leader unsubscribes at once, and a node that starts may have less log.
  rules.insert({Rule::kPublishCount, Rule::kLastMessages, Rule::kChanges});
  if (!is_only(kRestart)) {
    rules.insert(Rule::kStaysConnected);
    // A lost leader may have sent a message to some nodes, and the next one orders it anew.
    if (has_new_term) rules.insert({Rule::kSharedOrder, Rule::kMixedOrder});
  }
  if (is_only(kLinkReset)) return rules;
  rules.insert(Rule::kTime);
  if (is_only(kKilledLeader)) return rules;
  // A node that is loading or cut off kills its own clients at once. One that lags does not hold
  // messages back for events, and one that has installed a snapshot cannot know who was touched.
  rules.insert({Rule::kKillFence, Rule::kMixedOrder, Rule::kNilOnlyIfTouched});
  // A pause is not logged, so it ends with the nodes that know of it.
  if (faults.size() > 1) rules.insert(Rule::kPause);
  return rules;
}

EpisodeFaults::~EpisodeFaults() {
  for (const auto id : operator_connections_) world_.network.close(id, Side::kDialler);
}

Endpoint EpisodeFaults::node_other_than(Endpoint node) {
  return (node + static_cast<Endpoint>(random_.below(node_count() - 1))) % node_count() + 1;
}

void EpisodeFaults::after(int64_t delay_us, std::function<void()> action) {
  ++pending_;
  world_.queue.after(delay_us, [this, action = std::move(action)] {
    --pending_;
    action();
  });
}

void EpisodeFaults::strike_after(int64_t delay_us, std::string_view fault, Endpoint target) {
  after(delay_us, [this, fault, target] { strike(fault, target); });
  if (!std::exchange(watching_, true)) watch_absences();
}

void EpisodeFaults::strike(std::string_view fault, Endpoint target) {
  SimulatedNode* leader = simulation_.leader();
  if (fault == kHandOver) {
    if (leader != nullptr) hand_over(leader->id());
  } else if (fault == kKilledLeader) {
    if (leader != nullptr) end_node(fault, *leader);
  } else if (fault == kLinkReset) {
    // The links may stay down, but for less than an election timeout.
    const Endpoint node = random_.one_in(2) ? target : kAllNodes;
    application_.note(node == kAllNodes ? std::string("all links are reset")
                                        : base::concat("the links of node ", node, " are reset"));
    for_each_link(node,
                  [this](Endpoint from, Endpoint to) { world_.network.break_between(from, to); });
    if (random_.one_in(2)) cut_off(node, random_.between(1000, 100'000));
  } else if (fault == kCutOff) {
    cut_off(target, random_.one_in(4) ? random_.between(200'000, 1'200'000)
                                      : random_.between(1'200'000, 3'500'000));
  } else if (fault == kSnapshot) {
    outrun(target);
  } else {
    end_node(fault, simulation_.node(target));
  }
}

// A node cannot end its absence and begin another one between two looks.
void EpisodeFaults::watch_absences() {
  for (const auto& node : simulation_.nodes()) {
    const Endpoint id = node->id();
    const bool absent =
        node->node() != nullptr &&
        (!node->loaded() || (cut_off_.contains(id) && cluster_of(*node->node()).outage()));
    if (absent) {
      application_.note_absence(id, /*begins=*/absent_.insert(id).second);
    } else {
      absent_.erase(id);
    }
  }
  watching_ = pending_ != 0;
  if (watching_) after(kLookUs, [this] { watch_absences(); });
}

// --- Processes.

void EpisodeFaults::hand_over(Endpoint leader) {
  Endpoint next = node_other_than(leader);
  while (world_.parameters.witnesses.contains(next)) next = node_other_than(leader);
  application_.note(base::concat("node ", leader, " is asked to hand over to node ", next));
  send_as_operator(leader, {Words{"FAILOVER", "TO", base::concat("node-", next), "7000"}});
}

void EpisodeFaults::end_node(std::string_view fault, SimulatedNode& node) {
  if (node.kept_down || !node.loaded()) return;  // the other fault has struck it
  // Two lost disks could take acknowledged writes with them.
  const bool wipes = fault == kWipe && std::ranges::none_of(simulation_.nodes(), [](auto& each) {
                       return each->needs_repair;
                     });
  application_.note(base::concat("node ", node.id(), fault == kRestart ? " stops" : " is killed",
                                 wipes ? ", and loses its disk" : ""));
  application_.expect_loss_of(node.id());
  node.kept_down = true;
  if (fault == kRestart) {
    node.stop_cleanly();
  } else {
    node.crash();
    if (wipes) node.wipe();
  }
  start_when_ended(node);
}

void EpisodeFaults::start_when_ended(SimulatedNode& node) {
  if (node.node() != nullptr) return after(kLookUs, [this, &node] { start_when_ended(node); });
  const int64_t down_us = random_.between(1000, random_.one_in(2) ? 50'000 : 1'000'000);
  // Sometimes for longer than a write waits.
  const int64_t loading_us = random_.one_in(4) ? 0 : random_.between(100'000, 2'800'000);
  after(down_us, [this, &node, loading_us] {
    application_.note(base::concat("node ", node.id(), " starts"));
    application_.expect_start_of(node.id());
    node.stick_disk(world_.now_us() + loading_us);
    node.kept_down = false;
    node.start();
    after(loading_us, [] {});
  });
}

// --- Links.

void EpisodeFaults::cut_off(Endpoint node, int64_t for_us) {
  if (node != kAllNodes) application_.note(base::concat("node ", node, " is cut off"));
  cut_off_.insert(node);
  block_links();
  // What was sent meanwhile arrives late, or never.
  const bool resets = random_.one_in(2);
  after(for_us, [this, node, resets] {
    application_.note(resets ? "the links return, and are reset" : "the links return");
    for_each_link(node, [&](Endpoint from, Endpoint to) {
      if (resets) world_.network.break_between(from, to);
    });
    cut_off_.erase(cut_off_.find(node));
    block_links();
  });
}

// Each link of the node, in both directions.
void EpisodeFaults::for_each_link(Endpoint node,
                                  const std::function<void(Endpoint, Endpoint)>& action) const {
  for (Endpoint from = 1; from <= node_count(); ++from) {
    for (Endpoint to = 1; to <= node_count(); ++to) {
      if (from != to && (node == kAllNodes || from == node || to == node)) action(from, to);
    }
  }
}

void EpisodeFaults::block_links() {
  world_.network.partition_anew([this] {
    for (const Endpoint node : cut_off_) {
      for_each_link(node, [this](Endpoint from, Endpoint to) { world_.network.block(from, to); });
    }
  });
}

// Cuts the node off, and writes so much that the others remove the log that it needs.
void EpisodeFaults::outrun(Endpoint node) {
  cut_off(node, random_.between(2'500'000, 3'000'000));
  for (int64_t delay_us = 200'000; delay_us < 2'000'000; delay_us += 500'000) {
    after(delay_us, [this, node] {
      const Words fill = {"SET", "filler", std::string(30'000, 'f')};
      send_as_operator(node_other_than(node), std::vector<Words>(4, fill));
    });
  }
}

// The replies do not matter: beside another fault, these commands may fail.
void EpisodeFaults::send_as_operator(Endpoint node, const std::vector<Words>& commands) {
  ConnectionEnd end;
  end.connected = [] {};
  end.received = [](const std::string&) {};
  end.closed = [](std::string_view) {};
  operator_connections_.push_back(world_.network.dial(kOperatorEndpoint, node, std::move(end)));
  std::string bytes;
  for (const Words& words : commands) {
    resp::append_request(bytes, std::vector<std::string_view>(words.begin(), words.end()));
  }
  world_.network.send(operator_connections_.back(), Side::kDialler, std::move(bytes));
}

}  // namespace kvorum::simulation::applications
