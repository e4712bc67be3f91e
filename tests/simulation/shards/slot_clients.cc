#include "tests/simulation/shards/slot_clients.h"

#include <algorithm>
#include <utility>

#include "tests/simulation/shards/shard_sites.h"
#include "tests/support/linearizability.h"

namespace kvorum::simulation {

namespace {

// The reply to the last one counts.
std::vector<Words> commands_for(const Operation& operation) {
  const auto key = [&](int which) { return base::concat("{", operation.partition, "}", which); };
  switch (operation.kind) {
    case OperationKind::kSet:
      return {{"SET", key(operation.key), operation.value}};
    case OperationKind::kAppend:
      return {{"EVAL", "return redis.call('APPEND', KEYS[1], ARGV[1])", "1", key(operation.key),
               operation.value}};
    case OperationKind::kDelete:
      return {{"DEL", key(operation.key)}};
    case OperationKind::kSetBoth:
      return {
          {"MULTI"}, {"SET", key(0), operation.value}, {"SET", key(1), operation.value}, {"EXEC"}};
    case OperationKind::kGetBoth:
      return {{"MGET", key(0), key(1)}};
    default:
      return {{"GET", key(operation.key)}};
  }
}

std::optional<std::string> value_read(const resp::Reply& reply) {
  return reply.type == resp::Reply::Type::kNull ? std::nullopt : std::optional(reply.text);
}

}  // namespace

SlotClients::SlotClients(Federation& federation)
    : federation_(federation), world_(federation.world()), random_(world_.random.next()) {}

void SlotClients::add_user() {
  for (Site& site : federation_.sites())
    federation_.insist(site, words_of("ACL SETUSER app on >password ~* +@all"));
  logs_in_ = true;
}

void SlotClients::start() {
  for (; active_ < 2 * static_cast<size_t>(world_.parameters.clients); ++active_) {
    think(lines_.emplace_back(world_, world_.parameters.client_timeout_us));
  }
}

void SlotClients::finish() {
  finishing_ = true;
  for (size_t pair = 0; pair < pairs_.size(); ++pair) unread_.push_back(static_cast<int>(pair));
}

void SlotClients::think(RequestLine& line) {
  world_.queue.after(random_.between(1, world_.parameters.think_us),
                     [this, &line] { begin(line); });
}

void SlotClients::begin(RequestLine& line) {
  using enum OperationKind;
  if (finishing_ && unread_.empty()) {
    --active_;
    return;
  }
  Operation operation;
  operation.kind = finishing_
                       ? kGetBoth
                       : random_.pick(std::array{kSet, kAppend, kDelete, kSetBoth, kGet, kGetBoth});
  operation.partition =
      finishing_ ? random_.pick(unread_) : static_cast<int>(random_.below(pairs_.size()));
  operation.key = operation.kind == kGetBoth ? 0 : static_cast<int>(random_.below(2));
  operation.value = base::concat("v", ++values_, ";");
  operation.invoked_us = world_.now_us();
  send(line, operation, any_node_of(federation_, random_).id());
}

void SlotClients::send(RequestLine& line, const Operation& operation, Endpoint node) {
  line.open(node);
  if (!logs_in_) return send_commands(line, operation, node);
  line.ask({"AUTH", "app", "password"}, [=, this, &line](const resp::Reply* reply) {
    fate_of(reply) == Fate::kDone ? send_commands(line, operation, node)
                                  : send_again(line, operation);
  });
}

void SlotClients::send_again(RequestLine& line, const Operation& operation) {
  world_.queue.after(random_.between(1000, 300'000), [=, this, &line] {
    send(line, operation, any_node_of(federation_, random_).id());
  });
}

void SlotClients::send_commands(RequestLine& line, const Operation& operation, Endpoint node) {
  std::vector<Words> commands = commands_for(operation);
  // A clock that jumps lets ids expire.
  const bool has_id =
      operation.kind == OperationKind::kAppend && federation_.plan().clocks_are_right();
  if (has_id) commands[0].insert(commands[0].begin(), {"ONCE", operation.value});
  for (size_t i = 0; i + 1 < commands.size(); ++i) line.ask(commands[i]);
  line.ask(commands.back(), [=, this, &line](const resp::Reply* reply) {
    const std::string text = reply_text(reply);
    if (!text.starts_with("-MOVED ")) {
      const Fate fate = fate_of(reply);
      // It ignores some replies, as if they were lost.
      if (has_id && fate != Fate::kFailed && (fate != Fate::kDone || random_.one_in(2)))
        return send_again(line, operation);
      conclude(operation, node, reply);
      return think(line);
    }
    federation_.count("redirection");
    const auto owner = base::parse_integer<Endpoint>(base::split(text, " -:").at(3));
    world_.queue.after(random_.between(1000, 20'000),
                       [=, this, &line] { send(line, operation, owner.value_or(0)); });
  });
}

void SlotClients::conclude(Operation operation, Endpoint node, const resp::Reply* reply) {
  const Fate fate = fate_of(reply);
  if (fate == Fate::kFailed) return world_.fail("node ", node, " answers ", reply_text(reply));
  if (fate == Fate::kRefused) return;
  if (fate == Fate::kDone && reply != nullptr) {
    operation.outcome = Outcome::kOk;
    operation.completed_us = world_.now_us();
    operation.number = reply->integer;
    operation.flag = reply->integer != 0;
    if (operation.kind == OperationKind::kGet) operation.read[0] = value_read(*reply);
    if (operation.kind == OperationKind::kGetBoth) {
      operation.read = {value_read(reply->elements.at(0)), value_read(reply->elements.at(1))};
      std::erase(unread_, operation.partition);
    }
  }
  pairs_.at(static_cast<size_t>(operation.partition)).push_back(std::move(operation));
}

void SlotClients::judge(Result& result) {
  for (const std::vector<Operation>& history : pairs_) {
    result.operations += history.size();
    const Linearizable verdict = check_linearizable(history);
    if (verdict == Linearizable::kUndecided) ++result.undecided;
    if (verdict != Linearizable::kNo) continue;
    const Operation& misfit = first_misfit(history);
    world_.fail("the tag ", misfit.partition, " is not linearizable at ", misfit.completed_us,
                " us");
  }
}

}  // namespace kvorum::simulation
