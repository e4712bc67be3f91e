#include "tests/unit/region_transport/link_world.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/commands/whole_node.h"
#include "server/links/link_setting.h"
#include "storage/keyspace/shared_change.h"

namespace kvorum::server {
namespace {

LinkNode& link_node_of(Node& node) { return static_cast<LinkNode&>(node.host()); }

class OnlyTransport final : public RegionInterface {
 public:
  explicit OnlyTransport(Node& node) : owner_(link_node_of(node)) {
    LinkNode* owner = &owner_;
    transport_ = LeaderConnections::make(
        {kRegionLinks,
         node.host(),
         node.options().values(),
         node.clock(),
         {.opened = [=](auto channel) { owner->opened.push_back(std::move(channel)); },
          .received =
              [=](LinkChannel& channel, std::string message) {
                owner->received.push_back(std::move(message));
                owner->on_message(channel);
              },
          .closed = [=](LinkChannel&, auto reason) { owner->closed.emplace_back(reason); },
          .wanted = [=](std::string_view name) { return !owner->unwanted.contains(name); }}});
    owner_.transport = transport_.get();
  }

  Placement place(Session&, const Command&, resp::Arguments) override { return {}; }
  Refusal refusal(const Session&, const Command&, resp::Arguments) override { return {}; }
  void extend_gate(const Session&, bool, std::optional<Gate>&) override {}
  [[nodiscard]] std::span<const storage::Lsn> confirmed() const override { return {}; }
  bool change(const storage::Effect&) override { return false; }
  bool change_shared(storage::SharedChange) override { return false; }
  void record_ends(bool) override {}
  bool tick() override {
    transport_->tick(owner_.name, owner_.leads, owner_.addresses);
    transport_->end_turn();
    return false;
  }
  void session_closed(Session& session) override { transport_->session_closed(session); }

