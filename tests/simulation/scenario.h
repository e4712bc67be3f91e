// Small stories about a cluster, told step by step: which node crashes or is cut off, what a client
// asks and is answered. All checkers run along; nothing happens that the story does not say.
//
//   Scenario story(3);
//   story.elect();
//   ScenarioClient client = story.client(story.leader());
//   EXPECT_EQ(client.ask({"SET", "k", "v"}), "OK");
//   story.crash(story.leader());
//   story.expect_recovery();
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "resp/reply_reader.h"
#include "resp/request.h"
#include "server/cluster/core/cluster_of.h"
#include "tests/simulation/simulation.h"

namespace kvorum::simulation {

// One connection. It asks and waits; copies are the same connection.
class ScenarioClient {
 public:
  ScenarioClient(Simulation& simulation, Endpoint endpoint, Endpoint node)
      : simulation_(&simulation), state_(std::make_shared<State>()) {
    ConnectionEnd end;
    end.connected = [] {};
    end.received = [state = state_](std::string bytes) {
      state->reader.feed(bytes);
      resp::Reply reply;
      while (state->listener && state->reader.next(reply) == resp::ReplyReader::Result::kReply) {
        state->listener(text_of(reply));
      }
    };
    end.closed = [state = state_](std::string_view) { state->closed = true; };
    state_->id = simulation.world().network.dial(endpoint, node, std::move(end));
    simulation.run_for(5000);
  }

  // The reply as text: "OK", "12", "nil", "[OK OK]", "-TRYAGAIN …"; "closed", or "silence" after
  // `ms`.
  std::string ask(std::initializer_list<std::string_view> words, int64_t ms = 6000) {
    send(std::vector<std::string>(words.begin(), words.end()));
    return answer(ms);
  }
  // The same for a command that was asked before, and met silence.
  std::string answer(int64_t ms = 6000) {
    resp::Reply reply;
    bool answered = false;  // perhaps with the last reply before the connection is closed
    simulation_->run_until(
        [&] {
          answered = state_->reader.next(reply) == resp::ReplyReader::Result::kReply;
          return answered || state_->closed;
        },
        ms * 1000);
    return answered ? text_of(reply) : state_->closed ? "closed" : "silence";
  }

  // For pipelines: neither lets time pass. The listener gets all replies and pushes from now on.
  void send(const std::vector<std::string>& words) {
    std::string request;
    resp::append_request(request, std::vector<std::string_view>(words.begin(), words.end()));
    simulation_->world().network.send(state_->id, Side::kDialler, std::move(request));
  }
  void listen(std::function<void(const std::string&)> listener) {
    state_->listener = std::move(listener);
  }

 private:
  struct State {
    SimulatedNetwork::ConnectionId id = 0;
    resp::ReplyReader reader;
    std::function<void(const std::string&)> listener;
    bool closed = false;
  };

  static std::string text_of(const resp::Reply& reply) {
    using Type = resp::Reply::Type;
    if (reply.type == Type::kNull) return "nil";
    if (reply.type == Type::kInteger) return std::to_string(reply.integer);
    if (reply.type == Type::kError) return "-" + reply.text;
    if (reply.type != Type::kArray && reply.type != Type::kPush) return reply.text;
    std::string text = "[";
    for (const resp::Reply& element : reply.elements) {
      text += (text.size() > 1 ? " " : "") + text_of(element);
    }
    return text + "]";
  }

  Simulation* simulation_;
  std::shared_ptr<State> state_;
};

class Scenario {
 public:
  explicit Scenario(int nodes, const std::function<void(Parameters&)>& adjust = nullptr)
      : simulation_(quiet(nodes, adjust), /*print=*/false) {}

  Simulation& simulation() { return simulation_; }
  SimulatedNode& node(Endpoint id) { return simulation_.node(id); }
  void run_ms(int64_t ms) { simulation_.run_for(ms * 1000); }

  // Starts all nodes and waits for a leader.
  void elect() {
    simulation_.start_nodes();
    wait_for_leader();
  }
  void wait_for_leader() {
    ASSERT_TRUE(simulation_.run_until(
        [this] { return leader() != 0 && cluster_of(*node(leader()).node()).replica().settled(); },
        20'000'000))
        << simulation_.world().verdict.text();
  }
  // The leader; 0: none. If several nodes believe to lead, the one with the highest term.
  Endpoint leader() {
    Endpoint best = 0;
    for (const auto& each : simulation_.nodes()) {
      if (!each->leads()) continue;
      if (best == 0 || cluster_of(*each->node()).term() > cluster_of(*node(best).node()).term()) {
        best = each->id();
      }
    }
    return best;
  }
  // The `n`-th node that is not the leader.
  Endpoint follower(int n = 0) {
    for (const auto& each : simulation_.nodes()) {
      if (each->id() != leader() && n-- == 0) return each->id();
    }
    return 0;
  }
  ScenarioClient client(Endpoint node) {
    return ScenarioClient(simulation_, kFirstClient + next_client_++, node);
  }

  void crash(Endpoint id) { node(id).crash(); }
  void power_cut(Endpoint id) { node(id).power_cut(); }
  void start(Endpoint id) { node(id).start(); }
  void wipe(Endpoint id) {
    node(id).crash();
    node(id).wipe();
  }
  void cut_off(Endpoint id) {
    for (const auto& each : simulation_.nodes()) {
      if (each->id() == id) continue;
      simulation_.world().network.block(id, each->id());
      simulation_.world().network.block(each->id(), id);
    }
  }
  void reconnect() { simulation_.world().network.heal_partitions(); }
  // Asks the leader to hand over, to any node or to this one, and waits until another node leads.
  void hand_over(Endpoint to = 0) {
    const Endpoint old = leader();
    node(old).post([this, old, to] {
      cluster_of(*node(old).node()).transfer(storage::NodeId{static_cast<uint16_t>(to)});
    });
    ASSERT_TRUE(simulation_.run_until([&] { return leader() != 0 && leader() != old; }, 5'000'000));
  }

  // No checker has found anything so far.
  void expect_well() { EXPECT_EQ(simulation_.world().verdict.text(), ""); }
  // Heals everything; then all nodes have to agree and serve, and no checker may have found
  // anything.
  void expect_recovery() {
    simulation_.heal();
    simulation_.demand_progress();
    EXPECT_EQ(simulation_.judge().failure, "");
  }

 private:
  static Parameters quiet(int nodes, const std::function<void(Parameters&)>& adjust) {
    Parameters parameters;
    parameters.nodes = nodes;
    parameters.clients = 0;
    parameters.fault_interval_us = 0;
    if (adjust) adjust(parameters);
    return parameters;
  }

  Simulation simulation_;
  Endpoint next_client_ = 500;
};

}  // namespace kvorum::simulation
