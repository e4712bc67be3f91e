// Several nodes in one process: one clock, a disk in memory for each, and connections between them
// that tests can cut or hold back. Deterministic.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"
#include "resp/parser.h"
#include "server/cluster/core/cluster_of.h"
#include "server/commands/whole_node.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {

using storage::NodeId;

// Keeps the connections that this node has dialled.
class ClusterHost : public TestHost {
 public:
  explicit ClusterHost(uint64_t seed) { random_state = seed; }

  void dial(Slot peer, const std::string& address) override {
    dialling.emplace_back(peer);
    dialled[NodeId{peer}] = address;
  }
  void send(Slot peer, std::string bytes) override { unsent[NodeId{peer}] += bytes; }
  size_t unsent_bytes(Slot peer) override { return unsent[NodeId{peer}].size(); }
  void hang_up(Slot peer) override {
    std::erase(dialling, NodeId{peer});
    unsent.erase(NodeId{peer});
    hung_up.emplace_back(peer);
  }

  std::array<uint8_t, 16> kernel_boot() override { return {boots}; }
  // Like a process that may not lower its score.
  absl::Status change_oom_score(const Options& wanted) override {
    const std::string scores = wanted.oom_score_adj == "no" ? "" : wanted.oom_score_adj_values;
    if (scores.starts_with('-')) return absl::UnavailableError("Permission denied");
    oom_scores = scores;
    return absl::OkStatus();
  }

  uint8_t boots = 1;       // of the machine
  std::string oom_scores;  // empty: the inherited score
  std::vector<NodeId> dialling, hung_up;
  std::map<NodeId, std::string> unsent;
  std::map<NodeId, std::string> dialled;  // the address that was dialled last
};

// A client of one node. Sends its commands in order, each when the node accepts it.
class TestClient {
 public:
  TestClient(Node& node, Session& session) : node_(node), session_(session) {}

  void send(std::vector<std::string> words) { input_.push_back(std::move(words)); }
  // True if something was executed.
  bool pump() {
    bool moved = false;
    session_.looked_at();
    if (input_.empty() && session_.output.size() == 0) return false;
    while (!input_.empty() && session_.open()) {
      const std::vector<std::string_view> words(input_.front().begin(), input_.front().end());
      node_.refresh_clock();
      if (node_.execute(session_, words) == Execution::kComeAgain) break;
      input_.pop_front();
      moved = true;
    }
    const std::string_view bytes = session_.output.sendable();
    output_ += bytes;
    moved |= !bytes.empty();
    session_.output.sent(bytes.size());
    return moved;
  }
  // What was answered since the last call.
  std::string take() { return std::exchange(output_, {}); }
  const std::string& output() const { return output_; }
  bool closed() const { return session_.closing(); }
  size_t unexecuted() const { return input_.size(); }
  Session& session() { return session_; }

 private:
  Node& node_;
  Session& session_;
  std::deque<std::vector<std::string>> input_;
  std::string output_;
};

class ClusterFixture : public testing::Test {
 protected:
  struct Member {
    explicit Member(uint16_t number) : id(number), host(number * 977u) {}
    NodeId id;
    ClusterHost host;
    OptionTable options;
    bool disk_stuck = false;                        // jobs that write the log do not run
    bool background_stuck = false;                  // nor do the others
    bool upload_stuck = false, bulk_stuck = false;  // nor those of the archive's two lanes
    std::unique_ptr<Node> node;
    std::vector<std::unique_ptr<TestClient>> clients;
  };
  // The connection that `from` has dialled, as `to` sees it.
  struct Connection {
    Session* session = nullptr;
    std::unique_ptr<resp::Parser> parser = std::make_unique<resp::Parser>();
    bool swallowed = false;  // as by a broken proxy: the dialler's bytes vanish, and it sees no end
  };
  using Way = std::pair<NodeId, NodeId>;  // from, to

  ~ClusterFixture() override {
    for (auto& member : members) member->node.reset();
  }

