// Every command behaves as its kind says, at every sort of node (docs/internals/ordering.md).
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <vector>

#include "server/engine/command/command_traits.h"
#include "tests/unit/node/commands/runnable_commands.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

enum class NodeSort : uint8_t { kLoading, kEmpty, kCutOff, kLearner, kWitness };

struct NamedKind {
  CommandKind kind;
  const char* name;
};

void PrintTo(const NamedKind& named, std::ostream* out) { *out << named.name; }

class KindsAtNodesTest : public ThreeNodes,
                         public testing::WithParamInterface<std::tuple<NamedKind, NodeSort>> {
 protected:
  using enum CommandKind;

  void SetUp() override {
    prepare = [this](Member& member) {
      if (sort == NodeSort::kWitness && member.id == NodeId{3}) set(member, "witness", "yes");
    };
    ASSERT_NO_FATAL_FAILURE(start_three());
    const std::string id = std::to_string(third->id.value());
    if (sort == NodeSort::kLoading || sort == NodeSort::kEmpty) {
      kill(*third);
      if (sort == NodeSort::kEmpty) empty_disk(*third);
      if (sort == NodeSort::kEmpty) isolate(*third);
      third->disk_stuck = third->background_stuck = sort == NodeSort::kLoading;
      open(*third);
    } else if (sort == NodeSort::kCutOff) {
      isolate(*third);
      ASSERT_TRUE(wait_for([&] { return cluster_of(*third->node).outage(); }));
    } else if (sort == NodeSort::kLearner) {
      ASSERT_EQ(say(*leads, {"MEMBER", "REMOVE", id}), "+OK\r\n");
      ASSERT_EQ(say(*leads, {"MEMBER", "ADD", id, "127.0.0.1:700" + id, "LEARNER"}), "+OK\r\n");
      ASSERT_TRUE(wait_for([&] { return settled(); }));
    }
    run_ms(100);
    ASSERT_EQ(third->node->loaded(), sort != NodeSort::kLoading && sort != NodeSort::kEmpty);
  }

  Words call_for(const Command& command) {
    const std::string leaders_client = std::to_string(connect(*leads).session().id);
    if (command.name == "client|kill") return {"client", "kill", "id", leaders_client};
    if (command.name == "client|unblock") return {"client", "unblock", leaders_client};
    if (command.name == "client|reply") return {"client", "reply", "on"};
    if (command.name == "shutdown") return {"shutdown", "abort"};
    return call_of(command);
  }

  // Empty if no reply comes. A transaction has one write.
  std::string reply_at(Member& member, const Command& command) {
    TestClient& client = connect(member);
    if (command.kind == kTransaction) {
      ask(client, {"MULTI"});
      std::string queued = ask(client, {"DEL", "k"});
      if (queued != "+QUEUED\r\n") return queued;
    }
    client.send(call_for(command));
    std::ignore = wait_for([&] { return !client.output().empty(); }, 7000);
    return client.take();
  }

  static bool is_unavailable(const std::string& reply) {
    return reply.contains("LOADING ") || reply.contains("CLUSTERDOWN ");
  }

  void expect_kept_out(const Command& command, const std::string& reply) const {
    ASSERT_EQ(reply.empty(), adds_subscriptions(command));
    const bool is_loaded = sort == NodeSort::kCutOff;
    if (kind == kSubscription) {
      EXPECT_FALSE(reply.starts_with('-'));
    } else if (kind == kTime || kind == kFixed || kind == kConnection) {
      // An operator's command needs the cluster's login.
      using namespace command_flag;
      const bool runs_early =
          (command.flags & (kLoading | kAdmin)) == kLoading || (command.flags & kFromPeers);
      EXPECT_EQ(is_unavailable(reply), !is_loaded && !runs_early);
    } else if (kind != kSetting && kind != kCopy && kind != kNode) {
      // CLIENT TOKEN only names what its connection has seen.
      EXPECT_TRUE(is_unavailable(reply) || command.name == "client|token");
    }
  }

  void expect_served(const Command& command, const std::string& reply) {
    ASSERT_NE(reply, "");
    EXPECT_FALSE(is_unavailable(reply));
    const bool is_random = command.name == "acl|genpass";
    const bool is_repeatable = kind == kRead || kind == kScript || kind == kTransaction ||
                               kind == kWatch || kind == kMessage || kind == kSubscription ||
                               kind == kCount || kind == kFence || kind == kFixed;
    if (is_repeatable && !is_random) {
      EXPECT_TRUE(reply == reply_at(*leads, command));
    }
  }

  const CommandKind kind = std::get<NamedKind>(GetParam()).kind;
  const NodeSort sort = std::get<NodeSort>(GetParam());
};

TEST_P(KindsAtNodesTest, EveryCommandFollowsItsKind) {
  const bool is_in_touch = sort == NodeSort::kLearner || sort == NodeSort::kWitness;
  if (is_in_touch) subscriber(*asked);  // for the counts
  int tried = 0;
  for (const Command* command : runnable_commands()) {
    if (command->kind != kind || command->name == "pfselftest") continue;  // slow
    const std::string reply = reply_at(*third, *command);
    SCOPED_TRACE(base::concat(command->name, ": ", reply.substr(0, 200)));
    is_in_touch ? expect_served(*command, reply) : expect_kept_out(*command, reply);
    ++tried;
  }
  EXPECT_GT(tried, 0);
}

constexpr NamedKind kNamedKinds[] = {
    {CommandKind::kWrite, "Write"},     {CommandKind::kRead, "Read"},
    {CommandKind::kScript, "Script"},   {CommandKind::kTransaction, "Transaction"},
    {CommandKind::kWatch, "Watch"},     {CommandKind::kWait, "Wait"},
    {CommandKind::kMessage, "Message"}, {CommandKind::kSubscription, "Subscription"},
    {CommandKind::kCount, "Count"},     {CommandKind::kTime, "Time"},
    {CommandKind::kFence, "Fence"},     {CommandKind::kSetting, "Setting"},
    {CommandKind::kCopy, "Copy"},       {CommandKind::kConnection, "Connection"},
    {CommandKind::kNode, "Node"},       {CommandKind::kFixed, "Fixed"},
};
static_assert(std::size(kNamedKinds) == static_cast<size_t>(CommandKind::kFixed));

std::string name_of_case(const testing::TestParamInfo<KindsAtNodesTest::ParamType>& info) {
  constexpr const char* kSorts[] = {"Loading", "Empty", "CutOff", "Learner", "Witness"};
  return base::concat(std::get<NamedKind>(info.param).name, "At",
                      kSorts[static_cast<size_t>(std::get<NodeSort>(info.param))]);
}

INSTANTIATE_TEST_SUITE_P(Table, KindsAtNodesTest,
                         testing::Combine(testing::ValuesIn(kNamedKinds),
                                          testing::Values(NodeSort::kLoading, NodeSort::kEmpty,
                                                          NodeSort::kCutOff, NodeSort::kLearner,
                                                          NodeSort::kWitness)),
                         name_of_case);

}  // namespace
}  // namespace kvorum::server
