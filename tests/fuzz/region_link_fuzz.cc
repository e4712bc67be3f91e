// Two standalone regions with a home database each and a shared one. Strangers speak to them before
// any proof, and their own link changes, repeats, drops and invents messages. Both go on serving.
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "resp/parser.h"
#include "server/commands/whole_node.h"
#include "server/links/leader_connections.h"
#include "server/links/link_wire.h"
#include "server/links/message_stream.h"
#include "tests/fuzz/edit.h"
#include "tests/fuzz/input.h"
#include "tests/support/test_host.h"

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

// It has one connection at most.
struct FuzzedRegion final : TestHost {
  FuzzedRegion(std::string_view name, std::string_view joins, uint64_t seed) {
    random_state = seed;
    for (const auto& [option, value] : {std::pair{"region-name", name},
                                        {"region-join", joins},
                                        {"region-secret", "secret"},
                                        {"segment-size", "64kb"}}) {
      CHECK(options.set(*OptionTable::find(option), value).ok());
    }
    node = std::make_unique<Node>(options, *this, whole_node());
    CHECK(node->start().ok());
    run_jobs();
  }

  Dialler& dialler(LinkKind /*kind*/) override { return *this; }
  void dial(Slot dialled, const std::string& /*address*/) override {
    slot = dialled;
    dialling = true;
  }
  void send(Slot /*slot*/, std::string bytes) override { sent += bytes; }
  size_t unsent_bytes(Slot /*slot*/) override { return 0; }
  void hang_up(Slot /*slot*/) override {
    slot = 0;
    dialling = false;
    sent.clear();
  }

  void run_jobs() {
    do {
      node->end_turn();
    } while (run_one(Lane::kWal) || run_one(Lane::kBackground));
    ready.clear();
  }

  // What has been answered when the disk is done; the client does not wait for more.
  std::string say(size_t database, std::string_view command) {
    Session& session = node->connect();
    session.database = static_cast<int>(database);
    const auto words = base::split(command, " ");
    std::ignore = node->execute(session, std::vector<std::string_view>(words.begin(), words.end()));
    run_jobs();
    std::string reply(session.output.sendable());
    node->disconnect(session);
    return reply;
  }

  OptionTable options;
  Slot slot = 0;  // 0: no connection
  bool dialling = false;
  std::string sent;
  std::unique_ptr<Node> node;  // last, as it hangs up when it ends
};

// One direction of the link. It passes the handshake on as it is.
class TamperedDirection {
 public:
  explicit TamperedDirection(link_wire::End from) : from_(from) {}

  void reconnect() {
    parser_.emplace();
    incoming_.emplace(kRegionLinks.max_message_bytes);
    outgoing_ = {};
  }
  // The message after the next `skipped` ones is changed, repeated or dropped.
  void spoil_after(size_t skipped) { spoils_in_ = skipped + 1; }
  // A new message, or a changed copy of an earlier one.
  void invent(fuzz::Input& input) {
    std::string message = seen_.empty() || input.one_in(4)
                              ? std::string(input.bytes(input.below(64)))
                              : input.pick(seen_);
    for (size_t edits = input.below(4); edits > 0; --edits) fuzz::edit(input, message);
    if (!message.empty()) outgoing_.add(std::move(message));
  }

  // Returns the units to deliver for these bytes.
  std::vector<std::vector<std::string>> pass(std::string_view bytes, fuzz::Input& input) {
    std::vector<std::vector<std::string>> units;
    while (!bytes.empty()) {
      const std::span<char> room = parser_->reserve(bytes.size());
      const size_t count = bytes.copy(room.data(), room.size());
      parser_->commit(count);
      bytes.remove_prefix(count);
      while (parser_->next() == resp::Parser::Result::kCommand) {
        const resp::Arguments unit = parser_->arguments();
        units.emplace_back(unit.begin(), unit.end());
        const size_t word = from_ == link_wire::End::kDialler ? 2 : 0;
        if (unit[word] == link_wire::kData) add_data(unit.back(), input, units);
      }
      CHECK(parser_->error().empty()) << parser_->error();
    }
    return units;
  }

 private:
  // Replaces the bytes of the last unit, and adds more like it if they do not fit.
  void add_data(std::string_view data, fuzz::Input& input,
                std::vector<std::vector<std::string>>& units) {
    std::string message;
    while (incoming_->next(data, message) == IncomingMessages::Result::kMessage) {
      seen_.push_back(message);
      if (spoils_in_ > 0 && --spoils_in_ == 0) {
        if (input.one_in(8)) outgoing_.add(message);
        for (size_t edits = input.below(4); edits > 0; --edits) fuzz::edit(input, message);
        if (message.empty() || input.one_in(8)) continue;
      }
      outgoing_.add(message);
    }
    for (;; units.push_back(std::vector(units.back()))) {
      std::string& bytes = units.back().back();
      bytes.clear();
      outgoing_.take(std::min(outgoing_.bytes(), link_wire::kMaxDataBytes), bytes);
      if (outgoing_.bytes() == 0) return;
    }
  }