  void start(uint16_t nodes,
             const std::vector<std::pair<std::string, std::string>>& settings = {}) {
    std::string peers;
    for (uint16_t id = 1; id <= nodes; ++id) {
      peers += base::concat(id == 1 ? "" : ",", id, "=127.0.0.1:", 7000 + id);
    }
    for (uint16_t id = 1; id <= nodes; ++id) {
      Member& member = *members.emplace_back(std::make_unique<Member>(id));
      if (builds.contains(id)) member.host.newest = builds[id];
      set(member, "id", std::to_string(id));
      set(member, "port", std::to_string(7000 + id));
      set(member, "cluster-id", "test");
      set(member, "cluster-secret", "secret");
      set(member, "peers", peers);
      for (const auto& [name, value] : settings) set(member, name, value);
      prepare(member);
      open(member);
    }
  }
  void set(Member& member, std::string_view name, std::string_view value) {
    ASSERT_TRUE(member.options.set(*OptionTable::find(name), value).ok()) << name;
    if (member.node != nullptr) member.node->options_changed();
  }
  void open(Member& member) {
    member.node = std::make_unique<Node>(member.options, member.host, parts);
    ASSERT_TRUE(member.node->start().ok());
  }
  // Ends the process; everything that was not on disk is lost.
  void kill(Member& member) {
    for (Member* other : everyone()) {
      if (other == &member) continue;
      cut(member.id, other->id);
      cut(other->id, member.id);
    }
    member.clients.clear();
    member.node.reset();
    member.host.drop_jobs();
    member.host.dialling.clear();
    member.host.unsent.clear();
  }

  void empty_disk(Member& member) {
    const std::string& directory = member.options.values().data_dir;
    const auto names = member.host.disk.list(directory);
    ASSERT_TRUE(names.ok());
    for (const std::string& name : *names) {
      ASSERT_TRUE(member.host.disk.remove(base::concat(directory, "/", name)).ok()) << name;
    }
  }

  std::vector<Member*> everyone() {
    std::vector<Member*> all;
    for (const auto& member : members) all.push_back(member.get());
    return all;
  }
  std::vector<Member*> alive() {
    std::vector<Member*> all;
    all.reserve(members.size());
    for (const auto& member : members) {
      if (member->node != nullptr) all.push_back(member.get());
    }
    return all;
  }
  Member* find(NodeId id) {
    for (Member* member : alive()) {
      if (member->id == id) return member;
    }
    return nullptr;
  }

  // --- Connections.
  void cut(NodeId from, NodeId to) {
    const auto row = connections.find({from, to});
    if (row == connections.end()) return;
    Session* session = row->second.session;
    connections.erase(row);
    if (Member* accepted = find(to)) accepted->node->disconnect(*session);
    if (Member* dialled = find(from)) {
      dialled->host.unsent.erase(to);
      dialled->host.channels().closed(to.value(), "cut");
    }
  }
  // Nothing passes between the two any more, until healed.
  void separate(NodeId one, NodeId other) {
    separated.push_back({one, other});
    separated.push_back({other, one});
    cut(one, other);
    cut(other, one);
  }
  void isolate(Member& member) {
    for (Member* other : everyone()) {
      if (other != &member) separate(member.id, other->id);
    }
  }
  void heal() {
    separated.clear();
    held.clear();
  }
  bool is_in(const std::vector<Way>& ways, NodeId from, NodeId to) const {
    return std::find(ways.begin(), ways.end(), Way{from, to}) != ways.end();
  }

