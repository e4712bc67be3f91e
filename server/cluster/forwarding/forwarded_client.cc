#include "server/cluster/forwarding/forwarded_client.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/buffers.h"
#include "base/long_work.h"
#include "server/cluster/forwarding/last_write.h"
#include "server/cluster/forwarding/reply_span.h"
#include "server/engine/access/access.h"
#include "server/engine/dispatch/call_replay.h"
#include "server/engine/node.h"
#include "server/engine/persistence/shut_down.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

using Watch = ForwardedCommand::Watch;

// The refusal of a second attempt says nothing of the first, whose messages may have been sent.
bool refuses_only_the_repeat(const ForwardedCommand& command, std::string_view reply) {
  if (!command.may_have_published()) return false;
  if (command.is_publish()) return reply.starts_with('-');
  // EXEC checks the rights of each command again, and reports a denial among its replies.
  return reply.starts_with("-EXECABORT") || reply.contains("\r\n-NOPERM ");
}

}  // namespace

ForwardedClient::ForwardedClient(Node& node, Shared& shared, Session& of)
    : session(of),
      queue(node, of, shared.pool, shared.bytes),
      node_(node),
      cluster_(shared.cluster),
      shared_(shared),
      watches_(node, of, queue, shared.pool),
      unsent_(node, shared.cluster, queue, of),
      delivery_(node, shared.cluster, shared.read_index, queue, watches_, of),
      unanswered_(node, shared.cluster, queue, trace_, of),
      writer_(node.cluster_status(), node.options().values(), node.monitors(),
              node.access().logins(), shared.links, SentScripts(node.commands(), node.scripts()),
              of, ++shared.newest_id) {}

// --- The client.

void ForwardedClient::take(std::unique_ptr<ForwardedCommand> command) {
  command->deadline_us = unsent_.deadline_us();
  if (command->repeat == ForwardedCommand::Repeat::kByMessageId) {
    command->message_id = {writer_.publisher(), ++newest_serial_, 0};
  }
  queue.add(std::move(command));
}

void ForwardedClient::unwatch() {
  if (!queue.empty()) {
    std::unique_ptr<ForwardedCommand> command = shared_.pool.take();
    fill_as_unwatch(*command, node_, session);
    return take(std::move(command));
  }
  close_stream();
}

void ForwardedClient::unblock(bool with_error) {
  using Unblock = LeaderWait::Unblock;
  recall();
  session.forwarding.leader_wait.unblock = with_error ? Unblock::kWithError : Unblock::kAsTimeout;
}

void ForwardedClient::end_unblocked() {
  using Unblock = LeaderWait::Unblock;
  LeaderWait& wait = session.forwarding.leader_wait;
  if (wait.unblock == Unblock::kNo || queue.front().state != State::kWaiting) return;
  ForwardedCommand& command = queue.front();
  ++wait.unblocked;
  refused_ = false;
  if (std::exchange(wait.unblock, Unblock::kNo) == Unblock::kWithError) {
    answer_error(command, kUnblockedError);
  } else if (command.waits_for_key()) {
    answer_nil(command);
  } else {
    command.set_timeout("1");  // ms: only the leader can count for WAIT
  }
}

// See recall_waiters(). Only the oldest command can be blocked at the leader.
[[gnu::always_inline]] inline void ForwardedClient::recall_marked_waiter() {
  if (queue.sent() > 0 && std::exchange(queue.front().to_recall, false)) recall();
}

// Closes a finished stream at once, as a former leader that is stopping waits for that. An idle
// stream to this node itself ends, too.
[[gnu::always_inline]] inline void ForwardedClient::close_finished_stream() {
  const bool over =
      closed_ || term_ != cluster_.term() ||
      (shared_.links.is_self(leader_) && queue.empty() && !session.forwarding.watches);
  if (over && queue.sent() == 0) close_stream();
}

ForwardedClient::Next ForwardedClient::pump() {
  if (session.state() != SessionState::kClosed) take_held_replies();
  if (session.state() == SessionState::kClosed) return Next::kNothing;
  const bool delivered = delivery_.deliver(/*from_leader=*/same_leader());
  recall_marked_waiter();
  end_unblocked();
  const Next next = wind_up() ? Next::kNothing : send_some();
  if (cluster_.outage()) refuse_overdue();
  if (delivered && queue.front_is_answered()) return Next::kMore;
  close_finished_stream();
  const bool replies_wait = !delivered || !ahead_.empty();
  return replies_wait && next != Next::kMore ? Next::kSoon : next;
}