 private:
  LinkNode& owner_;
  std::unique_ptr<LeaderConnections> transport_;
};

// The table's row, with a handler that finds the test's transport.
const Command* find_with_test_transport(std::string_view name) {
  static const Command kRow = [] {
    Command row = *find_command("replconf");
    row.handler = [](CommandContext& call) { link_node_of(call.node).transport->handle(call); };
    return row;
  }();
  return base::equal_ignoring_case(name, "replconf") ? &kRow : find_command(name);
}

void run_jobs(LinkNode& host) {
  do {
    host.node->end_turn();
  } while (host.run_one(Lane::kWal) || host.run_one(Lane::kBackground) ||
           host.run_one(Lane::kReader));
}

}  // namespace

LinkNode::LinkNode(std::deque<TestWire>& all_wires, std::string region)
    : wires(all_wires), name(std::move(region)) {
  NodeParts parts = whole_node();
  parts.find_command = find_with_test_transport;
  parts.make_regions = [](Node& made) -> std::unique_ptr<RegionInterface> {
    return std::make_unique<OnlyTransport>(made);
  };
  node = std::make_unique<Node>(options, *this, parts);
  CHECK(node->start().ok());
  run_jobs(*this);
  set("region-secret", "the secret");
}

void LinkNode::dial(Slot slot, const std::string& address) {
  for (const TestWire& each : wires) {
    CHECK(each.dialler != this || each.slot != slot || each.hung_up) << "the slot is in use";
  }
  TestWire& added = wires.emplace_back();
  added.dialler = this;
  added.slot = slot;
  added.address = address;
}

TestWire& LinkNode::wire(Slot slot) {
  const auto found = std::find_if(wires.begin(), wires.end(), [&](const TestWire& each) {
    return each.dialler == this && each.slot == slot && !each.hung_up;
  });
  CHECK(found != wires.end()) << "the slot has no connection";
  return *found;
}

void LinkNode::set(std::string_view option, std::string_view value) {
  CHECK(options.set(*OptionTable::find(option), value).ok()) << option;
  node->options_changed();
}

std::string LinkNode::say(Session& session, const std::vector<std::string>& words) {
  const std::vector<std::string_view> arguments(words.begin(), words.end());
  CHECK(node->execute(session, arguments) == Execution::kDone);
  run_jobs(*this);
  std::string reply(session.output.sendable());
  session.output.sent(reply.size());
  return reply;
}

std::string LinkNode::say(const std::vector<std::string>& words) {
  Session& session = node->connect();
  std::string reply = say(session, words);
  node->disconnect(session);
  return reply;
}

std::string LinkNode::trouble() const {
  const auto all = transport->troubles();
  return all.empty() ? "" : all.front().reason;
}

size_t LinkNode::lines_with(std::string_view text) const {
  return static_cast<size_t>(std::count_if(log_lines.begin(), log_lines.end(), [&](auto& line) {
    return line.find(text) != std::string::npos;
  }));
}

LinkNode& LinkWorld::add(const std::string& address, const std::string& region) {
  LinkNode& added = *(nodes_[address] = std::make_unique<LinkNode>(wires, region));
  added.random_state += nodes_.size();
  return added;
}

size_t LinkWorld::dials_of(std::string_view address) const {
  return static_cast<size_t>(std::count_if(
      wires.begin(), wires.end(), [&](const TestWire& each) { return each.address == address; }));
}

void LinkWorld::pass_ms(int64_t ms) {
  for (; ms > 0; ms -= 10) {
    for (const auto& [address, each] : nodes_) {
      each->monotonic_now_us += 10'000;
      each->wall_now_us += 10'000;
      each->node->tick();
      run_jobs(*each);
      each->ready.clear();
    }
    for (size_t i = 0; i < wires.size() && !frozen; ++i) {
      TestWire& wire = wires[i];
      if (!wire.ended && !wire.connected) connect(wire);
      if (!wire.ended && wire.acceptor != nullptr) deliver(wire);
    }
  }
}

void LinkWorld::connect(TestWire& wire) {
  Dialler::Events& events = wire.dialler->channels();
  const auto found = nodes_.find(wire.address);
  wire.ended = wire.hung_up || (found == nodes_.end() && !played.contains(wire.address));
  if (wire.ended) {
    if (!std::exchange(wire.hung_up, true)) events.closed(wire.slot, "connection refused");
    return;
  }
  wire.connected = true;
  if (found != nodes_.end()) {
    wire.acceptor = found->second.get();
    wire.session = &wire.acceptor->node->connect();
    wire.session->connection.address = "10.0.0.1:50000";
  }
  events.connected(wire.slot);
}

void LinkWorld::deliver(TestWire& wire) {
  Session& session = *wire.session;
  const std::string sent = std::exchange(wire.unsent, {});
  wire.from_dialler += sent;
  for (std::string_view rest = sent; !rest.empty() && session.open();) {
    const std::span<char> room = wire.parser.reserve(rest.size());
    const size_t bytes = std::min(room.size(), rest.size());
    std::memcpy(room.data(), rest.data(), bytes);
    wire.parser.commit(bytes);
    rest.remove_prefix(bytes);
    while (session.open() && wire.parser.next() == resp::Parser::Result::kCommand) {
      CHECK(wire.parser.command_bytes() <= 64 * 1024);
      CHECK(wire.acceptor->node->execute(session, wire.parser.arguments()) == Execution::kDone);
      ++wire.units;
    }
  }
  Dialler::Events& events = wire.dialler->channels();
  const std::string answer(session.output.sendable());
  session.output.sent(answer.size());
  if (!wire.hung_up && !sent.empty()) events.sent(wire.slot);
  if (!wire.hung_up && !answer.empty() && session.state() != SessionState::kClosed) {
    wire.to_dialler += answer;
    events.received(wire.slot, answer);
  }
  if (!session.closing() && (!wire.hung_up || !wire.unsent.empty())) return;
  wire.ended = true;
  wire.acceptor->node->disconnect(session);
  if (!std::exchange(wire.hung_up, true)) events.closed(wire.slot, "it closed the connection");
}

}  // namespace kvorum::server
