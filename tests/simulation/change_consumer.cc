#include "tests/simulation/change_consumer.h"

#include <array>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "resp/request.h"
#include "storage/log/wal.h"
#include "tests/simulation/data_loss.h"
#include "tests/support/refusal.h"

namespace kvorum::simulation {

namespace {

constexpr Endpoint kFirstChangeConsumer = kFirstClient + 800;
constexpr int64_t kConsumerPatienceUs = 2'000'000;

}  // namespace

ChangeConsumer::ChangeConsumer(World& world, std::vector<std::unique_ptr<SimulatedNode>>& nodes,
                               const LogChecker& logs, int number)
    : world_(world),
      nodes_(nodes),
      logs_(logs),
      number_(number),
      random_(Random(world.parameters.seed ^ 0x636f6e73756d65u).next() +
              static_cast<uint64_t>(number)),
      checker_(logs),
      position_(random_.one_in(2) ? "OLDEST" : "SNAPSHOT") {}

const server::RecordLog* ChangeConsumer::log_of_node() const {
  SimulatedNode& machine = *nodes_[node_ - 1];
  return machine.generation() == generation_ && machine.loaded() ? &machine.node()->log() : nullptr;
}

void ChangeConsumer::report(const std::string& error) {
  if (error.empty()) return;
  world_.fail("consumer ", number_, " at node ", node_, ", after ", position_, ": ", error);
}

bool ChangeConsumer::is_bound(Endpoint node) const {
  constexpr int64_t kMinuteOfFastClockUs = 50'000'000;
  const auto found = promises_.find(node);
  if (found == promises_.end()) return false;
  const Promise& promise = found->second;
  SimulatedNode& machine = *nodes_[node - 1];
  // A node also gives up its log if room is short, or when it takes the leader's snapshot.
  return machine.generation() == promise.generation && machine.loaded() &&
         world_.now_us() - promise.given_us < kMinuteOfFastClockUs &&
         world_.faults.of(Fault::kDiskFull) == 0 && world_.parameters.disk_bytes == UINT64_MAX &&
         world_.faults.of(Fault::kLogReplaced) == promise.replaced_logs;
}

// The consumer seldom returns to a node, so this looks at the logs instead of waiting for an error.
void ChangeConsumer::check_promises() {
  for (const auto& [node, promise] : promises_) {
    const std::optional<StreamPosition> at = StreamPosition::parse(promise.position);
    if (!at.has_value() || !is_bound(node)) continue;
    if (nodes_[node - 1]->node()->log().wal().oldest_lsn().value() <= at->lsn + 1) continue;
    report(base::concat("node ", node, " has removed the log after ", promise.position,
                        " within a minute"));
  }
}

void ChangeConsumer::pause_and_ask() {
  check_promises();
  // During a long pause the log may be shortened, or has to be read from the disk.
  const bool sleeps = !hurries_ && random_.one_in(60);
  const int64_t pause_us = sleeps ? random_.between(200'000, 3'000'000) : random_.around(20'000);
  world_.queue.after(1000 + pause_us, [this, round = ++round_] {
    if (round != round_) return;
    if (random_.one_in(in_snapshot() ? 100 : 10)) disconnect();
    connection_ == 0 ? connect() : ask();
    world_.queue.after(kConsumerPatienceUs, [this, round] {
      if (round != round_) return;
      disconnect();
      pause_and_ask();
    });
  });
}

void ChangeConsumer::connect() {
  // Only the node that has begun a snapshot can go on with it.
  if (!in_snapshot() || random_.one_in(4)) {
    do {
      node_ = 1 + static_cast<Endpoint>(random_.below(nodes_.size()));
    } while (world_.parameters.witnesses.contains(node_));
  }
  generation_ = nodes_[node_ - 1]->generation();
  ConnectionEnd end;
  end.connected = [this] { ask(); };
  end.closed = [this](std::string_view) {
    disconnect();
    pause_and_ask();
  };
  end.received = [this](const std::string& bytes) {
    reader_.feed(bytes);
    resp::Reply reply;
    const resp::ReplyReader::Result result = reader_.next(reply);
    if (result == resp::ReplyReader::Result::kError) report(std::string(reader_.error()));
    if (result == resp::ReplyReader::Result::kReply) answered(reply);
  };
  connection_ = world_.network.dial(kFirstChangeConsumer + static_cast<Endpoint>(number_), node_,
                                    std::move(end));
}

void ChangeConsumer::disconnect() {
  if (connection_ != 0) world_.network.close(std::exchange(connection_, 0), Side::kDialler);
  reader_ = {};
}

void ChangeConsumer::ask() {
  constexpr std::array<std::string_view, 5> kCounts = {"1", "2", "7", "50", "100000"};
  constexpr std::array<std::string_view, 5> kBlocks = {"1", "20", "300", "1000", "0"};
  std::vector<std::string_view> words = {"CHANGES", position_};
  if (!hurries_ && !random_.one_in(4)) words.insert(words.end(), {"COUNT", random_.pick(kCounts)});
  if (!hurries_ && random_.one_in(2)) words.insert(words.end(), {"BLOCK", random_.pick(kBlocks)});
  replaced_logs_ = world_.faults.of(Fault::kLogReplaced);
  if (position_ == "SNAPSHOT") replaced_before_snapshot_ = replaced_logs_;
  std::string request;
  resp::append_request(request, words);
  world_.network.send(connection_, Side::kDialler, std::move(request));
  // The reply is lost, though the node may have gone on.
  if (!hurries_ && random_.one_in(30)) {
    disconnect();
    pause_and_ask();
  }
}

void ChangeConsumer::answered(const resp::Reply& reply) {
  if (reply.type == resp::Reply::Type::kError) {
    world_.print("  consumer ", number_, " at node ", node_, ", ", position_, ": ", reply.text);
    take_error(reply.text);
    disconnect();
  } else if (ChangeChecker::is_well_formed(reply)) {
    take_changes(reply);
  } else {
    report("the reply is malformed");
  }
  pause_and_ask();
}

void ChangeConsumer::take_changes(const resp::Reply& reply) {
  const std::string& next = reply.elements[0].text;
  const size_t changes = reply.elements[1].elements.size();
  world_.print("  consumer ", number_, " at node ", node_, ", ", position_, ": ", changes,
               " changes, then ", next);
  const server::RecordLog* const log = log_of_node();
  const std::optional<StreamPosition> end = StreamPosition::parse(next);
  // The checkers do not see the turn in which a node loses its power. Its reply counts as lost.
  const bool is_ahead = end.has_value() && end->lsn > logs_.committed();
  if (log == nullptr && (is_ahead || position_ == "OLDEST")) return;
  if (position_ == "OLDEST") {
    report(checker_.take_oldest(reply, log->wal().oldest_lsn().value()));
  } else if (in_log()) {
    report(checker_.take_log(reply));
    if (changes > 0) world_.faults.count(Fault::kChangesRead);
  } else {
    report(checker_.take_snapshot(reply));
    if (end.has_value()) {
      world_.faults.count(Fault::kChangesSnapshot);
      replaced_logs_ = replaced_before_snapshot_;  // its last position is as old as its first key
    }
  }
  position_ = next;
  promises_[node_] = {next, generation_, world_.now_us(), replaced_logs_};
}

void ChangeConsumer::take_error(const std::string& text) {
  if (!text.starts_with("NOPOSITION ")) {
    const bool too_old = world_.parameters.begins_old() && text.starts_with("ERR 'changes'");
    // A copy cuts short the segment that was newest when it was made. A start reads no segment
    // that a snapshot covers, so a consumer may be the first to notice.
    constexpr auto kCopyOver =
        static_cast<Fault>(static_cast<size_t>(Fault::kFirstLoss) +
                           static_cast<size_t>(DataLoss::Kind::kCopyOverDirectory));
    const bool damaged = world_.faults.of(Fault::kBitFlip) + world_.faults.of(kCopyOver) > 0 &&
                         text.starts_with("ERR this node cannot read its log");
    if (!is_refusal(text) && !too_old && !damaged) report(text);
    return;
  }
  const bool promised = is_bound(node_) && promises_.at(node_).position == position_;
  if (in_snapshot() && promised && text.find("was idle") != std::string::npos) report(text);
  if (text.find("does not have the new value") != std::string::npos) {
    // Records from before version 12 do not name due fields.
    if (!world_.parameters.begins_old()) report(text);
  } else if (in_log()) {
    // Its position is committed, so it is of this history, and valid wherever the log still has it.
    const server::RecordLog* const log = log_of_node();
    const bool kept = log != nullptr && log->wal().oldest_lsn().value() <= checker_.lsn() + 1;
    if (kept || text.find("does not go back") == std::string::npos) report(text);
    world_.faults.count(Fault::kChangesGone);
    if (random_.one_in(2)) return;  // another node may have it
  }
  position_ = "SNAPSHOT";
}

}  // namespace kvorum::simulation