// The client may be gone, or this node stops. Only the leader knows whether a command waits or has
// taken an element, so the connection stays open until the leader has answered it or given it back.
// True: nothing is to be sent.
bool ForwardedClient::wind_up() {
  if (queue.empty()) return false;
  ForwardedCommand& oldest = queue.front();
  const bool leaves = input_ended_ || node_.shut_down().in_progress();
  if (!shared_.hurries && !(leaves && oldest.waits_for_key())) return false;
  if (oldest.state == State::kWaiting && !oldest.keeps_its_place && !shared_.hurries) {
    send_some();  // there may be something to take
    if (oldest.state == State::kWaiting) return true;
  }
  if (oldest.state == State::kAnswered) return true;
  if (oldest.state == State::kSent) {
    if (!std::exchange(oldest.recalled_for_good, true)) recall();
    return true;
  }
  close_stream();
  queue.clear();
  session.close_when_sent();  // the replies of earlier commands
  session.make_ready();
  return true;
}

// --- Sending.

bool ForwardedClient::same_leader() const {
  return leader_ == cluster_.leader() && term_ == cluster_.term();
}

// False: not now. What was sent in the old stream has to be answered first: replies keep their
// order, and no command overtakes a write whose outcome is not known yet.
bool ForwardedClient::begin_stream() {
  if (queue.sent() > 0) return false;
  close_stream();
  const NodeId leader = cluster_.leader();
  if (leader == NodeId{0} || !shared_.links.up(leader)) return false;
  stream_ = ++shared_.newest_id;
  leader_ = leader;
  term_ = cluster_.term();
  sequence_ = applied_sequence_ = receipt_due_ = 0;
  closed_ = replaced_reply_ = false;
  trace_ = StreamTrace(term_);
  watches_.stream_begins();
  writer_.begin_stream(leader_, term_);
  shared_.streams[stream_] = this;
  return true;
}

void ForwardedClient::close_stream() {
  if (stream_ == 0) return;
  shared_.links.send_to_leader(leader_, peer::Gone{stream_});
  shared_.streams.erase(std::exchange(stream_, 0));
  closed_ = true;
  unanswered_.stream_closed();
  trace_ = StreamTrace();
  session.forwarding.held_output_bytes -= std::exchange(reply_part_, {}).size();
  base::clear_and_free(calls_part_);
  for (; !ahead_.empty(); ahead_.pop_front())
    session.forwarding.held_output_bytes -= ahead_.front().bytes();
}

ForwardedClient::Next ForwardedClient::send_some() {
  constexpr size_t kBatchBytes = 32 * 1024;
  if (queue.waiting() == 0 || refused_) return Next::kNothing;
  if ((closed_ || !same_leader()) && !begin_stream()) return Next::kNothing;
  if (!shared_.links.up(leader_)) return Next::kNothing;
  if (!shared_.links.takes_commands(leader_)) return Next::kSoon;
  size_t bytes = 0;
  for (size_t i = queue.first_waiting(); i < queue.size() && bytes < kBatchBytes && !closed_; ++i) {
    if (queue[i].state != State::kWaiting) continue;
    if (watches_.would_meet_ended_watches(queue[i])) {
      closed_ = true;
      writer_.flush();
      return Next::kMore;  // in a new stream
    }
    if (queue[i].watch == Watch::kEnds && !watches_.can_decide(queue[i])) {
      if (i > 0) break;                               // earlier commands go first
      if (!put_renewals_first()) return Next::kSoon;  // it waits for records to be applied
      // queue[0] is the first renewal now.
    }
    const ForwardedCommand& command = queue[i];
    if (!may_send(i)) break;
    if (bytes == 0) writer_.expect(std::min(queue.waiting() * command.words.size(), kBatchBytes));
    bytes += 1 + command.words.size();
    if (!answer_unsent(i)) send(i);
  }
  writer_.flush();
  return bytes > 0 && queue.waiting() > 0 ? Next::kMore : Next::kNothing;
}

bool ForwardedClient::may_send(size_t index) {
  // An XREAD with `$` is sent twice, first for its IDs. No other command may come in between.
  if (index > 0 && (queue[index].needs_last_ids || queue.front().needs_last_ids)) return false;
  if (queue[index].waits_for_copies() &&
      fate_of(cluster_.replica(), last_write_of(session)) == Fate::kOpen) {
    return false;
  }
  if (!queue[index].prepare_arguments()) return false;
  // The leader knows the database if it has the command before this one.
  return queue.sent() < peer::Commands::kMaxUnderWay &&
         (!queue[index].inherits_database || queue[index - 1].state == State::kSent);
}

