#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "resp/reply_reader.h"
#include "server/engine/option_changes.h"
#include "server/links/link_wire.h"
#include "server/links/message_stream.h"
#include "tests/unit/region_transport/link_world.h"

namespace kvorum::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

std::vector<std::vector<std::string>> units_in(std::string_view bytes) {
  resp::ReplyReader reader;
  reader.feed(bytes);
  std::vector<std::vector<std::string>> units;
  for (resp::Reply reply; reader.next(reply) == resp::ReplyReader::Result::kReply;) {
    units.emplace_back();
    for (const resp::Reply& element : reply.elements) units.back().push_back(element.text);
  }
  return units;
}

std::string acceptors_unit(std::initializer_list<std::string_view> fields) {
  std::string unit;
  link_wire::append_unit(kRegionLinks, link_wire::End::kAcceptor, fields, unit);
  return unit;
}

// us dials eu.
class RegionLinkTest : public testing::Test, protected LinkWorld {
 protected:
  RegionLinkTest() { us.addresses = {"eu:1"}; }

  void link() {
    pass_ms(50);
    ASSERT_EQ(us.opened.size(), 1u);
    ASSERT_EQ(eu.opened.size(), 1u);
  }
  // Lets us dial an address at which the test answers.
  void dial_the_test() {
    played.insert("other:1");
    us.addresses = {"other:1"};
    pass_ms(20);
  }
  void answer(std::string_view bytes) { us.channels().received(wires.back().slot, bytes); }

  LinkNode& us = add("us:1", "us");
  LinkNode& eu = add("eu:1", "eu");
};

TEST_F(RegionLinkTest, MessagesTravelBothWaysAndTheSecretDoesNot) {
  link();
  EXPECT_TRUE(us.opened[0]->dialled());
  EXPECT_EQ(us.opened[0]->address(), "eu:1");
  EXPECT_FALSE(eu.opened[0]->dialled());
  eu.on_message = [](LinkChannel& channel) { channel.send("pong"); };
  us.opened[0]->send("ping");
  pass_ms(20);
  EXPECT_THAT(eu.received, ElementsAre("ping"));
  EXPECT_THAT(us.received, ElementsAre("pong"));
  EXPECT_THAT(wires[0].from_dialler + wires[0].to_dialler, Not(HasSubstr("the secret")));
  EXPECT_EQ(us.trouble(), "");
}

TEST_F(RegionLinkTest, ShortMessagesOfOneTurnShareAUnit) {
  link();
  const size_t before = wires[0].units;
  for (int i = 0; i < 1000; ++i) us.opened[0]->send(std::to_string(i));
  pass_ms(10);
  ASSERT_EQ(eu.received.size(), 1000u);
  EXPECT_EQ(eu.received.back(), "999");
  EXPECT_EQ(wires[0].units, before + 1);
}

