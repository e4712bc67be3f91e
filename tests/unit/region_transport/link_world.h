// Nodes that have the real transport of regions and nothing above it, and a network between them
// that delivers when the test lets time pass.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "resp/parser.h"
#include "server/engine/node.h"
#include "server/links/leader_connections.h"
#include "tests/support/test_host.h"

namespace kvorum::server {

struct LinkNode;

// One connection. Without an acceptor the test plays that end.
struct TestWire {
  LinkNode* dialler = nullptr;
  Dialler::Slot slot = 0;
  std::string address;
  LinkNode* acceptor = nullptr;
  Session* session = nullptr;
  resp::Parser parser;
  bool connected = false, hung_up = false, ended = false;
  std::string unsent;                    // by the dialler
  std::string from_dialler, to_dialler;  // all that was delivered
  size_t units = 0;                      // that the acceptor has executed
};

struct LinkNode final : TestHost {
  LinkNode(std::deque<TestWire>& all_wires, std::string region);

  Dialler& dialler(LinkKind /*kind*/) override { return *this; }
  void dial(Slot slot, const std::string& address) override;
  void send(Slot slot, std::string bytes) override { wire(slot).unsent += bytes; }
  size_t unsent_bytes(Slot slot) override { return wire(slot).unsent.size(); }
  void hang_up(Slot slot) override { wire(slot).hung_up = true; }

  TestWire& wire(Slot slot);
  void set(std::string_view option, std::string_view value);
  // Returns the reply.
  std::string say(Session& session, const std::vector<std::string>& words);
  std::string say(const std::vector<std::string>& words);
  // Of its only address; empty: none.
  [[nodiscard]] std::string trouble() const;
  [[nodiscard]] size_t lines_with(std::string_view text) const;

  std::deque<TestWire>& wires;
  // What its ticks are given.
  std::string name;
  bool leads = true;
  std::vector<std::string> addresses;
  std::set<std::string, std::less<>> unwanted;
  // What its events have told.
  std::vector<std::shared_ptr<LinkChannel>> opened;
  std::vector<std::string> received, closed;
  std::function<void(LinkChannel&)> on_message = [](LinkChannel&) {};

  OptionTable options;
  LeaderConnections* transport = nullptr;
  std::unique_ptr<Node> node;
};

class LinkWorld {
 public:
  // The secret is "the secret".
  LinkNode& add(const std::string& address, const std::string& region);
  void pass_ms(int64_t ms);
  [[nodiscard]] size_t dials_of(std::string_view address) const;

  std::deque<TestWire> wires;
  std::set<std::string> played;  // addresses at which the test answers
  bool frozen = false;           // nothing is delivered

 private:
  void connect(TestWire& wire);
  static void deliver(TestWire& wire);

  std::map<std::string, std::unique_ptr<LinkNode>> nodes_;
};

}  // namespace kvorum::server
