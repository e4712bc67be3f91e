#include "server/cluster/forwarding/remote_client.h"

#include <algorithm>
#include <utility>

#include "base/buffers.h"
#include "base/check.h"
#include "base/long_work.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/reply_span.h"
#include "server/cluster/forwarding/sent_scripts.h"
#include "server/cluster/forwarding/split_transaction.h"
#include "server/engine/access/access.h"
#include "server/engine/client_memory.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/gate_choice.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/node.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

namespace {

// Bytes of commands that one client may execute before the next client's turn.
constexpr size_t kExecutedBytes = 8 * 1024;
// Each client keeps this much memory for its next report of calls.
constexpr size_t kKeptReportBytes = 1024;

// Null if this build does not have it.
const Command* queueable_command(Node& node, resp::Arguments arguments) {
  const Command* command = node.commands().find(arguments[0]);
  if (command != nullptr && !command->subcommands.empty()) {
    command = arguments.size() < 2 ? nullptr : find_subcommand(*command, arguments[1]);
  }
  const bool fits = command != nullptr && command->handler != nullptr &&
                    arity_fits(*command, arguments.size()) && !needs_own_connection(*command);
  return fits ? command : nullptr;
}

}  // namespace

RemoteClient::RemoteClient(Node& node, const ClusterView& cluster, ForwardingLinks& links,
                           SessionOwner& owner, const CommandOrigin& origin, uint64_t stream_id,
                           storage::Term term)
    : follower(origin.follower),
      stream(stream_id),
      link(origin.link),
      session(0, owner),
      node_(node),
      cluster_(cluster),
      links_(links),
      term_(term),
      begun_at_(node.log().last()),
      reply_recorder_(node.log()) {
  session.proxy.client = this;
  if (!links.is_self(follower)) session.proxy.command_names = &command_names_;
  session.proxy.reply_recorder = &reply_recorder_;
  if (!links.is_self(follower)) session.proxy.call_report = &report_;
  session.proxy.sends_receipts = !links.is_self(follower) && links.has_call_notes(follower);
  node.access().logins().log_in_remote(session, {});
  // The strictest level, whatever the client has asked for.
  session.settings.consistency = Consistency::kLinearizable;
  session.activity.created_us = session.activity.last_interaction_us = node.clock().monotonic_us();
  // What the client wrote before is not known here, so its WAIT waits for the whole log.
  session.last_write = begun_at_;
}

// A removed node loses its link, and an element that is taken for its client would be lost with it.
bool RemoteClient::may_execute(const ClusterView& cluster, storage::NodeId follower,
                               storage::Term term) {
  return cluster.leads() && cluster.term() == term &&
         cluster.membership().find(follower) != nullptr;
}

// --- What the follower says.

void RemoteClient::receive(const CommandOrigin& origin, peer::Commands commands) {
  if (refused_ != 0) return;  // it has been told
  const bool follows = link == origin.link && commands.sequence == received_ + 1;
  const bool has_room = received_ - executed_ + commands.count <= peer::Commands::kMaxUnderWay;
  if (!follows || commands.term != term_ || !has_room) return refuse_unexecuted();
  received_ += commands.count;
  ++session.connection.inputs;
  session.forwarding.bytes += commands.bytes.size();
  waiting_.push_back(std::move(commands));
}

void RemoteClient::recall(uint64_t sequence) {
  recalled_ = sequence;
  if (sequence <= executed_) give_back_recalled();
}

void RemoteClient::give_back_recalled() {
  const uint64_t sequence = std::exchange(recalled_, 0);
  const Blocked* wait = session.waits_for.get();
  if (sequence > executed_) {
    refuse_unexecuted();
  } else if (sequence == executed_ && wait != nullptr && wait->unblockable) {
    node_.waits().cancel(session);
    give_back_wait();
  }
}

// Commands that were executed will still be answered. The others were certainly not executed.
void RemoteClient::refuse_unexecuted() {
  if (refused_ != 0) return;
  refused_ = executed_ + 1;
  waiting_.clear();
  session.forwarding.bytes = waiting_offset_ = 0;
  repeat_refusal();
}

