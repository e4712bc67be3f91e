// All that a source sends to a node after REPLICAOF: handshake, copy and commands. The node
// acknowledges no more than it got, finds the same data after a restart, and can take writes again.
// The first byte chooses the size of the pieces. An RDB file whose checksum is 0 is not checked.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "server/commands/whole_node.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/node.h"
#include "server/engine/options/options.h"
#include "server/migration/source/source_connection.h"
#include "tests/fuzz/input.h"
#include "tests/support/keyspace_contents.h"
#include "tests/support/test_host.h"

namespace kvorum::fuzz::source {
namespace {

// Opens no socket. It notes what the node does with its link, and lets no probe through.
class FakeDialler final : public server::Dialler {
 public:
  void dial(Slot dialled, const std::string& /*address*/) override {
    if (dialled != server::kSourceSlot) return;
    CHECK(slot == 0) << "dialled twice";
    slot = dialled;
    ++dials;
  }
  void send(Slot to, std::string bytes) override {
    CHECK(to == slot) << "sends without a connection";
    const std::vector<std::string_view> lines = base::split(bytes, "\r\n");
    if (lines.size() < 7 || lines[4] != "ACK") return;
    const int64_t offset = base::parse_integer<int64_t>(lines[6]).value_or(-1);
    CHECK(offset >= acknowledged) << "takes an acknowledgement back";
    acknowledged = offset;
  }
  void hang_up(Slot ended) override {
    if (ended == slot) slot = 0;
  }

  Slot slot = 0;  // 0: there is no connection
  int dials = 0;
  int64_t acknowledged = 0;
};

class DiallingHost final : public server::TestHost {
 public:
  server::Dialler& dialler(server::LinkKind /*kind*/) override { return link; }
  void log(server::LogLevel /*level*/, std::string_view message) override {
    if (traces) std::printf("%s\n", std::string(message).c_str());
  }
  // No time limit ends a source's script.
  void serve_while_busy(const server::Session& /*running*/) override { node->scripts().kill(); }

  server::Node* node = nullptr;
  FakeDialler link;
  const bool traces = std::getenv("KVORUM_TRACE") != nullptr;
};

class Follower {
 public:
  Follower() {
    CHECK(options_.set(*server::OptionTable::find("segment-size"), "64kb").ok());
    open();
  }

  // Returns the last offset that it has acknowledged.
  int64_t follow(std::string_view bytes, size_t piece_bytes) {
    constexpr int kLastTurns = 20;
    FakeDialler& link = host_.link;
    CHECK(ask({"REPLICAOF", "source.invalid", "6379"}) == "+OK\r\n");
    turn();
    CHECK(link.slot != 0) << "does not dial";
    server::Dialler::Events& events = link.channels();
    events.connected(link.slot);
    while (!bytes.empty() && link.slot != 0 && link.dials == 1) {
      const std::string piece(bytes.substr(0, piece_bytes));
      bytes.remove_prefix(piece.size());
      events.received(link.slot, piece);
      turn();
    }
    for (int i = 0; i < kLastTurns; ++i) turn();
    CHECK(ask({"PING"}) == "+PONG\r\n");
    const std::string info = ask({"INFO", "replication", "keyspace"});
    if (host_.traces) std::printf("%s\n", info.c_str());
    return link.acknowledged;
  }

  void restart() {
    const storage::ModelContents before = storage::contents_of(node_->keyspace());
    node_.reset();
    host_.drop_jobs();
    open();
    CHECK(storage::contents_of(node_->keyspace()) == before) << "other data after a restart";
  }

  void take_over() {
    CHECK(ask({"REPLICAOF", "NO", "ONE"}) == "+OK\r\n");
    turn();
    CHECK(ask({"SET", "k", "v"}) == "+OK\r\n");
  }

 private:
  void open() {
    node_ = std::make_unique<server::Node>(options_, host_, server::whole_node());
    host_.node = node_.get();
    CHECK(node_->start().ok());
    settle();
    CHECK(node_->loaded());
    client_ = &node_->connect();
  }

  void settle() {
    for (bool busy = true; busy;) {
      node_->end_turn();
      busy = host_.run_one(server::Lane::kWal);
      busy |= host_.run_one(server::Lane::kBackground);
      busy |= host_.run_one(server::Lane::kReader);
    }
    CHECK(host_.exit_code < 0) << "the node has stopped";
  }

  void turn() {
    host_.wall_now_us += 1000;
    host_.monotonic_now_us += 1000;
    node_->refresh_clock();
    node_->tick();
    settle();
  }

  std::string ask(std::initializer_list<std::string_view> words) {
    const std::vector<std::string_view> arguments(words);
    CHECK(node_->execute(*client_, arguments) == server::Execution::kDone);
    settle();
    std::string reply(client_->output.sendable());
    client_->output.sent(reply.size());
    client_->looked_at();
    return reply;
  }

  DiallingHost host_;
  server::OptionTable options_;
  std::unique_ptr<server::Node> node_;
  server::Session* client_ = nullptr;
};

// The source's offset after these bytes; 0: they end before its commands.
int64_t offset_after(std::string_view bytes) {
  using server::SourceWire;
  SourceWire wire({.user = "", .password = "", .id = "?"});
  while (!bytes.empty() && wire.stage() < SourceWire::Stage::kCommands) wire.take(bytes);
  if (wire.stage() != SourceWire::Stage::kCommands) return 0;
  return wire.offset() + static_cast<int64_t>(bytes.size());
}

// A source may build strings of 2 GiB with one short command. That is more than a fuzzer has.
bool may_build_long_string(std::string_view bytes) {
  constexpr size_t kLongOffsetDigits = 7;
  const std::string text = base::lower(bytes);
  size_t digits = 0;
  for (size_t i = std::min({text.find("setrange"), text.find("setbit"), text.find("bitfield")});
       i < text.size() && digits < kLongOffsetDigits; ++i) {
    digits = text[i] >= '0' && text[i] <= '9' ? digits + 1 : 0;
  }
  return digits == kLongOffsetDigits;
}

void run(Input input) {
  const size_t piece_bytes = 7 * (size_t{1} + input.number());
  const std::string_view bytes = input.bytes(SIZE_MAX);
  if (may_build_long_string(bytes)) return;
  Follower follower;
  CHECK(follower.follow(bytes, piece_bytes) <= offset_after(bytes)) << "acknowledges too much";
  follower.restart();
  follower.take_over();
}

}  // namespace
}  // namespace kvorum::fuzz::source

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls it by this name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  kvorum::fuzz::source::run({data, size});
  return 0;
}