TEST_F(RegionLinkTest, ALongMessageIsFedToTheSocketGradually) {
  link();
  std::string message(5'000'000, 'x');
  for (size_t i = 0; i < message.size(); i += 997) message[i] = static_cast<char>(i);
  for (LinkNode* each : {&us, &eu}) {
    each->opened[0]->send(message);
    each->opened[0]->send("after it");
  }
  frozen = true;
  pass_ms(50);
  EXPECT_LT(wires[0].unsent.size(), 600'000u);
  EXPECT_LT(wires[0].session->output.size(), 600'000u);
  frozen = false;
  pass_ms(150);
  for (LinkNode* each : {&us, &eu}) {
    ASSERT_EQ(each->received.size(), 2u);
    EXPECT_TRUE(each->received[0] == message);
    EXPECT_EQ(each->received[1], "after it");
  }
}

TEST(RegionMessageStream, MayBeCutAnywhere) {
  const std::vector<std::string> messages = {"a", std::string(300, 'b'), "cc", "d"};
  for (size_t step = 1; step < 12; ++step) {
    OutgoingMessages out;
    IncomingMessages in(300);
    for (const std::string& message : messages) out.add(message);
    std::vector<std::string> arrived;
    while (out.bytes() > 0) {
      std::string piece, message;
      out.take(std::min(step, out.bytes()), piece);
      std::string_view input = piece;
      while (in.next(input, message) == IncomingMessages::Result::kMessage) {
        arrived.push_back(message);
      }
    }
    EXPECT_EQ(arrived, messages) << step;
  }
}

TEST_F(RegionLinkTest, AWrongSecretIsLoggedOnceAtBothEndsAndCanBeCorrected) {
  eu.set("region-secret", "another");
  pass_ms(1000);
  EXPECT_THAT(eu.opened, IsEmpty());
  EXPECT_GT(dials_of("eu:1"), 5u);
  EXPECT_EQ(us.trouble(), "it refuses: the two nodes have different values of region-secret");
  EXPECT_EQ(us.lines_with("no link to the region at eu:1: it refuses"), 1u);
  EXPECT_EQ(eu.lines_with("refused a region's link from 10.0.0.1:50000: the two nodes"), 1u);
  eu.set("region-secret", "the secret");
  pass_ms(150);
  EXPECT_EQ(eu.opened.size(), 1u);
  EXPECT_EQ(us.trouble(), "");
}

TEST_F(RegionLinkTest, AnEmptySecretLinksWithNobody) {
  eu.set("region-secret", "");
  pass_ms(50);
  EXPECT_EQ(us.trouble(), "it refuses: no region-secret is set");
  us.set("region-secret", "");
  pass_ms(200);
  EXPECT_EQ(us.trouble(), "this node has no region-secret");
  EXPECT_THAT(eu.opened, IsEmpty());
}

TEST_F(RegionLinkTest, ANewSecretEndsTheLinksOfTheOldOne) {
  link();
  eu.set("region-secret", "new");
  pass_ms(200);
  EXPECT_THAT(eu.closed, ElementsAre("region-secret has changed"));
  EXPECT_EQ(us.closed.size(), 1u);
  us.set("region-secret", "new");
  pass_ms(150);
  EXPECT_EQ(us.opened.size(), 2u);
}

TEST_F(RegionLinkTest, APlannedChangeOfTheSecretEndsNoLink) {
  link();
  for (LinkNode* each : {&us, &eu}) {
    each->set("region-previous-secret", "the secret");
    each->set("region-secret", "new");
    pass_ms(50);
  }
  for (LinkNode* each : {&us, &eu}) {
    each->set("region-previous-secret", "");
    pass_ms(50);
  }
  pass_ms(2 * us.options.values().region_timeout_ms);
  EXPECT_THAT(us.closed, IsEmpty());
  EXPECT_THAT(eu.closed, IsEmpty());
}

TEST_F(RegionLinkTest, TheDiallerEndsALinkOfAWithdrawnSecretToo) {
  link();
  us.set("region-secret", "new");
  pass_ms(200);
  EXPECT_THAT(us.closed, ElementsAre("region-secret has changed"));
  EXPECT_EQ(us.opened.size(), 1u);
}

TEST_F(RegionLinkTest, ARecordedProofIsOfNoUseAtEitherEnd) {
  link();
  Session& session = eu.node->connect();
  const auto said = units_in(wires[0].from_dialler);
  EXPECT_THAT(eu.say(session, said[0]), HasSubstr("CHALLENGE"));
  EXPECT_THAT(eu.say(session, said[1]), HasSubstr("REFUSED"));
  EXPECT_TRUE(session.closing());
  EXPECT_EQ(eu.opened.size(), 1u);

  dial_the_test();
  answer(wires[0].to_dialler);
  EXPECT_EQ(us.trouble(), "its answer does not prove the region-secret");
  EXPECT_EQ(us.opened.size(), 1u);
}

TEST_F(RegionLinkTest, TheDiallersProofCannotBeSentBack) {
  dial_the_test();
  answer(acceptors_unit({"CHALLENGE", "1"}));
  answer(acceptors_unit({"LEADER", "eu", units_in(wires.back().unsent).back().back()}));
  EXPECT_EQ(us.trouble(), "its answer does not prove the region-secret");
  EXPECT_THAT(us.opened, IsEmpty());
}

TEST_F(RegionLinkTest, ItsOwnRegionAndNoRegionAreTroubles) {
  add("us:2", "us").leads = false;
  eu.name = "";
  us.addresses = {"us:1", "us:2", "eu:1", "nobody:1", "eu:1"};
  pass_ms(50);
  std::vector<std::string> troubles;
  for (const auto& each : us.transport->troubles()) troubles.push_back(each.address + each.reason);
  EXPECT_THAT(troubles, ElementsAre(StartsWith("us:1it is a node of this region"),
                                    StartsWith("us:2it is a node of this region"),
                                    StartsWith("eu:1its cluster is no region"),
                                    "nobody:1it cannot be reached: connection refused"));
  EXPECT_THAT(us.opened, IsEmpty());
  EXPECT_EQ(us.lines_with("it comes from this region"), 1u);
  EXPECT_EQ(eu.lines_with("this cluster is no region"), 1u);
}

TEST_F(RegionLinkTest, OtherServersAreNamedAndFillNoLog) {
  const std::pair<std::string, std::string> cases[] = {
      {"+OK\r\n", "it takes no links of"},
      {"-NOAUTH Authentication required.\r\n", "it takes no links of"},
      {"-ERR max number of clients reached\r\n", "it refuses: ERR max number"},
      {"HTTP/1.1 400 Bad Request\r\n", "its answer is not RESP"},
      {":1\r\n", "it is not kvorum"},
      {"$999999999\r\n", "its answer is not RESP"},
      {"-\x1b[2J\r\n", "it refuses: ?[2J"},
      {acceptors_unit({"DATA", "100", "x"}), "it is not kvorum"}};
  for (const auto& [bytes, trouble] : cases) {
    dial_the_test();
    answer(bytes);
    EXPECT_THAT(us.trouble(), StartsWith(trouble));
    EXPECT_TRUE(wires.back().hung_up);
    pass_ms(100);
  }
  EXPECT_EQ(us.lines_with("no link to"), 5u);
  pass_ms(5100);
  EXPECT_EQ(us.trouble(), "it accepts the connection, but does not answer");
}

TEST_F(RegionLinkTest, NothingButTheHandshakeIsTakenBeforeTheProof) {
  pass_ms(10);
  const std::vector<std::string> hello = {"REPLCONF", "REGION", "HELLO", "1"};
  const std::vector<std::vector<std::string>> wrong = {{"REPLCONF", "REGION"},
                                                       {"REPLCONF", "REGION", "DATA", "100", "x"},
                                                       {"REPLCONF", "REGION", "HELLO", "2"},
                                                       {"REPLCONF", "REGION", "PROOF", "", "", ""}};
  for (const bool greets : {false, true}) {
    for (const auto& words : wrong) {
      Session& session = eu.node->connect();
      if (greets) eu.say(session, hello);
      EXPECT_THAT(eu.say(session, words), HasSubstr("REFUSED"));
      EXPECT_TRUE(session.closing());
    }
  }
  EXPECT_EQ(eu.lines_with("refused a region's link"), 3u);
  Session& client = eu.node->connect();
  eu.say(client, {"MULTI"});
  eu.say(client, hello);
  EXPECT_THAT(eu.say(client, {"EXEC"}), HasSubstr("needs a connection of its own"));
  EXPECT_THAT(eu.say(client, hello), HasSubstr("REFUSED"));
  Session& slow = eu.node->connect();
  eu.say(slow, hello);
  pass_ms(5010);
  EXPECT_EQ(slow.state(), SessionState::kClosed);
}

TEST_F(RegionLinkTest, ABadLengthEndsTheLink) {
  link();
  eu.say(*wires[0].session, {"REPLCONF", "REGION", "DATA", "100", "\xff\xff\xff\xff"});
  EXPECT_THAT(eu.closed, ElementsAre("it sends a message that is empty or too long"));
  answer(":1\r\n");
  EXPECT_THAT(us.closed, ElementsAre("it sends something other than data"));
}

TEST_F(RegionLinkTest, HeartbeatsFollowTheShorterTimeoutAndSilenceEndsTheLink) {
  link();
  pass_ms(500);
  eu.set("region-timeout-ms", "100");
  pass_ms(1000);
  EXPECT_THAT(eu.closed, IsEmpty());
  EXPECT_THAT(eu.received, IsEmpty());
  frozen = true;
  pass_ms(110);
  EXPECT_THAT(eu.closed, ElementsAre("it has been silent for 100 ms"));
  EXPECT_THAT(us.closed, IsEmpty());
  pass_ms(5000);
  EXPECT_THAT(us.closed, ElementsAre("it has been silent for 5000 ms"));
}

TEST_F(RegionLinkTest, FollowersAreLeftAloneUntilTheLinkEnds) {
  LinkNode& follower = add("eu:2", "eu");
  follower.leads = false;
  us.addresses = {"eu:1", "eu:2"};
  link();
  us.unwanted = {"eu"};
  pass_ms(11'000);
  EXPECT_EQ(dials_of("eu:2"), 1u);
  EXPECT_THAT(us.transport->troubles(), IsEmpty());

  eu.leads = false;
  pass_ms(20);
  EXPECT_THAT(eu.closed, IsEmpty());
  EXPECT_EQ(us.closed.size(), 1u);
  us.unwanted.clear();
  pass_ms(400);
  follower.leads = true;
  pass_ms(130);
  ASSERT_EQ(us.opened.size(), 2u);
  EXPECT_EQ(us.opened[1]->address(), "eu:2");
}

TEST_F(RegionLinkTest, ClosingDeliversWhatWasSentAndPausesTheDialler) {
  link();
  eu.opened[0]->send("first");
  eu.opened[0]->send("second");
  us.on_message = [](LinkChannel& channel) {
    channel.send("goodbye");
    channel.close(1'000'000);
  };
  pass_ms(900);
  EXPECT_THAT(us.received, ElementsAre("first"));
  EXPECT_THAT(us.closed, IsEmpty());
  EXPECT_THAT(eu.received, ElementsAre("goodbye"));
  EXPECT_EQ(dials_of("eu:1"), 1u);
  us.opened[0]->send("too late");
  us.opened[0]->close(0);
  pass_ms(200);
  ASSERT_EQ(eu.opened.size(), 2u);

  us.on_message = [](LinkChannel&) {};
  eu.opened[1]->send("last");
  eu.opened[1]->close(0);
  pass_ms(20);
  EXPECT_EQ(us.received.back(), "last");
  EXPECT_EQ(us.closed.size(), 1u);
  EXPECT_EQ(eu.closed.size(), 1u);
}

TEST_F(RegionLinkTest, AChannelMayBeClosedWhileItsNodeIsDestroyed) {
  link();
  for (LinkNode* each : {&us, &eu}) {
    each->node.reset();
    each->opened[0]->send("to nobody");
    each->opened[0]->close(0);
    EXPECT_THAT(each->ready, IsEmpty());
  }
  EXPECT_TRUE(wires[0].hung_up);  // once, by the node: LinkNode::wire() refuses any later use
}

TEST_F(RegionLinkTest, OnlyALeaderDialsAndOnlyWhatIsListed) {
  link();
  us.addresses.clear();
  pass_ms(300);
  EXPECT_THAT(us.closed, ElementsAre("its address is no longer listed"));
  us.addresses = {"eu:1"};
  pass_ms(50);
  us.leads = false;
  pass_ms(300);
  EXPECT_EQ(dials_of("eu:1"), 2u);
  EXPECT_EQ(us.closed.size(), 1u);
  EXPECT_EQ(eu.closed.size(), 2u);
}

TEST_F(RegionLinkTest, ALinkIsNoClient) {
  Session& admin = eu.node->connect();
  Session& monitor = eu.node->connect();
  eu.say(monitor, {"MONITOR"});
  eu.set("slowlog-log-slower-than", "0");
  eu.set("requirepass", "password");
  eu.options.set_command_names({{"replconf", ""}});
  eu.say(admin, {"CLIENT", "PAUSE", "100"});
  link();
  pass_ms(100);
  EXPECT_THAT(eu.say(admin, {"INFO", "clients"}), HasSubstr("connected_clients:2\r\n"));
  EXPECT_THAT(eu.say(admin, {"SLOWLOG", "GET"}), Not(HasSubstr("REGION")));
  EXPECT_THAT(std::string(monitor.output.sendable()), Not(HasSubstr("REGION")));
  EXPECT_EQ(eu.say(admin, {"CLIENT", "KILL", "USER", "default", "SKIPME", "yes"}), ":1\r\n");
  EXPECT_EQ(eu.say(admin, {"ACL", "SETUSER", "default", "off", "-@all"}), "+OK\r\n");
  eu.set("max-output-bytes", "1000");
  eu.set("maxmemory-clients", "1");
  eu.node->dismiss_clients();
  eu.opened[0]->send(std::string(400'000, 'x'));
  us.opened[0]->send("while much is unsent");
  pass_ms(50);
  EXPECT_EQ(us.received.size(), 1u);
  EXPECT_THAT(eu.closed, IsEmpty());
  for (const char* command : {"PING", "RESET", "HELLO", "DBSIZE"}) {
    EXPECT_THAT(eu.say(*wires[0].session, {command}), StartsWith("-NOAUTH")) << command;
  }
}

using RegionOptionsTest = RegionLinkTest;

TEST_F(RegionOptionsTest, NamesAndAddressesAreChecked) {
  const auto set = [&](const std::string& name, const std::string& value) {
    return eu.say({"CONFIG", "SET", name, value});
  };
  EXPECT_EQ(set("region-name", "eu-west_1.a"), "+OK\r\n");
  EXPECT_EQ(set("region-sources", "a.example:1 [::1]:2,10.0.0.1:3"), "+OK\r\n");
  for (const std::string& name : {std::string("a b"), std::string("a\nb"), std::string(65, 'a')}) {
    EXPECT_THAT(set("region-name", name), HasSubstr("at most 64 letters"));
  }
  for (const char* address : {"host", "host:0", "1=host:1", "::1:2", "a\nb:1", "redis://a:1"}) {
    EXPECT_THAT(set("region-join", base::concat("a:1 ", address)), HasSubstr("is not an address"));
  }
  EXPECT_THAT(set("region-secret", std::string(257, 's')), HasSubstr("at most 256 bytes"));
  EXPECT_THAT(set("region-read-quorum", "most"), HasSubstr("a number of regions"));
  EXPECT_THAT(eu.options.values().region_sources,
              ElementsAre("a.example:1", "[::1]:2", "10.0.0.1:3"));
  EXPECT_THAT(eu.options.values().region_join, IsEmpty());
}

TEST_F(RegionOptionsTest, TheSecretIsNeverShown) {
  eu.set("slowlog-log-slower-than", "0");
  EXPECT_EQ(eu.say({"CONFIG", "SET", "region-secret", "hush"}), "+OK\r\n");
  EXPECT_THAT(eu.say({"CONFIG", "GET", "*"}), Not(HasSubstr("hush")));
  EXPECT_THAT(eu.say({"SLOWLOG", "GET"}), Not(HasSubstr("hush")));
  EXPECT_EQ(eu.lines_with("hush"), 0u);
}

TEST(RegionOptionList, AllButTheSecretAndTlsAreTheClusters) {
  std::vector<std::string_view> own;
  for (const Option& option : OptionTable::options()) {
    if (option.section == "region" && !is_shared(option)) own.push_back(option.name);
  }
  EXPECT_THAT(own, ElementsAre("region-secret", "region-previous-secret", "region-tls"));
}

}  // namespace
}  // namespace kvorum::server