void RemoteClient::give_back_wait() {
  refuse_unexecuted();
  // Nothing is executed after a command that waits, so it is the last one that was executed.
  --refused_;
  repeat_refusal();
}

void RemoteClient::repeat_refusal() {
  if (refused_ != 0) links_.send_to_follower(follower, peer::Relay{stream, refused_});
}

// --- Executing.

// Gives back recalled commands, and all commands if this node may no longer execute them.
[[gnu::always_inline]] inline void RemoteClient::give_back_commands(bool allowed) {
  if (session.closing() || !allowed) refuse_unexecuted();
  if (!allowed && session.awaits_key_here()) recalled_ = executed_;
  // A recalled command that only waits for its turn is tried first.
  if (recalled_ != 0 && !(recalled_ > executed_ && may_go_on())) give_back_recalled();
}

[[gnu::always_inline]] inline RemoteClient::Next RemoteClient::work_left() {
  if (may_go_on()) return Next::kMore;
  if (!has_news() || !links_.up(follower)) return Next::kNothing;
  return links_.takes_replies(follower) ? Next::kMore : Next::kNeedsRoom;
}

RemoteClient::Next RemoteClient::serve() {
  session.looked_at();
  const bool allowed = may_execute(cluster_, follower, term_);
  if (allowed) execute_some();
  if (session.state() == SessionState::kClosed) return cut_off();
  give_back_commands(allowed);
  if (session.awaits_key_here()) report_wait();
  if (allowed && session.output.gated()) open_ahead();
  if (has_news() && links_.takes_replies(follower)) relay();
  return work_left();
}

RemoteClient::Next RemoteClient::cut_off() {
  if (!links_.up(follower)) return Next::kNothing;
  links_.send_to_follower(follower, peer::Replies{stream, answered_, {}, /*cut_off=*/true, {}, {}});
  return Next::kCutOff;
}

bool RemoteClient::may_go_on() const {
  if (waiting_.empty() || !session.open()) return false;
  // Several clients that read as fast as they can must fit into maxmemory-clients.
  const uint64_t limit = limit_of_client_buffers(node_.options().values());
  const uint64_t room =
      limit == 0 ? kMaxOutputBytes : std::min<uint64_t>(kMaxOutputBytes, limit / 16);
  return session.output.size() + report_.bytes() + calls_.size() < room;
}

// Of the oldest message that has any. REQUIRES: there is one.
std::string_view RemoteClient::unexecuted() const {
  return std::string_view(waiting_.front().bytes).substr(waiting_offset_);
}

void RemoteClient::execute_some() {
  peer::PackedCommand command;
  size_t prefetched = 0;  // commands whose keys have been prefetched
  // A command may end this node's leadership, and with it what waits here.
  for (size_t done = 0; done < kExecutedBytes && may_go_on() && node_.log().leading();) {
    if (prefetched == 0) prefetched = prefetch_keys();
    --prefetched;
    const peer::Commands& commands = waiting_.front();
    std::string_view rest = unexecuted();
    CHECK(peer::take_command(rest, command));
    if (execute(command, commands.oldest_unanswered) == Execution::kComeAgain) return;
    ++executed_;
    const size_t bytes = commands.bytes.size() - rest.size() - waiting_offset_;
    done += bytes;
    waiting_offset_ += bytes;
    session.forwarding.bytes -= bytes;
    if (!rest.empty()) continue;
    waiting_.pop_front();
    waiting_offset_ = 0;
  }
}

// As for a pipeline of this node's own clients: the next commands then wait for memory at the same
// time, not one after the other. Returns how many it has looked at, one at least.
size_t RemoteClient::prefetch_keys() {
  if (has_lone_command()) return 1;
  KeyBatch batch;
  const size_t commands = gather_keys(batch);
  batch.prefetch(node_.keyspace());
  return commands;
}