  const link_wire::End from_;
  std::optional<resp::Parser> parser_;
  std::optional<IncomingMessages> incoming_;
  OutgoingMessages outgoing_;
  std::vector<std::string> seen_;
  size_t spoils_in_ = 0;  // 0: never
};

// us dials eu, which is the primary.
class FuzzedRegionPair {
 public:
  explicit FuzzedRegionPair(fuzz::Input& input) : input_(input) {
    CHECK(eu_.say(0, "REGION CREATE") == "+OK\r\n");
    CHECK(eu_.say(0, "REGION SHARE 2") == "+OK\r\n");
    for (const std::string_view command : kRegionClientCommands) {
      if (command == "FLUSHDB") break;
      for (const size_t database : {size_t{0}, size_t{2}}) eu_.say(database, command);
    }
  }

  void join() {
    wait_until([this] { return us_.say(2, "GET s").starts_with("$") && is_member(); });
    wait_until([this] {
      eu_.say(0, "REGION HOME 1 us");
      return us_.say(1, "SET s v") == "+OK\r\n";
    });
  }

  void step() {
    const size_t side = input_.below(2);
    switch (input_.below(8)) {
      case 0:
        return greet_as_stranger(side == 0 ? eu_ : us_);
      case 1:
        if (us_.slot != 0 && !us_.dialling) {
          us_.channels().received(us_.slot, input_.bytes(input_.below(64)));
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
        (side == 0 ? eu_ : us_).say(database, input_.pick(kRegionClientCommands));
      }
    }
  }

  void check_that_both_serve() {
    pass_time(20, 100);
    for (FuzzedRegion* region : {&eu_, &us_}) {
      CHECK(region->exit_code == -1) << region->log_lines.back();
      CHECK(region->say(0, "PING") == "+PONG\r\n");
      CHECK(region->say(0, "INFO regions").starts_with("$"));
    }
  }

 private:
  bool is_member() {
    return us_.say(0, "INFO regions").find("region_state:member") != std::string::npos;
  }

  template <class Condition>
  void wait_until(const Condition& condition) {
    for (int round = 0; !condition(); ++round) {
      CHECK(round < 500) << us_.say(0, "INFO regions");
      pass_time(1, 20);
    }
  }

  void greet_as_stranger(FuzzedRegion& region) {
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

  void pass_time(size_t turns, int64_t ms) {
    for (; turns > 0; --turns) {
      for (FuzzedRegion* region : {&eu_, &us_}) {
        region->monotonic_now_us += 1000 * ms;
        region->wall_now_us += 1000 * ms;
        region->node->next_turn();
        region->node->tick();
        region->run_jobs();
      }
      deliver();
    }
  }

  void deliver() {
    if (link_ != nullptr && (us_.slot == 0 || us_.dialling)) disconnect();
    if (std::exchange(us_.dialling, false)) {
      link_ = &eu_.node->connect();
      for (TamperedDirection& direction : directions_) direction.reconnect();
      us_.channels().connected(us_.slot);
    }
    if (link_ == nullptr) return;
    for (const auto& unit : directions_[0].pass(std::exchange(us_.sent, {}), input_)) {
      const std::vector<std::string_view> words(unit.begin(), unit.end());
      if (link_->open()) CHECK(eu_.node->execute(*link_, words) == Execution::kDone);
    }
    eu_.run_jobs();
    const std::string answer(link_->output.sendable());
    link_->output.sent(answer.size());
    for (const auto& unit : directions_[1].pass(answer, input_)) {
      std::string bytes;
      resp::ReplyWriter writer(bytes, resp::Protocol::kResp2);
      writer.array(unit.size());
      for (const std::string& field : unit) writer.bulk(field);
      if (us_.slot != 0) us_.channels().received(us_.slot, bytes);
    }
    if (link_->closing()) {
      disconnect();
      const Dialler::Slot slot = us_.slot;
      us_.hang_up(slot);
      if (slot != 0) us_.channels().closed(slot, "it closed the connection");
    }
    us_.run_jobs();
  }

  void disconnect() { eu_.node->disconnect(*std::exchange(link_, nullptr)); }

  fuzz::Input& input_;
  FuzzedRegion eu_{"eu", "", 1}, us_{"us", "eu:1", 2};
  std::array<TamperedDirection, 2> directions_ = {TamperedDirection(link_wire::End::kDialler),
                                                  TamperedDirection(link_wire::End::kAcceptor)};
  Session* link_ = nullptr;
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
