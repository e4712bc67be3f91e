// What a client makes of its answers.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "replication/membership.h"
#include "tests/simulation/simulated_client.h"
#include "tests/support/refusal.h"

namespace kvorum::simulation {

using resp::Reply;
using server::Consistency;

namespace {

bool is_error(const Reply& reply) { return reply.type == Reply::Type::kError; }

std::optional<std::string> text_of(const Reply& reply) {
  if (reply.type == Reply::Type::kNull) return std::nullopt;
  return reply.text;
}

}  // namespace

Outcome SimulatedClient::outcome_of(const Reply& reply) {
  if (!is_error(reply)) return Outcome::kOk;
  const std::string_view text = reply.text;
  if (text.starts_with("TIMEOUT")) {
    world_.faults.count(Fault::kUnknownOutcome);
    return Outcome::kUnknown;
  }
  if (!is_refusal(text)) {
    world_.fail("client ", endpoint_, " is told what nobody should be: ", text);
  }
  world_.faults.count(Fault::kRefused);
  return Outcome::kRefused;
}

void SimulatedClient::judge_other(const Reply& reply) {
  const bool of_the_command =
      is_error(reply) && (reply.text.starts_with("ERR ") || reply.text.starts_with("WRONGTYPE ") ||
                          reply.text.starts_with("INVALIDOBJ ") || is_answer(reply));
  if (!of_the_command) outcome_of(reply);
}

// The watched key has been read: writes it, unless another client has done so meanwhile.
void SimulatedClient::go_on_with_watched(const Reply& reply) {
  watched_.expected = text_of(reply);
  const size_t index = begin(watched_);
  const Operation& begun = records_.operations[index];
  watching_ = false;
  send({"MULTI"});
  send({"SET", key_name(begun, 0), begun.value});
  send({"EXEC"});
  for (int i = 0; i < 2; ++i) expect(Step::kSetup);
  expect(Step::kExec, index);
  flush();
}

void SimulatedClient::handle(const Pending& pending, const Reply& reply) {
  world_.print("  client ", endpoint_, " hears: ", reply.text.substr(0, 80), " ", reply.integer,
               reply.type == Reply::Type::kNull ? " nil" : "");
  switch (pending.step) {
    case Step::kSetup:
      outcome_of(reply);
      break;
    case Step::kQuorum:
    case Step::kConsistency:
    case Step::kGiveToken:
    case Step::kTakeToken:
      handle_setting(pending.step, reply);
      break;
    case Step::kWatch: {
      if (outcome_of(reply) != Outcome::kOk) {
        // The key may be watched all the same: from now on EXEC may answer nil.
        watching_ = false;
        may_watch_ = true;
        break;
      }
      Operation read;
      read.kind = OperationKind::kGet;
      read.partition = watched_.partition;
      const size_t index = begin(std::move(read));
      send_operation(records_.operations[index]);
      expect(Step::kCommand, index);
      flush();
      return;
    }
    case Step::kCommand:
      finish(pending.operation, reply, pending.facts);
      if (watching_ && is_error(reply)) {
        watching_ = false;
        may_watch_ = true;
      } else if (watching_) {
        return go_on_with_watched(reply);
      }
      break;
    case Step::kCollection:
      finish_collection(*pending.collection, reply, pending.facts);
      break;
    case Step::kExec:
      finish(pending.operation, reply, pending.facts);
      break;
    case Step::kSelect:
      if (outcome_of(reply) == Outcome::kOk) return go_on_elsewhere();
      break;
    case Step::kOther:
      judge_other(reply);
      break;
    case Step::kReturn:
      if (outcome_of(reply) != Outcome::kOk) return connection_lost();
      break;
  }
  next_soon();
}

void SimulatedClient::handle_setting(Step step, const Reply& reply) {
  const bool ok = outcome_of(reply) == Outcome::kOk;
  switch (step) {
    case Step::kQuorum:
      if (ok) quorum_ = asked_quorum_;
      asked_quorum_ = quorum_;
      break;
    case Step::kConsistency:
      if (ok) level_ = asked_level_;
      asked_level_ = level_;
      break;
    case Step::kGiveToken:
      if (!ok) break;
      token_ = reply.text;
      token_floor_ = floor_;
      break;
    case Step::kTakeToken:
      if (!ok) break;
      floor_ = std::max(floor_, token_floor_);
      world_.faults.count(Fault::kTokenTaken);
      break;
    default:
      CHECK(false) << "sets nothing";
  }
}

void SimulatedClient::finish_read(Operation& operation, const Reply& reply,
                                  const ReplyFacts& facts) {
  if (operation.outcome != Outcome::kOk) {
    operation.outcome = Outcome::kRefused;
    return;
  }
  take_reply(operation, reply);
  check_read(operation, facts);
  const bool linearizable =
      level_ == Consistency::kLinearizable || (level_ == Consistency::kSession && facts.leading);
  if (linearizable && !facts.leading) world_.faults.count(Fault::kIndexedRead);
  // This read may be old: it is checked against the committed log only.
  if (!linearizable) operation.outcome = Outcome::kRefused;
}

void SimulatedClient::finish(size_t index, const Reply& reply, const ReplyFacts& facts) {
  Operation& operation = records_.operations[index];
  operation.completed_us = world_.now_us();
  operation.outcome = outcome_of(reply);
  if (operation.reads_only()) {
    finish_read(operation, reply, facts);
    return;
  }
  if (operation.outcome != Outcome::kOk) return;
  take_reply(operation, reply);
  if (operation.outcome != Outcome::kOk) return;
  ++acknowledged_;
  if (is_asynchronous()) {
    // The write may be lost with its leader, though it was answered.
    records_.weak[index] = true;
    operation.outcome = Outcome::kUnknown;
    return;
  }
  for (const LogChecker::Copy& copy : logs_.copies_of(records_.tokens[index])) {
    if (copy.committed) floor_ = std::max(floor_, copy.position.lsn.value());
  }
}

void SimulatedClient::take_reply(Operation& operation, const Reply& reply) {
  switch (operation.kind) {
    case OperationKind::kGet:
      operation.read[0] = text_of(reply);
      break;
    case OperationKind::kGetBoth:
      for (size_t i = 0; i < 2 && i < reply.elements.size(); ++i) {
        operation.read[i] = text_of(reply.elements[i]);
      }
      break;
    case OperationKind::kSetIfAbsent:
    case OperationKind::kDelete:
      operation.flag = reply.integer == 1;
      break;
    case OperationKind::kAppend:
    case OperationKind::kIncrement:
      operation.number = reply.integer;
      break;
    case OperationKind::kCompareAndSet:
    case OperationKind::kSetBoth:
      if (reply.type != Reply::Type::kNull) break;
      if (operation.kind == OperationKind::kSetBoth && !may_watch_) {
        world_.fail("client ", endpoint_, " watched nothing, and EXEC answers nil");
      }
      world_.faults.count(Fault::kWatchTouched);
      operation.outcome = Outcome::kRefused;
      break;
    case OperationKind::kSet:
    case OperationKind::kSetVolatile:
      break;
  }
}

void SimulatedClient::finish_collection(AskedCollection& asked, const Reply& reply,
                                        const ReplyFacts& facts) {
  asked.outcome = is_error(reply) && is_answer(reply) ? Outcome::kOk : outcome_of(reply);
  if (asked.outcome != Outcome::kOk || world_.parameters.nodes == 1) return;
  const bool reads = asked.command.reads_only();
  if (!reads && is_asynchronous()) {
    asked.outcome = Outcome::kUnknown;  // it may be lost with its leader
    return;
  }
  asked.answer = text_of_answer(asked.command, reply);
  asked.answered_at = logs_.committed();
  asked.cannot_log = reads && facts.cannot_log;
  if (reads && !facts.knows_time) {
    asked.earliest_ms = 0;
  } else if (world_.parameters.judges_expiry()) {
    asked.latest_ms = world_.unix_ms() + kExpiryToleranceUs / 1000;
  }
  const bool waits = asked.command.timeout_us != 0;
  // The node may have lost its leadership while the command waited.
  const bool linearizable = !reads || level_ == Consistency::kLinearizable ||
                            (level_ == Consistency::kSession && facts.leading && !waits);
  uint64_t lowest = linearizable ? asked.asked_at : 0;
  if (waits && reply.type == Reply::Type::kNull) {
    if (!asked.waited_at.has_value()) {
      return world_.fail("node ", node_, " has not let client ", endpoint_,
                         " wait: ", describe(asked));
    }
    if (linearizable) lowest = *asked.waited_at;
  } else if (asked.waited_at.has_value() && !is_error(reply) && !facts.leading) {
    world_.faults.count(Fault::kWaiterServed);
  }
  if (level_ != Consistency::kPrefix) lowest = std::max(lowest, floor_);
  const auto found = records_.collections.find(logs_.model(), asked, lowest);
  if (!found.has_value()) {
    world_.fail("no committed record from lsn ", lowest, " on explains what node ", node_,
                " has answered client ", endpoint_, " to ", describe(asked));
    return;
  }
  floor_ = std::max(floor_, *found);
  if (facts.leading) return;
  const std::string& name = asked.command.words.front();
  if (name == "KEYS" || name == "SCAN") world_.faults.count(Fault::kListingAtFollower);
  if (name == "EVAL_RO") world_.faults.count(Fault::kScriptReadAtFollower);
}

void SimulatedClient::check_read(const Operation& operation, const ReplyFacts& facts) {
  if (world_.parameters.nodes == 1) return;
  const std::string key =
      key_name(operation, operation.kind == OperationKind::kGetBoth ? 0 : operation.key);
  const CommittedModel& model = logs_.model();
  const uint64_t lowest = level_ == Consistency::kPrefix && !watching_ ? 0 : floor_;
  // A node that has just started and hears no other goes by its own clock.
  const auto by_time = [&](std::string_view value) {
    return facts.knows_time ? records_.presence(value, operation) : CommittedModel::Presence{};
  };
  const auto found = operation.kind == OperationKind::kGet
                         ? model.find_read(key, operation.read[0], lowest, by_time)
                         : model.find_reads(key, operation.read[0], key_name(operation, 1),
                                            operation.read[1], lowest, by_time);
  if (!found.has_value()) {
    world_.fail("node ", node_, " shows client ", endpoint_, " ", key, " = ",
                operation.read[0].value_or("nil").substr(0, 60),
                ", which no committed record from lsn ", lowest,
                " on says (committed: ", model.last(),
                facts.leading ? ", it believed to lead)" : ")");
    return;
  }
  // Reads on the level prefix may go back; what they show counts only for the next token.
  floor_ = std::max(floor_, *found);
}

size_t SimulatedClient::voters_needed() const {
  return replication::WriteQuorum::parse(quorum_)->needed(records_.fewest_voters());
}

// Whether the write quorum is below a majority of some membership that there has been.
bool SimulatedClient::is_asynchronous() const {
  const size_t voters = records_.most_voters();
  return replication::WriteQuorum::parse(quorum_)->needed(voters) < voters / 2 + 1;
}

void SimulatedClient::reply_leaves(SimulatedNetwork::ConnectionId connection, const Reply& reply,
                                   const ReplyFacts& facts) {
  if (connection != connection_) return;
  if (left_ >= pending_.size()) {
    world_.fail("node ", node_, " answers client ", endpoint_, " more than it has asked");
    return;
  }
  Pending& pending = pending_[left_++];
  pending.facts = facts;
  if (!facts.leading && world_.parameters.nodes > 1 && pending.operation != SIZE_MAX &&
      !records_.operations[pending.operation].reads_only() && !is_error(reply)) {
    world_.faults.count(Fault::kForwarded);
  }
  check_acknowledged(pending, reply);
}

void SimulatedClient::check_acknowledged(const Pending& pending, const Reply& reply) {
  if (pending.operation == SIZE_MAX || is_error(reply) || reply.type == Reply::Type::kNull) return;
  const uint64_t token = records_.tokens[pending.operation];
  const Operation& operation = records_.operations[pending.operation];
  if (token == 0 || world_.parameters.nodes == 1) return;
  if (operation.kind == OperationKind::kSetIfAbsent && reply.integer == 0) return;
  const size_t needed = voters_needed();
  const bool committed = !is_asynchronous();
  const auto copies = logs_.copies_of(token);
  const bool backed = std::any_of(copies.begin(), copies.end(), [&](const LogChecker::Copy& copy) {
    return static_cast<size_t>(copy.synced_on) >= needed && (copy.committed || !committed);
  });
  if (backed) return;
  world_.fail("node ", node_, " acknowledges ", token_text(token), " to client ", endpoint_,
              ", quorum ", quorum_, ": ",
              copies.empty() ? std::string("no record has it")
                             : base::concat("lsn ", copies.back().position.lsn.value(), " term ",
                                            copies.back().position.term.value(), " is on ",
                                            copies.back().synced_on, " disks",
                                            copies.back().committed ? "" : ", not committed"));
}

}  // namespace kvorum::simulation