size_t RemoteClient::gather_keys(KeyBatch& batch) const {
  const peer::KeysAhead ahead = peer::look_ahead(unexecuted(), batch.room());
  if (batch.accepts(ahead.database)) batch.added(ahead.database, ahead.keys);
  return ahead.commands;
}

Execution RemoteClient::execute(const peer::PackedCommand& command, uint64_t oldest_unanswered) {
  const uint64_t sequence = executed_ + 1;
  const peer::CommandSettings& settings = command.settings;
  if (!command.description.empty()) describe(command.description);
  if (!command.keeps_database) session.database = settings.database;
  session.protocol = settings.protocol;
  session.settings.write_quorum = replication::WriteQuorum(settings.write_quorum);
  // The client's node may not have heard of a new write quorum yet.
  if (!settings.own_quorum) session.settings.write_quorum = cluster_.membership().write_quorum;
  session.settings.rolls_back = settings.rolls_back;
  session.proxy.write_lost_at = command.after_lost_write ? std::optional(begun_at_) : std::nullopt;
  session.proxy.watch_returns_lsn = command.watch_returns_lsn;
  session.proxy.returns_last_ids = command.returns_last_ids;
  session.publisher.message_id = {command.serial == 0 ? 0 : publisher_, command.serial, 0};
  // This node's own clients always get an answer, so their records need not name their commands.
  // Before the cluster serves, its format may have no place for that.
  const bool named = !links_.is_self(follower) && node_.cluster_status().serves();
  if (named) session.proxy.source = {stream, sequence};
  const bool records_reply = named && command.records_reply;
  reply_recorder_.command_begins(sequence, records_reply ? oldest_unanswered : 0);
  report_.command_begins(sequence, command.counted,
                         command.reports_keys && session.proxy.call_report != nullptr);

  if (settings.transaction) return execute_transaction(command.words, command.attachment);
  if (!command.script.empty() && !bodies_are_flushed(node_.scripts(), command.attachment))
    node_.scripts().prepare(*node_.commands().find("eval"), command.script);
  std::string_view words = command.words;
  CHECK(peer::take_words(words, arguments_));
  session.proxy.attachment = command.attachment;
  const Execution execution = node_.execute(session, arguments_);
  session.proxy.attachment = {};
  if (command.waited_us != 0)
    node_.waits().backdate(session, static_cast<int64_t>(command.waited_us));
  return execution;
}

void RemoteClient::describe(std::string_view bytes) {
  peer::ClientDescription description;
  CHECK(peer::unpack_description(bytes, description));
  session.connection.address = std::move(description.address);
  session.name = std::move(description.name);
  session.settings.no_touch = description.no_touch;
  session.settings.no_evict = description.no_evict;
  session.proxy.databases = description.databases;
  command_names_ = std::move(description.command_names);
  node_.access().logins().log_in_remote(session, description.login);
  publisher_ = description.publisher;
  report_.want(description.wanted);
}

Execution RemoteClient::execute_transaction(std::string_view words, std::string_view attachment) {
  session.multi.open = true;
  base::LongLoop loop;
  while (peer::take_words(words, arguments_)) {
    const Command* command = queueable_command(node_, arguments_);
    session.multi.broken |= command == nullptr;
    if (command == nullptr) continue;
    std::vector<std::string>& copies =
        session.multi.queued.emplace_back(QueuedCommand{command, {}}).arguments;
    copies.reserve(arguments_.size());
    for (const std::string_view argument : arguments_) {
      copies.push_back(base::copy_of_long(argument));
      loop.step_over(argument.size());
    }
  }
  if (!attachment.empty())
    remove_flushed_bodies(node_.commands(), node_.scripts(), attachment, session.multi.queued);
  static constexpr std::string_view kExecWords[] = {"EXEC"};
  const Execution execution = node_.execute(session, kExecWords);
  if (execution == Execution::kComeAgain) {
    session.multi.open = session.multi.broken = false;
    session.multi.queued.clear();
  }
  return execution;
}

// --- Relaying.