// True for a transaction that this leader must not execute.
bool ForwardedClient::answer_unsent(size_t index) {
  ForwardedCommand& command = queue[index];
  if (!command.settings.transaction || command.watch != Watch::kEnds ||
      !watches_.must_answer_nil(command)) {
    return false;
  }
  if (command.may_have_published()) {
    answer_error(command, kLeaderLost);
  } else {
    answer_nil(command);
  }
  return true;
}

// False if the leader already watches all keys of the EXEC at the front of the queue.
bool ForwardedClient::put_renewals_first() {
  if (!watches_.renew()) return false;
  for (size_t i = 0; queue[i].watch == Watch::kRenews; ++i)
    queue[i].deadline_us = unsent_.deadline_us();
  return true;
}

void ForwardedClient::send(size_t index) {
  ForwardedCommand& command = queue[index];
  command.sent_us = node_.clock().monotonic_us();
  if (index == 0) command.shorten_wait(command.sent_us);
  command.stream = stream_;
  command.sequence = ++sequence_;
  command.after_lost_write = fate_of(cluster_.replica(), last_write_of(session)) != Fate::kKept;
  if (command.at_most_once() && !unanswered_.shows_in_log(command)) trace_.doubt_through(sequence_);
  if (command.watch != Watch::kNone) watches_.sending(command);
  queue.set_state(command, State::kSent);
  // An older leader never says that the command waits.
  if (command.waits_for_key() && !command.needs_last_ids && !shared_.links.has_call_notes(leader_))
    queue.confirm_wait(command);
  unsent_.move_deadline(command);
  writer_.add(command, /*oldest=*/index == 0, trace_.oldest_unanswered());
}

void ForwardedClient::send_again(ForwardedCommand& command) {
  queue.set_state(command, State::kWaiting);
  queue.release_pushes(command);
  if (ForwardedRead* read = command.tracked()) read->keys_of_scripts.reset();
  command.to_recall = command.recalled_for_good = false;
  command.keeps_its_place = true;
  unsent_.move_deadline(command);
}

// Asks the leader to give the oldest command back. Without a link, it comes back anyway.
void ForwardedClient::recall() {
  const ForwardedCommand& oldest = queue.front();
  if (oldest.state == State::kSent)
    shared_.links.send_to_leader(leader_, peer::Recall{stream_, oldest.sequence});
}

void ForwardedClient::recall_waiters() {
  for (ForwardedCommand& command : queue) {
    command.to_recall = command.state == State::kSent && command.waits_for_key() &&
                        unanswered_.shows_in_log(command);
  }
}

// --- Answers.

void ForwardedClient::receive(const peer::Relay& relay) {
  if (relay.sequence == peer::Relay::kEnded) return trace_.ends_by(relay.reflects);
  if (unanswered_.waits_for_log()) return;  // the replies before these may be missing
  closed_ = true;
  refused_ = same_leader();  // sent at once, they would be refused again
  for (ForwardedCommand& command : queue) {
    if (command.state == State::kSent && command.sequence >= relay.sequence) send_again(command);
  }
}

void ForwardedClient::receive(peer::Replies replies) {
  if (replies.cut_off) return session.close_now();
  if (unanswered_.waits_for_log() || session.state() == SessionState::kClosed) return;
  unanswered_.leader_answered();
  if (ahead_.empty() && may_take(replies)) return take(replies, /*timed_out=*/false);
  const size_t bytes = ahead_.emplace_back(std::move(replies), node_.gates().deadline_us()).bytes();
  session.forwarding.held_output_bytes += bytes;
  node_.gates().output_grew(session, bytes);
}

bool ForwardedClient::may_take(const peer::Replies& replies) const {
  return replies.after == storage::Position() || cluster_.replica().has_heard_commit(replies.after);
}

// The leader has no gate for them any more, so their deadline is kept here.
void ForwardedClient::take_held_replies() {
  while (!ahead_.empty()) {
    const bool committed = may_take(ahead_.front().replies);
    const bool overdue = node_.clock().patience_us() >= ahead_.front().deadline_us;
    if (!committed && (!overdue || unanswered_.extend_for_pop())) return;
    session.forwarding.held_output_bytes -= ahead_.front().bytes();
    const peer::Replies replies = std::move(ahead_.front().replies);
    ahead_.pop_front();
    if (committed) unanswered_.end_extension();
    take(replies, /*timed_out=*/!committed);
  }
}

