#include "tests/simulation/simulated_client.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "resp/request.h"
#include "tests/simulation/other_databases.h"

namespace kvorum::simulation {

using resp::Reply;
using server::Consistency;

namespace {

constexpr int64_t kConnectTimeoutUs = 1'500'000;
constexpr size_t kLongestClientPipeline = 5;

}  // namespace

SimulatedClient::SimulatedClient(World& world, ClientRecords& records, const LogChecker& logs,
                                 int number, Endpoint pinned)
    : world_(world),
      records_(records),
      logs_(logs),
      endpoint_(kFirstClient + static_cast<Endpoint>(number)),
      pinned_(pinned),
      random_(world.parameters.seed * 1000 + static_cast<uint64_t>(number)) {}

void SimulatedClient::start() { connect(); }

// --- The connection.

void SimulatedClient::connect() {
  ++epoch_;
  left_ = 0;
  reader_ = {};
  out_.clear();
  quorum_ = asked_quorum_ = world_.parameters.write_quorum;
  level_ = asked_level_ = *server::parse_consistency(world_.parameters.read_consistency);
  floor_ = 0;
  watching_ = may_watch_ = false;
  node_ = pinned_ != 0
              ? pinned_
              : static_cast<Endpoint>(
                    1 + random_.below(static_cast<uint64_t>(world_.parameters.machines())));
  ConnectionEnd end;
  end.connected = [this] { connected(); };
  end.received = [this](std::string bytes) { arrived(bytes); };
  end.closed = [this](std::string_view) { connection_lost(); };
  connection_ = world_.network.dial(endpoint_, node_, std::move(end));
  world_.queue.after(kConnectTimeoutUs, [this, epoch = epoch_, answered = answered_] {
    if (epoch == epoch_ && answered == answered_ && pending_.empty()) connection_lost();
  });
}

void SimulatedClient::connected() {
  ++answered_;
  if (asks_for_majority_ || (world_.parameters.own_quorums && pinned_ == 0 && random_.one_in(2))) {
    constexpr const char* kQuorums[] = {"1", "majority", "all"};
    asked_quorum_ = asks_for_majority_ ? "majority" : random_.pick(kQuorums);
    send({"CLIENT", "QUORUM", asked_quorum_});
    expect(Step::kQuorum);
  }
  if (world_.parameters.own_levels && pinned_ == 0) ask_for_level();
  if (pending_.empty()) return next();
  flush();
}

void SimulatedClient::ask_for_level() {
  if (random_.one_in(2)) {
    constexpr const char* kLevels[] = {"linearizable", "session", "prefix"};
    const char* level = random_.pick(kLevels);
    asked_level_ = *server::parse_consistency(level);
    send({"CLIENT", "CONSISTENCY", level});
    expect(Step::kConsistency);
  }
  if (!token_.empty() && !random_.one_in(4)) {
    send({"CLIENT", "TOKEN", token_});
    expect(Step::kTakeToken);
  }
}

void SimulatedClient::connection_lost() {
  world_.network.close(connection_, Side::kDialler);
  connection_ = 0;
  for (const Pending& pending : std::exchange(pending_, {})) {
    if (pending.operation == SIZE_MAX) continue;
    Operation& operation = records_.operations[pending.operation];
    operation.outcome = operation.reads_only() ? Outcome::kRefused : Outcome::kUnknown;
    if (operation.outcome == Outcome::kUnknown) world_.faults.count(Fault::kUnknownOutcome);
  }
  ++epoch_;
  if (stopping_) return;
  world_.queue.after(random_.between(1000, 200'000), [this, epoch = epoch_] {
    if (epoch == epoch_ && !stopping_) connect();
  });
}

void SimulatedClient::send(std::span<const std::string_view> words) {
  resp::append_request(out_, words);
  if (!world_.trace.printing()) return;
  std::string line = base::concat("  client ", endpoint_, " asks node ", node_, ":");
  for (const std::string_view word : words) line += base::concat(" ", word.substr(0, 60));
  world_.print(line);
}

void SimulatedClient::expect(Step step, size_t operation) {
  pending_.push_back({step, operation, nullptr, {}});
}

void SimulatedClient::flush() {
  world_.network.send(connection_, Side::kDialler, std::exchange(out_, {}));
  world_.queue.after(world_.parameters.client_timeout_us,
                     [this, epoch = epoch_, answered = answered_] {
                       const bool waits = epoch == epoch_ && !pending_.empty();
                       if (waits && answered == answered_) connection_lost();
                     });
}

void SimulatedClient::arrived(std::string_view bytes) {
  reader_.feed(bytes);
  Reply reply;
  const uint64_t epoch = epoch_;
  while (epoch == epoch_) {
    const auto result = reader_.next(reply);
    if (result == resp::ReplyReader::Result::kNeedMore) return;
    if (result == resp::ReplyReader::Result::kError || pending_.empty()) {
      world_.fail("client ", endpoint_, " got what it cannot read: ", reader_.error());
      return;
    }
    ++answered_;
    const Pending pending = pending_.front();
    pending_.pop_front();
    if (left_ > 0) --left_;
    handle(pending, reply);
  }
}

// --- What the client asks for.

std::string SimulatedClient::key_name(const Operation& operation, int key) const {
  constexpr std::string_view kLetters = "rcx";
  const int group = operation.partition / 3;
  return base::concat(kLetters.substr(static_cast<size_t>(operation.partition % 3), 1), group,
                      key == 0 ? "a" : "b");
}

Operation SimulatedClient::draw_operation() {
  Operation operation;
  const int group =
      static_cast<int>(random_.below(static_cast<uint64_t>(world_.parameters.key_groups)));
  const int kind = static_cast<int>(random_.below(3));
  operation.partition = 3 * group + kind;
  if (kind == 0) {
    constexpr OperationKind kKinds[] = {
        OperationKind::kSet,    OperationKind::kSet,     OperationKind::kGet,
        OperationKind::kGet,    OperationKind::kGet,     OperationKind::kAppend,
        OperationKind::kDelete, OperationKind::kGetBoth, OperationKind::kSetIfAbsent};
    operation.kind = random_.pick(kKinds);
    operation.key =
        operation.kind == OperationKind::kGetBoth ? 0 : static_cast<int>(random_.below(2));
  } else if (kind == 1) {
    constexpr OperationKind kKinds[] = {OperationKind::kIncrement, OperationKind::kIncrement,
                                        OperationKind::kGet};
    operation.kind = random_.one_in(60) ? OperationKind::kDelete : random_.pick(kKinds);
  } else {
    constexpr OperationKind kKinds[] = {OperationKind::kSetVolatile, OperationKind::kSetIfAbsent,
                                        OperationKind::kGet, OperationKind::kGet,
                                        OperationKind::kSet};
    operation.kind = random_.pick(kKinds);
    constexpr int64_t kLongMs = 3'600'000;
    operation.ttl_ms =
        random_.one_in(2) ? kLongMs * random_.between(1, 30) : random_.between(1, 1500);
  }
  return operation;
}

size_t SimulatedClient::begin(Operation operation) {
  const bool marked = !operation.reads_only() && operation.kind != OperationKind::kIncrement &&
                      operation.kind != OperationKind::kDelete;
  uint64_t token = 0;
  if (marked) {
    token = records_.next_token++;
    // The checkers and the simulated disks keep about ten copies of each value, so a long run with
    // long values would take gigabytes.
    constexpr uint64_t kMostValueBytes = 100 << 20;
    constexpr size_t kShortValueBytes = 100;
    size_t longest = world_.parameters.value_bytes;
    if (records_.value_bytes > kMostValueBytes) longest = std::min(longest, kShortValueBytes);
    operation.value.assign(random_.below(longest + 1), 'x');
    records_.value_bytes += operation.value.size();
    operation.value += token_text(token);
    records_.writers.push_back(records_.operations.size());
  }
  operation.invoked_us = world_.now_us();
  if (world_.parameters.judges_expiry()) operation.tolerance_us = kExpiryToleranceUs;
  records_.operations.push_back(std::move(operation));
  records_.tokens.push_back(token);
  records_.weak.push_back(false);
  return records_.operations.size() - 1;
}

void SimulatedClient::send_operation(const Operation& operation) {
  const std::string key = key_name(operation, operation.key);
  switch (operation.kind) {
    case OperationKind::kSet:
      return send({"SET", key, operation.value});
    case OperationKind::kSetVolatile:
      if (random_.one_in(3)) {
        const int64_t now_ms = world_.unix_ms();
        return send(
            {"SET", key, operation.value, "PXAT", std::to_string(now_ms + operation.ttl_ms)});
      }
      return send({"SET", key, operation.value, "PX", std::to_string(operation.ttl_ms)});
    case OperationKind::kSetIfAbsent:
      return send({"SETNX", key, operation.value});
    case OperationKind::kAppend:
      return send({"APPEND", key, operation.value});
    case OperationKind::kIncrement:
      return send({"INCR", key});
    case OperationKind::kDelete:
      return send({"DEL", key});
    case OperationKind::kGet:
      return send({"GET", key});
    case OperationKind::kGetBoth:
      return send({"MGET", key_name(operation, 0), key_name(operation, 1)});
    case OperationKind::kSetBoth:
    case OperationKind::kCompareAndSet:
      break;
  }
  CHECK(false) << "takes more than one command";
}

void SimulatedClient::ask_collection() {
  // A leaf of a collection's tree has less: such an element gets one of its own.
  constexpr size_t kLongElement = 1200;
  const size_t long_bytes = std::min(world_.parameters.value_bytes, kLongElement);
  CollectionHistory& history = records_.collections;
  const KindModel& kind = *random_.pick(world_.parameters.collections);
  const TwoKeys keys = keys_of(kind, /*swapped=*/random_.one_in(4));
  const DrawFacts facts{history.size(), long_bytes, world_.unix_ms(),
                        logs_.model().value_at(keys[0], logs_.committed())};
  AskedCollection& asked =
      history.ask(draw_collection_command(random_, kind, keys, facts), logs_.committed());
  if (world_.parameters.judges_expiry())
    asked.earliest_ms = facts.now_ms - kExpiryToleranceUs / 1000;
  send_words(asked.command.words);
  expect(Step::kCollection);
  pending_.back().collection = &asked;
  const int64_t timeout_us = asked.command.timeout_us;
  if (timeout_us == 0) return;
  world_.queue.after(timeout_us / 2, [this, &asked] { asked.waited_at = logs_.committed(); });
}

void SimulatedClient::next_soon() {
  if (!pending_.empty() || watching_) return;
  world_.queue.after(random_.around(world_.parameters.think_us), [this, epoch = epoch_] {
    if (epoch == epoch_ && pending_.empty() && !watching_) next();
  });
}

void SimulatedClient::next() {
  if (stopping_) return;
  if (random_.one_in(150) && pinned_ == 0) {
    // Goes to another node, sometimes without waiting for what it has asked.
    if (random_.one_in(2)) issue_plain();
    connection_lost();
    return;
  }
  if (world_.parameters.own_levels && random_.one_in(12)) {
    if (random_.one_in(2)) {
      const size_t index = begin(draw_operation());
      send_operation(records_.operations[index]);
      expect(Step::kCommand, index);
    }
    send({"CLIENT", "TOKEN"});
    expect(Step::kGiveToken);
    flush();
    return;
  }
  if (world_.parameters.other_databases && random_.one_in(6)) return issue_other();
  switch (random_.below(10)) {
    case 0:
      return issue_set_both();
    case 1:
      return issue_watch();
    default:
      return issue_plain();
  }
}

void SimulatedClient::issue_plain() {
  const size_t count = random_.one_in(3) ? 1 + random_.below(kLongestClientPipeline) : 1;
  for (size_t i = 0; i < count; ++i) {
    if (!world_.parameters.collections.empty() && random_.one_in(3)) {
      ask_collection();
      continue;
    }
    const size_t index = begin(draw_operation());
    send_operation(records_.operations[index]);
    expect(Step::kCommand, index);
  }
  flush();
}

void SimulatedClient::issue_set_both() {
  Operation operation;
  operation.kind = OperationKind::kSetBoth;
  operation.partition =
      3 * static_cast<int>(random_.below(static_cast<uint64_t>(world_.parameters.key_groups)));
  const size_t index = begin(std::move(operation));
  const Operation& begun = records_.operations[index];
  send({"MULTI"});
  send({"SET", key_name(begun, 0), begun.value});
  send({"SET", key_name(begun, 1), begun.value});
  send({"EXEC"});
  for (int i = 0; i < 3; ++i) expect(Step::kSetup);
  expect(Step::kExec, index);
  flush();
}

void SimulatedClient::issue_watch() {
  watched_ = {};
  watched_.kind = OperationKind::kCompareAndSet;
  watched_.partition =
      3 * static_cast<int>(random_.below(static_cast<uint64_t>(world_.parameters.key_groups)));
  watching_ = true;
  send({"WATCH", key_name(watched_, 0)});
  expect(Step::kWatch);
  flush();
}

// SELECTs another database first: the next commands are sent only when that was answered.
void SimulatedClient::issue_other() {
  database_ = draw_other_database(random_, world_.parameters);
  send({"SELECT", std::to_string(database_)});
  expect(Step::kSelect);
  flush();
}

void SimulatedClient::go_on_elsewhere() {
  for (const CommandWords& words :
       draw_other_commands(random_, database_, world_.parameters, world_.unix_ms())) {
    send_words(words);
    expect(Step::kOther);
  }
  send({"SELECT", "0"});
  expect(Step::kReturn);
  flush();
}

}  // namespace kvorum::simulation