// Only after this does the follower list its client as blocked.
void RemoteClient::report_wait() {
  if (!session.wait_is_unconfirmed() && std::exchange(reported_wait_, executed_) != executed_)
    report_.add_note(CallReport::Note::kWaits);
}

// In the order of the table in docs/internals/replication.md, Answering ahead.
bool RemoteClient::may_answer_ahead() {
  const RecordLog& log = node_.log();
  if (!cluster_.replica().may_allow_counting(follower)) return false;
  const size_t voters = cluster_.voters();
  if (write_quorum_of(node_.cluster_status(), session).needed(voters) != voters / 2 + 1)
    return false;
  if (node_.region_status().active) return false;
  if (cluster_of(node_).message_sender().holds_messages()) return false;
  if (node_.tracking().holds_broadcasts()) return false;
  if (log.settings_may_be_uncommitted()) return false;
  return !session.waits() &&
         log.waiting_bytes() <= node_.options().values().max_uncommitted_bytes / 2;
}

// Opens the gates that only wait for the commit of this client's writes. The follower then holds
// the replies until it knows of that commit.
void RemoteClient::open_ahead() {
  const storage::Position write = session.last_write;
  if (write <= node_.log().commit() || !may_answer_ahead()) return;
  ReplicaDriver& driver = cluster_of(node_).driver();
  GateView view = driver.gate_view();
  view.commit = write.lsn;
  if (!session.output.open(view)) return;
  ahead_ = write;
  driver.replica().allow_counting(write.lsn);
}

// The report goes with the replies. Only that of a command which waits goes by itself.
bool RemoteClient::has_news() {
  if (!session.output.sendable().empty() || !calls_.empty()) return true;
  if (session.output.gated()) return false;
  report_.take(executed_, calls_);
  return !calls_.empty();
}

// Long replies go in pieces, so that those of other clients need not wait for them.
void RemoteClient::relay() {
  peer::Replies replies;
  replies.stream = stream;
  if (calls_.size() - calls_sent_ < peer::Replies::kMaxBytes) {
    replies.bytes = take_replies(peer::Replies::kMaxBytes);
    report_.take(answered_, calls_);
  }
  replies.calls = calls_.substr(calls_sent_, peer::Replies::kMaxBytes);
  calls_sent_ += replies.calls.size();
  if (calls_sent_ == calls_.size()) {
    calls_sent_ = 0;
    base::clear_for_reuse(calls_, kKeptReportBytes);
  }
  replies.sequence = answered_;
  replies.reflects = reflected();
  replies.after = session.output.sendable().empty() ? std::exchange(ahead_, {}) : ahead_;
  links_.send_to_follower(follower, std::move(replies));
  cluster_.tell_commit();  // the client's next read may be that follower's
}

std::string RemoteClient::take_replies(size_t max_bytes) {
  const std::string_view bytes = session.output.sendable();
  size_t end = 0;
  while (end < std::min(bytes.size(), max_bytes)) {
    if (reply_rest_ == 0) {
      const size_t next = reply_end(bytes, end);
      if (next == std::string_view::npos) {  // no client could make sense of what follows
        session.close_now();
        break;
      }
      reply_rest_ = next - end;
      relays_long_reply_ = reply_rest_ > 2 * max_bytes;
    }
    const size_t taken = std::min(reply_rest_, max_bytes - end);
    end += taken;
    reply_rest_ -= taken;
    if (reply_rest_ != 0) break;
    ++answered_;
    if (std::exchange(relays_long_reply_, false)) break;
  }
  std::string taken(bytes.substr(0, end));
  session.output.sent(end);
  return taken;
}

// With a write quorum below a majority, writes are answered before they are committed. A former
// leader names only what is committed.
storage::Position RemoteClient::reflected() const {
  const storage::Position commit = node_.log().commit();
  const bool leads = cluster_.leads() && cluster_.term() == term_;
  return leads ? std::max(commit, session.reads.seen) : commit;
}

}  // namespace kvorum::server
