#include "tests/simulation/pipeline_client.h"

#include <algorithm>
#include <utility>

#include "tests/support/refusal.h"

namespace kvorum::simulation {

// --- The connection.

std::vector<CommandWords> PipelineClient::setup() {
  pending_.clear();
  pipelines_left_ = 0;
  database_ = kFirstDatabase;
  counter_ = {base::concat("counter", connection())};
  // The write shows that the node has found its cluster.
  return {{"CLIENT", "QUORUM", "majority"},
          {"CLIENT", "CONSISTENCY", random_.one_in(2) ? "session" : "linearizable"},
          {"SELECT", std::to_string(kFirstDatabase)},
          {"DEL", counter_.key}};
}

void PipelineClient::begin() { send_pipelines(1); }

void PipelineClient::closed_by_node() {
  if (!deliveries_.calm) return;
  for (const Asked& asked : pending_) cancel(asked);
  closed_counters_.push_back(counter_);
}

std::string PipelineClient::judge_counters(const CommittedModel& model) const {
  std::vector<Counter> counters = closed_counters_;
  if (set_up()) counters.push_back(counter_);
  for (const Counter& counter : counters) {
    for (size_t i = 0; i < counter.values.size(); ++i) {
      const auto& keys = model.contents()[kFirstDatabase + i];
      const auto row = keys.find(counter.key);
      const std::string logged = row == keys.end() ? "0" : row->second.value;
      if (logged == std::to_string(counter.values[i])) continue;
      return base::concat("node ", node_, " has answered ", counter.values[i], " increments of ",
                          counter.key, ", and the log has ", logged);
    }
  }
  return {};
}

// --- Commands.

void PipelineClient::send_pipelines(int count) {
  if (deliveries_.paused) return;
  pipelines_left_ = std::max(pipelines_left_, count);
  if (set_up()) fill_pipeline();
}

void PipelineClient::fill_pipeline() {
  constexpr size_t kFewReplies = 8;
  if (pipelines_left_ == 0 || pending_.size() > kFewReplies) return;
  --pipelines_left_;
  for (int64_t steps = random_.between(1, 8); steps > 0; --steps) {
    const uint64_t choice = random_.below(8);
    if (choice == 0) ask_transaction(Watched::kNothing);
    if (choice == 1) ask_watched();
    if (choice == 2) ask_job();
    if (choice > 2) ask_simple();
  }
  flush();
}

void PipelineClient::ask(const CommandWords& words, Asked asked) {
  send(words);
  if (!queued_.has_value()) return pending_.push_back(std::move(asked));
  queued_->push_back(std::move(asked));
  pending_.push_back({.text = "QUEUED"});
}

size_t PipelineClient::new_message() {
  // Longer than a part of a message between nodes, if the network is fast enough for that.
  const size_t longest = std::min<size_t>(100'000, 8 * world_.parameters.window_bytes);
  const size_t padding = random_.one_in(40) ? random_.below(longest) : 0;
  return deliveries_.history.send(DeliveryHistory::Kind::kMessage, connection(), padding,
                                  world_.now_us());
}

void PipelineClient::ask_simple() {
  constexpr char kScript[] =
      "redis.call('PUBLISH', ARGV[2], ARGV[3]) return redis.call(ARGV[1], KEYS[1])";
  const uint64_t choice = random_.below(10);
  if (choice == 0) return ask_select();
  if (choice == 1) {
    const std::string text = std::to_string(random_.below(1000));
    return ask({"PING", text}, {.text = text});
  }
  if (choice == 2) return ask({"GET", counter_.key}, {Expect::kCounter});
  if (choice <= 4) return ask({"INCR", counter_.key}, {Expect::kIncrement});
  const size_t number = new_message();
  const std::string text = deliveries_.history.text_of(number);
  if (choice > 5) {
    return ask({"PUBLISH", Deliveries::kChannel, text},
               {.expect = Expect::kAnything, .sends = number});
  }
  const bool writes = random_.one_in(2);
  ask({"EVAL", kScript, "1", counter_.key, writes ? "INCR" : "GET", Deliveries::kChannel, text},
      {.expect = writes ? Expect::kIncrement : Expect::kCounter, .sends = number});
}

void PipelineClient::ask_select() {
  const std::string database = std::to_string(kFirstDatabase + random_.between(0, 1));
  ask({"SELECT", database}, {Expect::kSelect, database});
}

void PipelineClient::ask_job() {
  DeliveryHistory& history = deliveries_.history;
  const size_t number = history.send(DeliveryHistory::Kind::kJob, connection(), 0, world_.now_us());
  const std::string job = history.text_of(number);
  const CommandWords pushes[] = {
      {"RPUSH", "list", job}, {"ZADD", "zset", job, job}, {"XADD", "stream", "*", "job", job}};
  ask({"SELECT", Deliveries::kJobDatabase}, {.text = "OK"});
  ask(random_.pick(pushes), {.expect = Expect::kAnything, .sends = number});
  ask_select();
}

void PipelineClient::ask_transaction(Watched watched) {
  ask({"MULTI"}, {.text = "OK"});
  queued_.emplace();
  for (int64_t steps = random_.between(1, 4); steps > 0; --steps) {
    random_.one_in(5) ? ask_select() : ask_simple();
  }
  Asked end{.expect = Expect::kExec,
            .queued = *std::exchange(queued_, std::nullopt),
            .watched = watched,
            .sent_us = world_.now_us()};
  if (!random_.one_in(10)) return ask({"EXEC"}, std::move(end));
  end.expect = Expect::kText;
  end.text = "OK";
  ask({"DISCARD"}, std::move(end));
}

void PipelineClient::ask_watched() {
  ask({"WATCH", counter_.key}, {.text = "OK"});
  if (random_.one_in(3)) return ask_transaction(Watched::kUnchanged);
  ask({"INCR", counter_.key}, {Expect::kIncrement});
  if (!random_.one_in(3)) return ask_transaction(Watched::kChanged);
  ask({"UNWATCH"}, {.text = "OK"});
  ask_transaction(Watched::kNothing);
}

// --- Replies.

void PipelineClient::arrived(const resp::Reply& reply) {
  if (pending_.empty()) return report("a reply to no command");
  const Asked asked = std::move(pending_.front());
  pending_.pop_front();
  if (reply.type == resp::Reply::Type::kError) {
    judge_error(reply.text);
    if (is_refusal(reply.text)) cancel(asked);
    return reconnect();
  }
  if (!fits(asked, reply)) {
    return report(base::concat("a wrong reply (", reply.text.substr(0, 80), " ", reply.integer,
                               ") to a command of kind ", static_cast<int>(asked.expect), " with ",
                               pending_.size(), " behind it"));
  }
  fill_pipeline();
}

bool PipelineClient::fits(const Asked& asked, const resp::Reply& reply) {
  using Type = resp::Reply::Type;
  if (asked.sends.has_value()) deliveries_.history.answered(*asked.sends, world_.now_us());
  int64_t& value = counter_.values[static_cast<size_t>(database_ - kFirstDatabase)];
  switch (asked.expect) {
    case Expect::kText:
      cancel(asked);  // what DISCARD drops
      return reply.text == asked.text;
    case Expect::kSelect:
      database_ = std::stoi(asked.text);
      return reply.text == "OK";
    case Expect::kIncrement:
      return reply.type == Type::kInteger && reply.integer == ++value;
    case Expect::kCounter:
      return value == 0 ? reply.type == Type::kNull : reply.text == std::to_string(value);
    case Expect::kAnything:
      return reply.type == Type::kInteger || reply.text.find('-') != std::string::npos;  // XADD
    case Expect::kExec:
      break;
  }
  return fits_exec(asked, reply);
}

bool PipelineClient::fits_exec(const Asked& asked, const resp::Reply& reply) {
  if (reply.type == resp::Reply::Type::kNull) {
    cancel(asked);
    // A WATCH is lost if it fails, or if its node loads a snapshot. No planned change does that.
    const bool may_be_lost = !deliveries_.calm || deliveries_.removed == node_;
    return asked.watched == Watched::kChanged ||
           (asked.watched == Watched::kUnchanged && may_be_lost);
  }
  return asked.watched != Watched::kChanged &&
         std::equal(asked.queued.begin(), asked.queued.end(), reply.elements.begin(),
                    reply.elements.end(),
                    [this](const Asked& each, const resp::Reply& its) { return fits(each, its); });
}

void PipelineClient::cancel(const Asked& asked) {
  if (asked.sends.has_value()) report(deliveries_.history.cancelled(*asked.sends));
  for (const Asked& each : asked.queued) cancel(each);
}

}  // namespace kvorum::simulation
