#include "server/cluster/forwarding/command_queue.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/client_memory.h"
#include "server/engine/node.h"
#include "server/engine/replies/monitor.h"
#include "server/engine/replies/pubsub.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/shared_options.h"

namespace kvorum::server {

namespace {

constexpr size_t kLeastQueuedBytes = size_t{32} << 10;

size_t memory_of(const ForwardedCommand& command) {
  size_t bytes = sizeof(command) + command.words.size();
  if (command.extras == nullptr) return bytes;
  for (const KeptCommand& kept : command.extras->kept) {
    for (const std::string& each : kept.queued.arguments)
      bytes += sizeof(std::string) + each.size();
  }
  return bytes + sizeof(*command.extras) + command.extras->queued.size() * sizeof(Command*);
}

}  // namespace

// Searches from the end: the commands that wait are nearly always the last ones.
size_t CommandQueue::first_waiting() const {
  if (waiting_ == size()) return 0;
  size_t index = size();
  for (size_t found = 0; found < waiting_;) found += commands_[--index]->state == State::kWaiting;
  return index;
}

bool CommandQueue::has_room() const {
  if (commands_.empty()) return true;
  // The commands that a transaction has left here run when it is answered, and before later ones.
  const ForwardedCommand::Extras* last = commands_.back()->extras.get();
  if (last != nullptr && !last->kept.empty()) return false;
  if (database_pending_ && node_.monitors().anyone()) return false;  // its lines name the database
  const Options& options = node_.options().values();
  uint64_t room = std::min<uint64_t>(kMaxQueuedBytes, options.max_query_bytes);
  // Stay well below maxmemory-clients, so that a long pipeline gets no client evicted.
  const uint64_t limit = limit_of_client_buffers(options);
  if (limit != 0)
    room = std::clamp<uint64_t>(all_bytes_ < limit / 4 ? limit / 16 : 0, kLeastQueuedBytes, room);
  return size() < peer::Commands::kMaxUnderWay && session_.forwarding.bytes < room &&
         session_.forwarding.held_output_bytes <= kMaxHeldOutputBytes;
}

void CommandQueue::add(std::unique_ptr<ForwardedCommand> added) {
  ForwardedCommand& command = *commands_.emplace_back(std::move(added));
  command.inherits_database = database_pending_;
  if (command.extras != nullptr && command.extras->selects.has_value()) {
    database_pending_ |= *command.extras->selects != session_.database;
  }
  count_added(command);
}

void CommandQueue::add_first(std::unique_ptr<ForwardedCommand> added) {
  CHECK(sent_ == 0 && !front().inherits_database);
  count_added(*commands_.emplace_front(std::move(added)));
}

void CommandQueue::count_added(ForwardedCommand& command) {
  ++waiting_;
  command.bytes = memory_of(command);
  all_bytes_ += command.bytes;
  session_.forwarding.bytes += command.bytes;
  ++session_.forwarding.commands;
  show(command.command);
  show_oldest();
}

void CommandQueue::hold_reply() {
  const std::string_view reply = session_.output.unsealed();
  const size_t bytes = reply.size();
  base::append_long(commands_.back()->following, reply);
  session_.output.drop_unsealed();
  session_.forwarding.held_output_bytes += bytes;
  node_.gates().output_grew(session_, bytes);
  if (node_.monitors().anyone())
    commands_.back()->more().monitor_lines += node_.monitors().take_lines();
  show_oldest();
}

void CommandQueue::prepare_line(uint64_t stream, uint64_t sequence, std::string& words) {
  for (ForwardedCommand& command : *this) {
    if (command.state == State::kAnswered ||
        (command.stream == stream && command.sequence < sequence)) {
      show_lines(command);
      continue;
    }
    if (command.settings.transaction && words == R"( "EXEC")") {
      words = base::concat(" \"", command.extras->exec_word, "\"");
    }
    return;
  }
}

void CommandQueue::show_lines(ForwardedCommand& command) {
  if (command.extras == nullptr || command.extras->monitor_lines.empty()) return;
  node_.monitors().add_lines(std::exchange(command.extras->monitor_lines, {}));
}

void CommandQueue::hold_push(ForwardedCommand& after, std::string_view bytes) {
  base::append_long(after.more().pushes, bytes);
  session_.forwarding.held_output_bytes += bytes.size();
  node_.gates().output_grew(session_, bytes.size());
}

void CommandQueue::release_pushes(ForwardedCommand& command) {
  if (command.extras == nullptr || command.extras->pushes.empty()) return;
  const std::string pushes = std::exchange(command.extras->pushes, {});
  session_.forwarding.held_output_bytes -= pushes.size();
  node_.gates().push(session_, pushes, {});
}

// --- Answers.

void CommandQueue::set_state(ForwardedCommand& command, State state) {
  waiting_ -= command.state == State::kWaiting;
  sent_ -= command.state == State::kSent;
  command.state = state;
  waiting_ += state == State::kWaiting;
  sent_ += state == State::kSent;
}

void CommandQueue::confirm_wait(ForwardedCommand& command) {
  command.extras->wait_confirmed = true;
  show_oldest();
}

void CommandQueue::answer(ForwardedCommand& command, std::string_view reply) {
  set_state(command, State::kAnswered);
  base::append_long(command.answer, reply);
  session_.forwarding.held_output_bytes += reply.size();
}

// The duration counted is that of the round trip. For EXEC it includes the queued commands.
void CommandQueue::count(const ForwardedCommand& command) {
  node_.tracking().leader_has_read(session_);
  if (command.command == nullptr) return;
  Statistics& statistics = node_.statistics();
  const bool failed = command.answer.starts_with('-');
  statistics.commands[command.command].count_call(node_.clock().monotonic_us() - command.taken_us,
                                                  failed);
  if (failed) statistics.count_error(command.answer);
  size_t calls = 1;
  if (command.settings.transaction && command.exec_has_run()) {
    for (const Command* queued : command.extras->queued)
      statistics.commands[queued].count_call(0, false);
    calls += command.extras->queued.size();
  }
  session_.activity.commands_processed += calls;
  statistics.commands_processed += calls;
  statistics.commands_forwarded += calls;
}

// --- Delivering.

void CommandQueue::deliver_front() {
  ForwardedCommand& command = front();
  CHECK(command.state == State::kAnswered);
  ReplyGates& gates = node_.gates();
  session_.forwarding.held_output_bytes -= command.answer.size() + command.following.size();
  pass_database_on(command);
  if (command.sets_options && (command.answer.starts_with('+') || command.exec_has_run())) {
    node_.shared_options().set_at_leader(peer::unpack_words(command.words), session_.reads.seen);
  }
  gates.reply_begins(session_);
  write_reply(command);
  if (command.silent) session_.output.drop_unsealed();
  gates.seal_now(session_);
  gates.reply_ended(session_);
  release_pushes(command);
  show_lines(command);
  node_.monitors().send();
  const std::string following = std::move(command.following);
  const auto tracked = command.extras == nullptr ? nullptr : std::move(command.extras->tracked);
  pop();
  oldest_changed();
  if (tracked != nullptr) node_.tracking().reply_relayed(session_, *tracked);
  if (following.empty()) return;
  session_.output.buffer() += following;
  gates.seal_now(session_);
}

void CommandQueue::deliver_answers(size_t count) {
  if (count == 0) return;
  for (; count > 0; --count) {
    const ForwardedCommand& command = front();
    CHECK(command.state == State::kAnswered);
    session_.forwarding.held_output_bytes -= command.answer.size();
    pass_database_on(command);
    base::append_long(session_.output.buffer(), command.answer);
    pop();
  }
  oldest_changed();
  node_.gates().seal_now(session_);
  node_.monitors().send();
}

void CommandQueue::write_reply(ForwardedCommand& command) {
  if (command.is_publish()) count_own_receivers(command);
  const bool completes = command.extras != nullptr && !command.extras->kept.empty() &&
                         command.exec_has_run() && command.answer.starts_with('*');
  if (!completes) return base::append_long(session_.output.buffer(), command.answer);
  node_.clock().command_begins();
  node_.keys().command_begins(session_);
  complete_transaction(node_, session_, command.extras->kept, command.answer);
  node_.keys().command_ended();
}

// In a Redis Cluster, PUBLISH counts the subscribers of the client's node alone.
void CommandQueue::count_own_receivers(ForwardedCommand& command) {
  if (!node_.appears_as_redis_cluster() || !command.answer.starts_with(':')) return;
  std::string_view words = command.words;
  std::vector<std::string_view> arguments;
  CHECK(peer::take_words(words, arguments));
  const Subscription kind =
      has_keys(*command.command) ? Subscription::kShardChannel : Subscription::kChannel;
  command.answer = base::concat(":", node_.pubsub().receivers(kind, arguments[1]), "\r\n");
}

void CommandQueue::pass_database_on(const ForwardedCommand& command) {
  const bool selected =
      command.extras != nullptr && command.extras->selects.has_value() && command.exec_has_run();
  const int database = selected ? *command.extras->selects : command.settings.database;
  if (size() == 1) {
    if (std::exchange(database_pending_, false)) session_.database = database;
  } else if (std::exchange(commands_[1]->inherits_database, false)) {
    commands_[1]->settings.database = static_cast<uint16_t>(database);
  }
}

void CommandQueue::pop() {
  all_bytes_ -= front().bytes;
  session_.forwarding.bytes -= front().bytes;
  pool_.give_back(std::move(commands_.front()));
  commands_.pop_front();
  --session_.forwarding.commands;
}

void CommandQueue::oldest_changed() {
  session_.forwarding.leader_wait.unblock = LeaderWait::Unblock::kNo;
  if (!commands_.empty()) front().begin_wait(node_.clock().monotonic_us());
  show_oldest();
}

void CommandQueue::clear() {
  while (!commands_.empty()) pop();
  oldest_changed();
  waiting_ = sent_ = session_.forwarding.held_output_bytes = 0;
}

// For CLIENT LIST and CLIENT UNBLOCK.
void CommandQueue::show_oldest() {
  using Kind = LeaderWait::Kind;
  session_.forwarding.leader_wait.kind = Kind::kNone;
  if (commands_.empty() || !front().waits()) return;
  const ForwardedCommand& oldest = front();
  session_.forwarding.leader_wait.kind = oldest.waits_for_key() ? Kind::kKey : Kind::kFollowers;
  session_.forwarding.leader_wait.confirmed = oldest.extras->wait_confirmed;
  show(oldest.command);
}

void CommandQueue::show(const Command* command) {
  if (command == nullptr || command == session_.activity.last_command) return;
  session_.activity.last_command = command;
  session_.activity.last_statistics = &node_.statistics().commands[command];
}

}  // namespace kvorum::server
