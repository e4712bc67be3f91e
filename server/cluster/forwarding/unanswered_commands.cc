#include "server/cluster/forwarding/unanswered_commands.h"

#include <algorithm>

#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"

namespace kvorum::server {

namespace {

using Repeat = ForwardedCommand::Repeat;

// A command that is lost this often is not sent again: it may be what kills the leaders.
constexpr int kMaxLosses = 3;

constexpr std::string_view kLostTooOften =
    "CLUSTERDOWN The leader was lost each time this command was sent; it has had no effect";
constexpr std::string_view kLostWhileBusy =
    "CLUSTERDOWN The leader was lost while this long script was running; it has had no effect";

}  // namespace

// Where orphans are merged, a write that the log lacks may still take effect. The record of a
// command that waits changes a part of a collection, and such records are never merged.
bool UnansweredCommands::shows_in_log(const ForwardedCommand& command) const {
  // Among shards, the record of a change of an index does not name the forwarded command.
  if (command.changes_search_settings && node_.shard_status().checks_slots) return false;
  const bool may_merge = cluster_.membership().divergence == replication::Divergence::kMerge;
  return command.repeat == Repeat::kIfUnlogged && (!may_merge || command.waits_for_key());
}

// --- Waiting.

bool UnansweredCommands::log_will_tell() const {
  return queue_.any_from(0, [](const auto& command) {
    return command.state == State::kSent && command.repeat == Repeat::kIfUnlogged;
  });
}

void UnansweredCommands::wait_for_log(int64_t until_us) {
  waits_for_log_ = true;
  give_up_us_ = until_us;
  ask_us_ = 0;
}

void UnansweredCommands::stream_closed() {
  waits_for_log_ = false;
  give_up_us_ = pop_deadline_us_ = ForwardedCommand::kNever;
}

bool UnansweredCommands::extend_for_pop() {
  const int64_t now_us = node_.clock().patience_us();
  const auto is_open_pop = [](const ForwardedCommand& command) {
    return command.state == State::kSent && command.is_blocking_pop();
  };
  if (node_.is_dismissed(session_) || !queue_.any_from(0, is_open_pop)) return false;
  pop_deadline_us_ = std::min(pop_deadline_us_, now_us + kPopPatienceUs);
  return now_us < pop_deadline_us_;
}

// A leader that is still there will answer, at the latest when a write's deadline there has passed,
// or when a postponed command (CLIENT PAUSE, no room) can go on. A former leader is given an
// election timeout to answer.
UnansweredCommands::Step UnansweredCommands::next_step(bool same_leader, bool can_ask_leader) {
  const int64_t now_us = node_.clock().patience_us();
  const bool overdue = now_us >= give_up_us_;
  if (waits_for_log_) {
    if (trace_.complete(node_.log())) return Step::kSettle;
    if ((overdue || cluster_.outage()) && !extend_for_pop()) return Step::kSettle;
    // If only a connection was lost, no new term ends the stream, so the leader has to. It is asked
    // again soon: it cannot answer before its own connection is up, too.
    if (!can_ask_leader || now_us < ask_us_) return Step::kWait;
    ask_us_ = now_us + cluster_.heartbeat_us();
    return Step::kAskWhereStreamEnded;
  }
  if (same_leader) {
    give_up_us_ = ForwardedCommand::kNever;
    return Step::kWait;
  }
  const ForwardedCommand& oldest = queue_.front();
  const bool unrecorded = oldest.state == State::kSent && oldest.at_most_once() &&
                          oldest.sequence > trace_.in_doubt_through();
  // No answer is worth waiting for if nothing has taken effect, or if the log has all replies.
  const bool complete = trace_.complete(node_.log());
  if (complete && (unrecorded || settles_without_errors())) return Step::kSettle;
  if (overdue) return Step::kStopTakingAnswers;
  if (give_up_us_ == ForwardedCommand::kNever)
    give_up_us_ = now_us + cluster_.election_timeout_us();
  return Step::kWait;
}

// True if settle() would give no command an error. REQUIRES: the trace is complete.
bool UnansweredCommands::settles_without_errors() const {
  const uint64_t executed = newest_executed(trace_.in_doubt_through());
  return !queue_.any_from(0, [&](const ForwardedCommand& command) {
    if (command.state != State::kSent) return false;
    const Outcome outcome = outcome_of(command, executed);
    if (outcome.recorded != nullptr) return false;
    return !outcome.error.empty() || (command.at_most_once() && !shows_in_log(command)) ||
           (command.watch == ForwardedCommand::Watch::kEnds &&
            command.repeat == Repeat::kByMessageId) ||
           command.losses + 1 >= kMaxLosses;
  });
}

// --- Settling.

void UnansweredCommands::settle(uint64_t last_sequence,
                                absl::FunctionRef<void(ForwardedCommand&, const Outcome&)> act) {
  // Merging may have been turned on at the leader before this node knew.
  for (const ForwardedCommand& command : queue_) {
    if (command.state == State::kSent && command.at_most_once() && !shows_in_log(command)) {
      trace_.doubt_through(command.sequence);
    }
  }
  const uint64_t executed = newest_executed(last_sequence);
  bool counts_loss = true;
  for (ForwardedCommand& command : queue_) {
    // A command that waits outlives any number of leaders, and those behind it have not begun.
    counts_loss &= !command.waits();
    if (command.state != State::kSent) continue;
    command.losses += counts_loss ? 1 : 0;
    act(command, outcome_of(command, executed));
  }
}

// The newest unanswered command that has had an effect, or may have; 0: none.
uint64_t UnansweredCommands::newest_executed(uint64_t last_sequence) const {
  const uint64_t in_doubt =
      trace_.complete(node_.log()) ? trace_.in_doubt_through() : last_sequence;
  uint64_t newest = 0;
  for (const ForwardedCommand& command : queue_) {
    if (command.state != State::kSent || command.sequence > in_doubt) continue;
    if (command.at_most_once() || trace_.has_answer(command.sequence)) newest = command.sequence;
  }
  return newest;
}

UnansweredCommands::Outcome UnansweredCommands::outcome_of(const ForwardedCommand& command,
                                                           uint64_t executed) const {
  if (const auto* recorded = trace_.committed_answer(cluster_.replica(), command.sequence)) {
    return {.recorded = recorded};
  }
  if (command.sequence <= executed && !may_publish_late(command, executed)) {
    // A read that is executed only now might see what the client wrote after it.
    return {.error = command.repeat == Repeat::kHarmless ? kAskAgain : kLeaderLost};
  }
  if (command.losses >= kMaxLosses) {
    return {.error = command.may_have_published() ? kLeaderLost : kLostTooOften};
  }
  if (may_have_been_busy(command)) return {.error = kLostWhileBusy};
  return {};
}

// True if a PUBLISH may be sent again. It may not if a later script, transaction or ONCE of its
// client was executed: that record's messages would arrive first.
bool UnansweredCommands::may_publish_late(const ForwardedCommand& command,
                                          uint64_t executed) const {
  return command.is_publish() && !queue_.any_from(0, [&](const ForwardedCommand& later) {
    return later.sequence > command.sequence && later.sequence <= executed &&
           (later.runs_scripts || later.settings.transaction ||
            (later.command != nullptr && (later.command->flags & command_flag::kGivesRequestId)));
  });
}

// A script that ran for so long is not sent again: it may never end, or a client may have killed it
// and been told OK.
bool UnansweredCommands::may_have_been_busy(const ForwardedCommand& command) const {
  const int64_t busy_ms = node_.options().values().busy_reply_threshold_ms;
  return command.runs_scripts && busy_ms != 0 &&
         (node_.clock().monotonic_us() - command.sent_us) / 1000 >= busy_ms;
}

}  // namespace kvorum::server
