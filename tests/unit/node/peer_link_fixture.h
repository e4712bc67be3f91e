// The link of node 1 to node 2, whose answers the test gives.
#pragma once

#include <gtest/gtest.h>

#include <cstring>
#include <optional>
#include <string>
#include <vector>

#include "resp/parser.h"
#include "server/cluster/links/peer_link.h"
#include "tests/support/test_host.h"
#include "tests/unit/node/test_hello.h"

namespace kvorum::server {

class PeerLinkTest : public testing::Test {
 protected:
  using Hello = peer::Hello;

  static constexpr storage::NodeId kPeer{2};

  PeerLinkTest()
      : link(host, {.hello = hello_of(1), .peer = kPeer, .addresses = {"127.0.0.1:7001"}},
             {.ready =
                  [this](const Hello& hello) {
                    events.push_back("ready");
                    answered = hello;
                  },
              .refused = [this](std::string_view error) { refusal = error; },
              .lost = [this] { events.push_back("lost"); },
              .room = [this] { events.push_back("room"); }}) {}

  void tick(int64_t after_us = 0) {
    host.monotonic_now_us += after_us;
    link.tick(host.monotonic_now_us);
  }
  // Connects, up to the answer to HELLO.
  void dial() {
    while (link.state_text() == "down") tick(10'000);
    link.connected();
  }
  // Challenges the link, and checks its proof.
  peer::Proof challenge() {
    sent().clear();
    link.received("+CHALLENGE abc\r\n");
    peer::PartAssembler parser;
    EXPECT_TRUE(parser.add({.last = true, .bytes = sent()}).ok());
    return peer::Proof::check("hunter2", "abc", parser.arguments()).value();
  }
  void answer(const Hello& hello) { link.received(challenge().answer(hello)); }
  void come_up() {
    dial();
    answer(hello_of(2));
    ASSERT_TRUE(link.ready());
    sent().clear();
    events.clear();
  }
  std::string& sent() { return host.connections.at(kPeer).bytes; }
  TestHost::Connection& connection() { return host.connections.at(kPeer); }

  // The words of the messages that were sent; messages in parts are put together.
  std::vector<std::string> sent_words() {
    resp::Parser parser;
    const std::span<char> room = parser.reserve(sent().size());
    std::memcpy(room.data(), sent().data(), sent().size());
    parser.commit(sent().size());
    std::vector<std::string> words;
    while (parser.next() == resp::Parser::Result::kCommand) {
      auto message = peer::decode(hello_of(1).incarnation, parser.arguments());
      EXPECT_TRUE(message.ok()) << message.status();
      words.emplace_back(parser.arguments()[1]);
      if (auto* part = std::get_if<peer::Part>(&*message)) {
        EXPECT_LE(part->bytes.size(), peer::kPartBytes);
        auto whole = assembler.add(*part);
        EXPECT_TRUE(whole.ok()) << whole.status();
        if (whole.ok() && *whole) words.emplace_back(assembler.arguments()[1]);
      }
    }
    EXPECT_EQ(parser.buffered_bytes(), 0u);
    return words;
  }

  // Lets the link refuse the answer, and returns its error.
  std::string refused(const Hello& hello) {
    dial();
    answer(hello);
    EXPECT_EQ(link.state_text(), "down");
    EXPECT_TRUE(host.connections.empty());
    return std::string(link.last_error());
  }

  TestHost host;
  std::vector<std::string> events;
  std::optional<Hello> answered;
  peer::PartAssembler assembler;
  std::string refusal;
  PeerLink link;
};

}  // namespace kvorum::server
