#include "tests/fuzz/visitors.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "resp/reply_reader.h"
#include "resp/request.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/links/challenge.h"
#include "server/cluster/wire/peer_fields.h"
#include "server/engine/node.h"
#include "storage/log/identity.h"
#include "storage/log/segment.h"
#include "tests/fuzz/checksums.h"
#include "tests/fuzz/conversation.h"
#include "tests/fuzz/edit.h"
#include "tests/simulation/simulated_node.h"
#include "tests/simulation/world.h"

namespace kvorum::fuzz {
namespace {

using simulation::ConnectionEnd;
using simulation::Endpoint;
using simulation::Parameters;
using simulation::Side;
using simulation::SimulatedNode;
using simulation::World;

// Endpoints of the fuzzer's connections: neither nodes nor the simulator's own clients, whose
// histories are checked.
constexpr Endpoint kFirstVisitor = 500;
// Longer inputs find little more, and take as long as an endless loop.
constexpr size_t kMaxSteps = 64;
constexpr char kDirectory[] = "data";
constexpr int64_t kPauses[] = {50, 1000, 20'000, 400'000, 3'000'000};  // µs

// One connection, which is opened again when it is needed and closed.
class Visitor {
 public:
  Visitor(World& world, Endpoint self) : world_(world), self_(self) {}

  void say(Endpoint node, std::string bytes) {
    world_.print("visitor ", self_, " > ", node, ": ", server::peer::quoted(bytes));
    if (state_ == nullptr || state_->closed || state_->node != node) connect(node);
    if (state_->connected) {
      world_.network.send(state_->id, Side::kDialler, std::move(bytes));
    } else {
      state_->unsent += bytes;
    }
  }
  // What it answers a challenge with.
  void claim(const server::peer::Hello& hello) { state_->hello = hello; }
  void leave() {
    if (state_ == nullptr || state_->closed) return;
    world_.network.close(state_->id, Side::kDialler);
    state_.reset();
  }
  // Something was answered, or the connection was closed.
  bool heard() const { return state_->replies > 0 || state_->closed; }

 private:
  struct State {
    simulation::SimulatedNetwork::ConnectionId id = 0;
    Endpoint node = 0;
    std::string unsent;
    resp::ReplyReader reader;
    server::peer::Hello hello;
    size_t replies = 0;
    bool connected = false, closed = false;
  };

  void connect(Endpoint node) {
    leave();
    state_ = std::make_shared<State>();
    state_->node = node;
    ConnectionEnd end;
    end.connected = [state = state_, &network = world_.network] {
      state->connected = true;
      network.send(state->id, Side::kDialler, std::exchange(state->unsent, {}));
    };
    end.received = [state = state_, &network = world_.network](const std::string& bytes) {
      state->reader.feed(bytes);
      resp::Reply reply;
      while (true) {
        const resp::ReplyReader::Result result = state->reader.next(reply);
        CHECK(result != resp::ReplyReader::Result::kError) << state->reader.error();
        if (result == resp::ReplyReader::Result::kNeedMore) return;
        ++state->replies;
        if (!reply.text.starts_with(server::peer::kChallenge)) continue;
        server::peer::Hello proving = state->hello;
        const storage::NodeId dialled{static_cast<uint16_t>(state->node)};
        const std::string challenge = reply.text.substr(server::peer::kChallenge.size());
        proving.secret =
            server::peer::Proof::make(proving, dialled, challenge, std::string(32, '0')).field();
        network.send(state->id, Side::kDialler, server::peer::encode(proving));
      }
    };
    end.closed = [state = state_](std::string_view) { state->closed = true; };
    state_->id = world_.network.dial(self_, node, std::move(end));
  }

  World& world_;
  const Endpoint self_;
  std::shared_ptr<State> state_;
};

// The reply is not checked here: the simulator's checkers know only what its own clients ask.
class Unobserved final : public simulation::Observer {
 public:
  void process_started(SimulatedNode&) override {}
  void process_ends(SimulatedNode&) override {}
  void disk_wiped(SimulatedNode&) override {}
  void input_handled(SimulatedNode&) override {}
  void turn_ended(SimulatedNode&) override {}
  void reply_leaves(simulation::SimulatedNetwork::ConnectionId, const resp::Reply&,
                    const simulation::ReplyFacts&) override {}
};

class Visit {
 public:
  explicit Visit(int nodes)
      : world_(parameters(nodes), /*print=*/std::getenv("KVORUM_TRACE") != nullptr) {
    world_.observer = &unobserved_;
    for (int id = 1; id <= nodes; ++id) {
      nodes_.push_back(std::make_unique<SimulatedNode>(world_, static_cast<Endpoint>(id)));
      nodes_.back()->start();
    }
    CHECK(run_until([this] {
      return std::any_of(nodes_.begin(), nodes_.end(), [](const auto& node) {
        return node->leads() && cluster_of(*node->node()).replica().settled();
      });
    })) << "no leader";
  }

