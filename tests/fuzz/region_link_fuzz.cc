// Two standalone regions with a home database each and a shared one. Strangers speak to them before
// any proof, and their own link changes, repeats, drops and invents messages. Both go on serving.
#include <string>
#include <string_view>
#include <vector>

#include "tests/fuzz/tampered_link.h"

namespace kvorum::server {
namespace {

constexpr std::string_view kRegionClientCommands[] = {
    "SET s v",       "SET s w PX 50", "INCR n",           "APPEND s x",
    "DEL s n h",     "HSET h f v",    "HINCRBY h g 2",    "HDEL h f",
    "SADD t a b",    "SREM t a",      "ZADD z 1 a",       "ZINCRBY z 2 a",
    "PEXPIRE h 100", "RPUSH l a b",   "XADD x * f v",     "ONCE id INCR n",
    "FLUSHDB",       "GET s",         "REGION LIST",      "REGION CONFLICTS",
    "REGION DIGEST", "INFO regions",  "REGION WAIT 1 10", "ACL SETUSER u on"};
constexpr std::string_view kRegionWireWords[] = {"HELLO", "PROOF", "DATA", "1", "100", "us", ""};

// us dials eu, which is the primary.
class FuzzedRegionPair : TamperedLink {
 public:
  explicit FuzzedRegionPair(fuzz::Input& input)
      : TamperedLink(
            input, {{"region-name", "eu"}, {"region-secret", "secret"}},
            {{"region-name", "us"}, {"region-join", "eu:1"}, {"region-secret", "secret"}}) {
    CHECK(acceptor_.say(0, "REGION CREATE") == "+OK\r\n");
    CHECK(acceptor_.say(0, "REGION SHARE 2") == "+OK\r\n");
    for (const std::string_view command : kRegionClientCommands) {
      if (command == "FLUSHDB") break;
      for (const size_t database : {size_t{0}, size_t{2}}) acceptor_.say(database, command);
    }
  }

  void join() {
    wait_until([this] { return dialler_.say(2, "GET s").starts_with("$") && is_member(); });
    wait_until([this] {
      acceptor_.say(0, "REGION HOME 1 us");
      return dialler_.say(1, "SET s v") == "+OK\r\n";
    });
  }

  void step() {
    const size_t side = input_.below(2);
    switch (input_.below(8)) {
      case 0:
        return greet_as_stranger(side == 0 ? acceptor_ : dialler_);
      case 1:
        if (dialler_.slot != 0 && !dialler_.dialling) {
          dialler_.channels().received(dialler_.slot, input_.bytes(input_.below(64)));
        }
        return;
      case 2:
        return directions_[side].spoil_after(input_.below(16));
      case 3:
        return directions_[side].invent(input_);
      case 4:
        return pass_time(input_.below(16), input_.one_in(4) ? 150 : 10);
      default: {
        const size_t database = input_.below(3);
        (side == 0 ? acceptor_ : dialler_).say(database, input_.pick(kRegionClientCommands));
      }
    }
  }

  void check_that_both_serve() {
    pass_time(20, 100);
    for (FuzzedNode* region : {&acceptor_, &dialler_}) {
      CHECK(region->exit_code == -1) << region->log_lines.back();
      CHECK(region->say(0, "PING") == "+PONG\r\n");
      CHECK(region->say(0, "INFO regions").starts_with("$"));
    }
  }

 private:
  bool is_member() {
    return dialler_.say(0, "INFO regions").find("region_state:member") != std::string::npos;
  }

  void greet_as_stranger(FuzzedNode& region) {
    Session& session = region.node->connect();
    while (session.open()) {
      std::vector<std::string_view> words = {"REPLCONF", "REGION"};
      for (size_t count = input_.below(6); count > 0; --count) {
        words.push_back(input_.one_in(4) ? input_.bytes(input_.below(80))
                                         : input_.pick(kRegionWireWords));
      }
      CHECK(region.node->execute(session, words) == Execution::kDone);
      CHECK(session.link == nullptr && session.activity.commands_processed <= 2);
    }
    region.node->disconnect(session);
  }
};

}  // namespace
}  // namespace kvorum::server

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls it by this name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  constexpr int kMostSteps = 300;
  kvorum::fuzz::Input input(data, size);
  kvorum::server::FuzzedRegionPair regions(input);
  // Otherwise the messages of the join are spoiled, too.
  if (!input.one_in(4)) regions.join();
  for (int steps = 0; steps < kMostSteps && !input.ended(); ++steps) regions.step();
  regions.check_that_both_serve();
  return 0;
}
