// A settled cluster of three, with its leader and its followers by name.
#pragma once

#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {

class ThreeNodes : public ClusterFixture {
 protected:
  using Words = std::vector<std::string>;

  void start_three(const std::vector<std::pair<std::string, std::string>>& settings = {}) {
    start(3, settings);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(20);
    leads = leader();
    std::vector<Member*> others = alive();
    std::erase(others, leads);
    asked = others[0];
    third = others[1];
  }
  // A new client that has sent these; no time has passed.
  TestClient& send(Member& at, const std::vector<Words>& pipeline) {
    TestClient& client = connect(at);
    for (const Words& words : pipeline) client.send(words);
    client.pump();
    return client;
  }
  // Everything that the client is answered until its commands are done.
  std::string all_replies(TestClient& client) {
    EXPECT_TRUE(wait_for([&] {
      return client.unexecuted() == 0 && client.session().forwarding.commands == 0 &&
             !client.session().waits() && client.session().output.size() == 0;
    }));
    return client.take();
  }
  std::string say(Member& at, const Words& words) { return ask(connect(at), words); }
  TestClient& subscriber(Member& at) {
    TestClient& client = connect(at);
    ask(client, {"SUBSCRIBE", "c"});
    run_ms(10);
    return client;
  }
  // As a subscriber of "c" gets it.
  static std::string message(std::string_view text) {
    return base::concat("*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$", text.size(), "\r\n", text, "\r\n");
  }
  static bool has_logged(const Member& member, std::string_view text) {
    return std::any_of(member.host.log_lines.begin(), member.host.log_lines.end(),
                       [&](const std::string& line) { return line.find(text) != line.npos; });
  }

  Member *leads = nullptr, *asked = nullptr, *third = nullptr;  // when it had started
};

}  // namespace kvorum::server