void ForwardedClient::take(const peer::Replies& replies, bool timed_out) {
  if (!replies.calls.empty()) {
    base::append_long(calls_part_, replies.calls);
    const auto before_line = [&](uint64_t sequence, std::string& words) {
      queue.prepare_line(stream_, sequence, words);
    };
    const auto have_read = [&](uint64_t sequence, std::vector<std::string> keys) {
      const ForwardedCommand* command = find_sent(sequence);
      if (command != nullptr && command->tracked() != nullptr)
        command->tracked()->keys_of_scripts = std::move(keys);
    };
    const auto noted = [&](CallReport::Note note, uint64_t sequence) { take_note(note, sequence); };
    calls_part_.erase(
        0, replay_call_report(node_, session, calls_part_, before_line, have_read, noted));
    // The rest of the report comes after these replies.
    if (replies.calls.size() == peer::Replies::kMaxBytes) node_.tracking().leader_has_read(session);
  }
  take_replies(replies.bytes, replies.sequence, replies.reflects, timed_out);
  // The end of the stream tells the leader that a cursor's page among these replies is lost.
  if (timed_out) closed_ = replaced_reply_ = true;
  if (receipt_due_ != 0 && replies.sequence >= receipt_due_ && stream_ != 0 && !replaced_reply_)
    shared_.links.send_to_leader(leader_, peer::Received{stream_, std::exchange(receipt_due_, 0)});
}

void ForwardedClient::take_note(CallReport::Note note, uint64_t sequence) {
  switch (note) {
    case CallReport::Note::kWantsReceipt:
      receipt_due_ = sequence;
      return;
    case CallReport::Note::kWaits:
      for (ForwardedCommand& command : queue) {
        if (command.state != State::kSent || command.sequence < sequence) continue;
        if (command.sequence == sequence && command.waits_for_key()) queue.confirm_wait(command);
        return;
      }
      return;
  }
}

// `bytes` answer the commands up to `through`, and may end with the first part of the next reply.
void ForwardedClient::take_replies(std::string_view bytes, uint64_t through,
                                   storage::Position reflects, bool timed_out) {
  const size_t new_bytes = bytes.size();
  session.reads.see(reflects);
  shared_.relayed = std::max(shared_.relayed, reflects);
  session.forwarding.held_output_bytes -= reply_part_.size();
  std::string all = std::exchange(reply_part_, {});
  if (!all.empty()) {
    base::append_long(all, bytes);
    bytes = all;
  }
  // A reply does not say whether its command has written. So only a record replaces a lost write.
  const bool stays_lost = fate_of(cluster_.replica(), last_write_of(session)) == Fate::kLost &&
                          !shared_.links.is_self(leader_);
  size_t begin = 0;
  for (ForwardedCommand& command : queue) {
    if (command.state != State::kSent) continue;
    if (command.sequence > through) break;
    const size_t end = reply_end(bytes, begin);
    if (end == std::string_view::npos) return settle_unanswered();
    const bool reads = command.repeat == ForwardedCommand::Repeat::kHarmless;
    const std::string_view error = reads ? kTimeoutErrors.read : kTimeoutErrors.write;
    const std::string_view reply = timed_out ? error : bytes.substr(begin, end - begin);
    if (refuses_only_the_repeat(command, reply)) {
      take_error(command, kLeaderLost);
    } else {
      take_reply(command, reply);
    }
    command.reflects = reflects;
    if (command.at_most_once() && !stays_lost) session.write_elsewhere = reflects;
    begin = end;
  }
  trace_.relayed_through(std::min(through, sequence_));
  reply_part_ = begin == 0 && !all.empty() ? std::move(all) : std::string(bytes.substr(begin));
  session.forwarding.held_output_bytes += reply_part_.size();
  node_.gates().output_grew(session, new_bytes);
}

void ForwardedClient::take_reply(ForwardedCommand& command, std::string_view reply) {
  if (command.needs_last_ids && reply.starts_with('+')) {
    command.take_last_ids(reply.substr(1, reply.find('\r') - 1));
    return send_again(command);
  }
  if (command.is_blocking_pop() && reply.starts_with("-TIMEOUT"))
    node_.gates().close_for_pop(session);
  if (command.runs_scripts && reply.starts_with("-NOSCRIPT")) writer_.forget_scripts();
  if (command.watch == Watch::kBegins || command.watch == Watch::kRenews) {
    // A renewal that has to be tried again waits for the next tick.
    refused_ |= command.watch == Watch::kRenews && reply.starts_with('-');
    reply = watches_.answered(command, reply);
  }
  queue.answer(command, reply);
}

