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
  const std::vector<Words> commands = commands_for(operation);
  for (size_t i = 0; i + 1 < commands.size(); ++i) line.ask(commands[i]);
  line.ask(commands.back(), [=, this, &line](const resp::Reply* reply) {
    const std::string text = reply_text(reply);
    if (!text.starts_with("-MOVED ")) {
      conclude(operation, node, reply);
      return think(line);
    }
    federation_.count("redirection");
    const auto owner = base::parse_integer<Endpoint>(base::split(text, " -:").at(3));
    world_.queue.after(1000, [=, this, &line] { send(line, operation, owner.value_or(0)); });
  });
}

void SlotClients::conclude(Operation operation, Endpoint node, const resp::Reply* reply) {
  const Fate fate = fate_of(reply);
  if (fate == Fate::kFailed) return world_.fail("node ", node, " answers ", reply_text(reply));
  if (fate == Fate::kRefused) return;
  Pair& pair = pairs_.at(static_cast<size_t>(operation.partition));
  if (fate == Fate::kDone && reply != nullptr) {
    if (std::exchange(pair.served_by, site_of(node)).value_or(site_of(node)) != site_of(node)) {
      world_.fail("two shards have served the tag ", operation.partition);
    }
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
  pair.history.push_back(std::move(operation));
}

void SlotClients::judge(Result& result) {
  for (const Pair& pair : pairs_) {
    result.operations += pair.history.size();
    const Linearizable verdict = check_linearizable(pair.history);
    if (verdict == Linearizable::kUndecided) ++result.undecided;
    if (verdict != Linearizable::kNo) continue;
    const Operation& misfit = first_misfit(pair.history);
    world_.fail("the tag ", misfit.partition, " is not linearizable at ", misfit.completed_us,
                " us");
  }
}

}  // namespace kvorum::simulation
