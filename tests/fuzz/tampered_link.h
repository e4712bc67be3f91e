// Two standalone nodes, and a link between them that changes, repeats, drops and invents messages.
#pragma once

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

// It has one connection at most.
struct FuzzedNode final : TestHost {
  using Settings = std::vector<std::pair<std::string_view, std::string_view>>;

  FuzzedNode(Settings settings, uint64_t seed) {
    random_state = seed;
    settings.emplace_back("segment-size", "64kb");
    for (const auto& [option, value] : settings) {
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
    } while (run_one(Lane::kWal) || run_one(Lane::kBackground) || run_one(Lane::kReader));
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

// Only the dialler's connections succeed.
class TamperedLink {
 protected:
  TamperedLink(fuzz::Input& input, const FuzzedNode::Settings& acceptor,
               const FuzzedNode::Settings& dialler)
      : input_(input), acceptor_(acceptor, 1), dialler_(dialler, 2) {}

  template <class Condition>
  void wait_until(const Condition& condition) {
    for (int round = 0; !condition(); ++round) {
      CHECK(round < 500) << dialler_.say(0, "INFO regions shards");
      pass_time(1, 20);
    }
  }

  void pass_time(size_t turns, int64_t ms) {
    for (; turns > 0; --turns) {
      for (FuzzedNode* each : {&acceptor_, &dialler_}) {
        each->monotonic_now_us += 1000 * ms;
        each->wall_now_us += 1000 * ms;
        each->node->next_turn();
        each->node->tick();
        each->run_jobs();
      }
      deliver();
    }
  }

  void deliver() {
    if (link_ != nullptr && (dialler_.slot == 0 || dialler_.dialling)) disconnect();
    if (std::exchange(dialler_.dialling, false)) {
      link_ = &acceptor_.node->connect();
      for (TamperedDirection& direction : directions_) direction.reconnect();
      dialler_.channels().connected(dialler_.slot);
    }
    if (link_ == nullptr) return;
    for (const auto& unit : directions_[0].pass(std::exchange(dialler_.sent, {}), input_)) {
      const std::vector<std::string_view> words(unit.begin(), unit.end());
      if (link_->open()) CHECK(acceptor_.node->execute(*link_, words) == Execution::kDone);
    }
    acceptor_.run_jobs();
    const std::string answer(link_->output.sendable());
    link_->output.sent(answer.size());
    for (const auto& unit : directions_[1].pass(answer, input_)) {
      std::string bytes;
      resp::ReplyWriter writer(bytes, resp::Protocol::kResp2);
      writer.array(unit.size());
      for (const std::string& field : unit) writer.bulk(field);
      if (dialler_.slot != 0) dialler_.channels().received(dialler_.slot, bytes);
    }
    if (link_->closing()) {
      disconnect();
      const Dialler::Slot slot = dialler_.slot;
      dialler_.hang_up(slot);
      if (slot != 0) dialler_.channels().closed(slot, "it closed the connection");
    }
    dialler_.run_jobs();
  }

  void disconnect() { acceptor_.node->disconnect(*std::exchange(link_, nullptr)); }

  fuzz::Input& input_;
  FuzzedNode acceptor_, dialler_;
  std::array<TamperedDirection, 2> directions_ = {TamperedDirection(link_wire::End::kDialler),
                                                  TamperedDirection(link_wire::End::kAcceptor)};
  Session* link_ = nullptr;
};

}  // namespace kvorum::server