  // --- Time passes.
  bool dial(Member& member) {
    bool moved = false;
    for (const NodeId peer : std::exchange(member.host.hung_up, {})) {
      const auto row = connections.find({member.id, peer});
      if (row == connections.end()) continue;
      Session* session = row->second.session;
      connections.erase(row);
      if (Member* other = find(peer)) other->node->disconnect(*session);
      moved = true;
    }
    for (const NodeId peer : std::exchange(member.host.dialling, {})) {
      moved = true;
      Member* other = find(peer);
      const auto place = moved_to.find(peer);
      const bool elsewhere =
          place != moved_to.end() && place->second != member.host.dialled.at(peer);
      if (other == nullptr || elsewhere || is_in(separated, member.id, peer)) {
        member.host.channels().closed(peer.value(), "refused");
        continue;
      }
      Connection& connection = connections[{member.id, peer}];
      connection.session = &other->node->connect();
      connection.session->connection.address = base::concat("node-", member.id.value());
      member.host.channels().connected(peer.value());
    }
    return moved;
  }
  bool deliver(Member& member) {
    bool moved = false;
    for (const auto& other : members) {
      if (other.get() == &member || other->node == nullptr) continue;
      const auto row = connections.find({member.id, other->id});
      if (row == connections.end()) continue;
      if (row->second.swallowed) {
        member.host.unsent[other->id].clear();
      } else if (!is_in(held, member.id, other->id)) {
        moved |= feed(member, *other, row->second);
      } else if (row->second.session->state() == SessionState::kClosed) {
        cut(member.id, other->id);
      }
    }
    return moved;
  }
  bool feed(Member& from, Member& to, Connection& connection) {
    const std::string bytes = std::exchange(from.host.unsent[to.id], {});
    Session& session = *connection.session;
    if (!bytes.empty()) {
      const std::span<char> room = connection.parser->reserve(bytes.size());
      std::copy(bytes.begin(), bytes.end(), room.begin());
      connection.parser->commit(bytes.size());
      from.host.channels().sent(to.id.value());
    }
    to.node->refresh_clock();
    while (!session.closing() && connection.parser->next() == resp::Parser::Result::kCommand) {
      EXPECT_EQ(to.node->execute(session, connection.parser->arguments()), Execution::kDone);
    }
    const std::string reply(session.output.sendable());
    session.output.sent(reply.size());
    session.looked_at();
    const bool closed = session.closing();
    if (!reply.empty()) from.host.channels().received(to.id.value(), reply);
    if (closed) cut(from.id, to.id);
    return !bytes.empty() || !reply.empty();
  }
  bool pump() {
    bool moved = false;
    for (Member* member : alive()) {
      moved |= dial(*member);
      moved |= deliver(*member);
      for (const auto& client : member->clients) moved |= client->pump();
      member->node->end_turn();
      if (!member->background_stuck) moved |= member->host.run_one(Lane::kBackground);
      if (!member->background_stuck) moved |= member->host.run_one(Lane::kReader);
      if (!member->disk_stuck) moved |= member->host.run_one(Lane::kWal);
      if (!member->disk_stuck) moved |= member->host.run_one(Lane::kSync);
      moved |= member->host.run_one(Lane::kLinker);
      if (!member->upload_stuck) moved |= member->host.run_one(Lane::kArchiveLog);
      if (!member->bulk_stuck) moved |= member->host.run_one(Lane::kArchiveBulk);
    }
    return moved;
  }
  void run_ms(int64_t ms, int64_t step_ms = 5) {
    for (int64_t passed_ms = 0; passed_ms < ms; passed_ms += step_ms) {
      for (Member* member : alive()) {
        member->host.wall_now_us += 1000 * step_ms;
        member->host.monotonic_now_us += 1000 * step_ms;
        member->node->tick();
      }
      for (int turns = 0; turns < 200 && pump(); ++turns) {
      }
    }
  }
  testing::AssertionResult wait_for(const std::function<bool()>& condition,
                                    int64_t at_most_ms = 10'000) {
    for (int64_t ms = 0; ms < at_most_ms; ms += 5) {
      if (condition()) return testing::AssertionSuccess();
      run_ms(5);
    }
    return testing::AssertionFailure() << "not within " << at_most_ms << " ms";
  }

  // --- Leaders and members.
  Member* leader() {
    for (Member* member : alive()) {
      if (member->node->loaded() && cluster_of(*member->node).leads() &&
          cluster_of(*member->node).replica().settled()) {
        return member;
      }
    }
    return nullptr;
  }
  // Whether all running nodes agree on the leader.
  bool settled() {
    Member* leads = leader();
    if (leads == nullptr) return false;
    for (Member* member : alive()) {
      if (!member->node->loaded() || cluster_of(*member->node).leader() != leads->id) return false;
      for (Member* other : alive()) {
        if (other != member && cluster_of(*member->node).ready_link(other->id) == nullptr) {
          return false;
        }
      }
    }
    return true;
  }
  Member& follower() {
    for (Member* member : alive()) {
      if (member != leader()) return *member;
    }
    ADD_FAILURE() << "no follower";
    return *members.front();
  }

  // --- Clients.
  TestClient& connect(Member& member) {
    Session& session = member.node->connect();
    session.connection.address = "127.0.0.1:50000";
    return *member.clients.emplace_back(std::make_unique<TestClient>(*member.node, session));
  }
  // Sends the command and waits for an answer.
  std::string ask(TestClient& client, const std::vector<std::string>& words,
                  int64_t at_most_ms = 10'000) {
    client.send(words);
    EXPECT_TRUE(wait_for([&] { return !client.output().empty(); }, at_most_ms)) << words[0];
    return client.take();
  }

  // Holds the commands of this node alone, which CLIENT PAUSE cannot do.
  static void pause_node(Member& member, int64_t ms,
                         ClientPause::Mode mode = ClientPause::Mode::kWrite) {
    const int64_t now_us = member.host.monotonic_now_us;
    member.node->client_pause().pause(mode, now_us, now_us + 1000 * ms);
  }

  NodeParts parts = whole_node();
  std::function<void(Member&)> prepare = [](Member&) {};  // before its first start
  std::map<uint16_t, uint32_t> builds;  // by node: the newest version that an older build knows
  std::vector<std::unique_ptr<Member>> members;
  std::map<Way, Connection> connections;
  std::vector<Way> separated;              // cannot connect
  std::vector<Way> held;                   // bytes stay where they are; the other way is open
  std::map<NodeId, std::string> moved_to;  // the node can be reached at this address only
};

}  // namespace kvorum::server