  void step(Input& input) {
    SimulatedNode& node = *input.pick(nodes_);
    Visitor& visitor = visitors_[input.below(visitors_.size())];
    switch (input.below(12)) {
      default:
        return visitor.say(node.id(), command(input));
      case 1:
        return visitor.say(node.id(), std::string(input.bytes(input.below(64))));
      case 2: {
        server::peer::Hello claimed;
        visitor.say(node.id(), hello(input, knowledge(node), claimed));
        visitor.claim(claimed);
        return run_for(5000);  // until it has answered the challenge
      }
      case 3:
      case 4:
        return visitor.say(node.id(), peer_message(input, knowledge(node)));
      case 5:
        return visitor.leave();
      case 6:
      case 7:
        return run_for(input.pick(kPauses));
      case 8:
        if (!input.one_in(4)) return run_for(kPauses[0]);
        node.crash();
        node.restart_after(input.pick(kPauses));
    }
  }

  // The files of the first node are damaged.
  void change_files(Input& input) {
    SimulatedNode& node = *nodes_.front();
    const auto identity = storage::read_identity(node.disk(), kDirectory);
    CHECK(identity.ok());
    node.crash();
    for (size_t left = 1 + input.below(3); left > 0; --left) {
      const auto names = node.disk().list(kDirectory);
      const std::string path = storage::join_path(kDirectory, input.pick(*names));
      std::string contents = node.disk().contents(path);
      edit(input, contents);
      if (!input.one_in(8)) seal_file(*identity, path, contents);
      node.disk().set_contents(path, std::move(contents));
    }
    may_give_up_ = true;
    node.start();
    run_for(1'000'000);
    if (!node.loaded()) return;
    node.crash();
    node.start();
    CHECK(run_until([&node] { return node.loaded(); })) << "what was loaded is not loaded again";
  }

  // Every client that connects now has to be answered.
  void finish() {
    run_for(1'000'000);
    for (const auto& node : nodes_) {
      if (!node->loaded()) continue;
      Visitor last(world_, kFirstVisitor + 100);
      last.say(node->id(), resp::encode_request({"PING"}));
      CHECK(run_until([&] { return last.heard(); })) << "node " << node->id() << " is silent";
    }
  }

 private:
  static Parameters parameters(int nodes) {
    Parameters parameters;
    parameters.nodes = nodes;
    return parameters;
  }

  // Returns false if the condition does not hold within ten seconds.
  bool run_until(const std::function<bool()>& condition, int64_t us = 10'000'000) {
    const int64_t end_us = world_.now_us() + us;
    while (world_.now_us() < end_us) {
      if (condition()) return true;
      world_.queue.run_next();
      world_.trace.set_time(world_.now_us());
      CHECK(may_give_up_ || !world_.verdict.failed()) << world_.verdict.text();
    }
    return false;
  }
  void run_for(int64_t us) {
    world_.queue.after(us, [] {});  // so that time passes though nothing happens
    run_until([] { return false; }, us);
  }

  Knowledge knowledge(SimulatedNode& node) {
    Knowledge knowledge;
    knowledge.cluster_id = "simulation";
    knowledge.cluster_secret = "a secret that all of them share";
    for (const auto& each : nodes_) {
      const auto identity = storage::read_identity(each->disk(), kDirectory);
      CHECK(identity.ok());
      knowledge.instances.push_back(identity->instance);
      knowledge.incarnation = identity->incarnation;
    }
    if (!node.loaded()) return knowledge;
    const server::RecordLog& log = node.node()->log();
    knowledge.term = log.last().term;
    knowledge.last = log.last().lsn;
    knowledge.commit = log.commit().lsn;
    return knowledge;
  }

  bool may_give_up_ = false;
  Unobserved unobserved_;
  World world_;
  std::vector<std::unique_ptr<SimulatedNode>> nodes_;
  std::array<Visitor, 3> visitors_ = {Visitor(world_, kFirstVisitor),
                                      Visitor(world_, kFirstVisitor + 1),
                                      Visitor(world_, kFirstVisitor + 2)};
};

}  // namespace

void visit(int nodes, Input input) {
  Visit visit(nodes);
  for (size_t steps = 0; steps < kMaxSteps && !input.ended(); ++steps) visit.step(input);
  visit.finish();
}

void start_changed(Input input) {
  Visit visit(1);
  for (size_t left = input.below(32); left > 0; --left) visit.step(input);
  visit.change_files(input);
  visit.finish();
}

}  // namespace kvorum::fuzz