void ForwardedClient::take_error(ForwardedCommand& command, std::string_view error) {
  std::string reply;
  resp::ReplyWriter(reply, command.settings.protocol).error(error);
  take_reply(command, reply);
}

void ForwardedClient::answer_error(ForwardedCommand& command, std::string_view error) {
  closed_ |= command.watch == Watch::kEnds;  // so that the leader forgets the WATCH
  take_error(command, error);
  queue.count(command);
}

void ForwardedClient::answer_nil(ForwardedCommand& command) {
  closed_ |= command.watch == Watch::kEnds;
  take_reply(command, command.settings.protocol == resp::Protocol::kResp3 ? "_\r\n" : "*-1\r\n");
  queue.count(command);
}

// Of this stream; null if it has left the queue, or waits to be sent again.
ForwardedCommand* ForwardedClient::find_sent(uint64_t sequence) {
  if (queue.empty() || stream_ == 0) return nullptr;
  // Wraps around, and so is too large, if the command has left the queue.
  const uint64_t index = sequence - queue.front().sequence;
  if (index >= queue.size()) return nullptr;
  ForwardedCommand& command = queue[index];
  const bool found =
      command.state != State::kWaiting && command.stream == stream_ && command.sequence == sequence;
  return found ? &command : nullptr;
}

bool ForwardedClient::hold_push(std::string_view bytes) {
  ForwardedCommand* applied = find_sent(applied_sequence_);
  if (applied != nullptr) queue.hold_push(*applied, bytes);
  return applied != nullptr;
}

// --- Deadlines.

void ForwardedClient::leader_changed() {
  refused_ = false;
  for (ForwardedCommand& command : queue) unsent_.move_deadline(command);
}

bool ForwardedClient::tick() {
  if (queue.empty()) return false;
  refused_ = false;
  if (queue.sent() > 0) look_at_unanswered();
  refuse_overdue();
  return queue.sent() < queue.size() || node_.shut_down().in_progress();
}

void ForwardedClient::refuse_overdue() {
  if (queue.waiting() == 0 || cluster_.leads()) return;
  const bool behind_own = queue.sent() > 0 && same_leader() && !unanswered_.waits_for_log();
  unsent_.give_up_overdue(behind_own, std::bind_front(&ForwardedClient::answer_error, this));
}

void ForwardedClient::refuse_disabled() {
  unsent_.give_up_disabled(
      [&](ForwardedCommand& command, std::string_view error) { answer_error(command, error); });
}

// --- Commands without an answer.

void ForwardedClient::connection_lost(NodeId peer) {
  if (stream_ != 0 && leader_ == peer && !unanswered_.waits_for_log()) stop_taking_answers();
}

// The commands that were sent and not answered never will be.
void ForwardedClient::stop_taking_answers() {
  if (!unanswered_.log_will_tell()) return settle_unanswered();
  closed_ = true;
  unanswered_.wait_for_log(unsent_.deadline_us());
}

void ForwardedClient::look_at_unanswered() {
  using Step = UnansweredCommands::Step;
  // This node always answers itself, and its log does not tell of that.
  if (shared_.links.is_self(leader_)) return;
  take_held_replies();
  if (queue.sent() == 0) return;
  switch (unanswered_.next_step(same_leader(), shared_.links.takes_commands(leader_))) {
    case Step::kWait:
      return;
    case Step::kStopTakingAnswers:
      return stop_taking_answers();
    case Step::kAskWhereStreamEnded:
      shared_.links.send_to_leader(leader_, peer::Gone{stream_});
      recall();
      return;
    case Step::kSettle:
      return settle_unanswered();
  }
}

// Answers those that may have been executed, and lets the others wait for a leader again.
void ForwardedClient::settle_unanswered() {
  unanswered_.settle(sequence_, [&](ForwardedCommand& command, const auto& outcome) {
    if (outcome.recorded != nullptr) return answer_from_log(command, *outcome.recorded);
    if (!outcome.error.empty()) return answer_error(command, outcome.error);
    send_again(command);
  });
  close_stream();
}

void ForwardedClient::answer_from_log(ForwardedCommand& command,
                                      const StreamTrace::Answer& recorded) {
  session.reads.see(recorded.record);
  session.write_elsewhere = recorded.record;
  take_reply(command, recorded.reply);
  queue.count(command);
  ++node_.statistics().replies_from_log;
}

}  // namespace kvorum::server
