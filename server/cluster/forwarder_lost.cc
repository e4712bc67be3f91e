// Forwarded commands whose answers do not come: the log tells which of them were executed, and with
// what reply. docs/replication.md, Commands without an answer.
#include <algorithm>
#include <string_view>
#include <utility>

#include "server/cluster/cluster.h"
#include "server/cluster/forwarder.h"
#include "server/cluster/reply_span.h"
#include "server/engine/node.h"
#include "storage/disk/cluster_version.h"
#include "storage/log/record_output.h"

namespace kvorum::server {

namespace {

constexpr std::string_view kLeaderLost =
    "TIMEOUT The leader was lost; the outcome of the command is unknown.";
constexpr std::string_view kAskAgain =
    "TRYAGAIN The leader was lost before it answered. Ask again.";
constexpr std::string_view kLostTooOften =
    "CLUSTERDOWN The leader was lost each time this command was sent; it has had no effect";
constexpr std::string_view kLostWhileBusy =
    "CLUSTERDOWN The leader was lost after this script had been under way for long; it has had no "
    "effect";

}  // namespace

// --- What the log tells.

// Where orphans are merged, a write that the log lacks may still take effect. The record of a
// command that waits changes a part of a collection, and such records are never merged.
bool Forwarder::shows_in_log(const Item& item) const {
  const bool may_merge = node_.cluster().membership().divergence == replication::Divergence::kMerge;
  return version_ >= storage::kRecordSourceVersion && !item.traits.unlogged &&
         (!may_merge || waits_for_key(item));
}

void Forwarder::command_applied(const storage::RecordView& record) {
  const storage::RecordSource source = record.header.source;
  const auto row = streams_.find(source.stream);
  if (row == streams_.end()) return;
  Trace& trace = row->second->trace;
  trace.in_doubt_through = std::max(trace.in_doubt_through, source.sequence);
  std::string_view replies = storage::output_of(record).replies;
  while (const auto reply = storage::take_reply(replies)) {
    const uint64_t sequence = source.sequence - reply->commands_before;
    if (sequence <= trace.relayed_through || sequence > row->second->sequence) continue;
    if (reply_end(reply->bytes, 0) != reply->bytes.size()) continue;
    trace.answers[sequence] = {{record.header.term, record.header.lsn}, std::string(reply->bytes)};
  }
}

const Forwarder::RecordedAnswer* Forwarder::committed_answer(const Client& client,
                                                             uint64_t sequence) const {
  const auto row = client.trace.answers.find(sequence);
  if (row == client.trace.answers.end()) return nullptr;
  return node_.cluster().replica().committed(row->second.record).value_or(false) ? &row->second
                                                                                 : nullptr;
}

uint64_t Forwarder::newest_executed(Client& client) const {
  const uint64_t in_doubt =
      trace_complete(client) ? client.trace.in_doubt_through : client.sequence;
  uint64_t newest = 0;
  for (Item& item : client.items) {
    const uint64_t sequence = item.forward().sequence;
    if (item.state != State::kSent || sequence > in_doubt) continue;
    if (item.traits.at_most_once || client.trace.answers.contains(sequence)) newest = sequence;
  }
  return newest;
}

uint64_t Forwarder::session_of(storage::RecordSource source) const {
  const auto row = streams_.find(source.stream);
  return row == streams_.end() ? 0 : row->second->session.id;
}

void Forwarder::records_skipped() {
  for (const auto& [id, client] : clients_) client->trace.in_doubt_through = client->sequence;
  recall_waiters();
}

void Forwarder::look_at_version() {
  if (node_.cluster_status().version <= version_) return;
  version_ = node_.cluster_status().version;
  recall_waiters();
}

// A follower applies after the commit, a leader before it.
bool Forwarder::trace_complete(const Client& client) const {
  return std::min(node_.log().applied(), node_.log().commit()) >= client.trace.end;
}

// --- Asking the leader.

bool Forwarder::recall(Client& client) {
  Item& item = client.items.front();
  PeerLink* link = node_.cluster().ready_link(client.leader);
  if (item.state != State::kSent || link == nullptr) return true;  // it is back, or will be
  if (link->version() < peer::Recall::kSince) return false;
  link->send_bulk(peer::Recall{client.stream, item.forward().sequence});
  return true;
}

// The log cannot tell about the commands that were sent so far, and those that wait may still do so
// at the next failover. Once they have come back and were sent again, it can.
void Forwarder::recall_waiters() {
  for (const auto& [id, client] : clients_) {
    for (Item& item : client->items) {
      item.to_recall = item.state == State::kSent && item.traits.at_most_once &&
                       waits_for_key(item) && shows_in_log(item);
    }
    recall_if_due(*client);
  }
}

void Forwarder::recall_if_due(Client& client) {
  if (client.sent > 0 && std::exchange(client.items.front().to_recall, false)) recall(client);
}

void Forwarder::unblock(Session& session, bool with_error) {
  using Unblock = LeaderWait::Unblock;
  Client& client = client_of(session);
  if (!recall(client)) return;
  session.leader_wait.unblock = with_error ? Unblock::kWithError : Unblock::kAsTimeout;
  schedule(client);
}

void Forwarder::input_ended(Session& session) {
  Client& client = client_of(session);
  client.input_ended = true;
  schedule(client);
}

// Only the leader knows whether the command waits or has taken an element. So the connection stays
// open until the leader has answered it or given it back.
void Forwarder::end_wait_of_departed(Client& client) {
  Item& item = client.items.front();
  if (client.session.closing()) return;
  if (!item.keeps_its_place && !node_.cluster().leads()) send_waiting(client);
  if (item.state == State::kAnswered) return deliver(client);
  if (item.state == State::kSent) {
    if (std::exchange(item.recalled_for_good, true) || recall(client)) return;
  }
  close_stream(client);
  client.session.close_when_sent();  // the replies of earlier commands
  client.session.make_ready();
}

// If only a connection was lost, no new term ends the stream. The leader has to.
void Forwarder::ask_for_end(Client& client) {
  const int64_t now_us = node_.clock().patience_us();
  PeerLink* link = node_.cluster().ready_link(client.leader);
  if (link == nullptr || link->full() || now_us < client.trace.ask_us) return;
  // Soon again: the leader cannot answer before its own connection is up, too.
  client.trace.ask_us = now_us + int64_t{1000} * node_.cluster().membership().heartbeat_ms;
  link->send_bulk(peer::Gone{client.stream});
  recall(client);
}

// --- Giving up.

void Forwarder::connection_lost(storage::NodeId peer) {
  for (const auto& [id, client] : clients_) {
    if (client->stream == 0 || client->leader != peer || client->trace.lost) continue;
    stop_taking_answers(*client);
    deliver(*client);
  }
}

void Forwarder::stop_taking_answers(Client& client) {
  const bool log_will_tell = std::any_of(client.items.begin(), client.items.end(), [&](Item& item) {
    const peer::Forward& forward = item.forward();
    return item.state == State::kSent && item.traits.at_most_once &&
           (forward.sequence > client.trace.in_doubt_through || forward.oldest_unanswered != 0);
  });
  if (!log_will_tell) return settle_unanswered(client);
  client.closed = client.trace.lost = true;
  client.give_up_us = deadline_us();
}

// A command that waits outlives any number of leaders, and those behind it have not begun.
void Forwarder::count_loss(Client& client) {
  for (Item& item : client.items) {
    if (item.traits.timeout != TimeoutForm::kNone) break;
    if (item.state == State::kSent) ++item.losses;
  }
}

// A script that ran for so long is not sent again: it may never end, or a client may have killed it
// and been told OK.
bool Forwarder::may_have_been_busy(const Item& item) const {
  const int64_t threshold_ms = node_.options().values().busy_reply_threshold_ms;
  return item.traits.runs_scripts && threshold_ms != 0 &&
         (node_.clock().monotonic_us() - item.sent_us) / 1000 >= threshold_ms;
}

void Forwarder::settle_unanswered(Client& client) {
  count_loss(client);
  const uint64_t executed = newest_executed(client);
  for (Item& item : client.items) {
    if (item.state != State::kSent) continue;
    const uint64_t sequence = item.forward().sequence;
    if (const RecordedAnswer* recorded = committed_answer(client, sequence)) {
      client.session.see(recorded->record);
      take_reply(client, item, recorded->reply);
      ++node_.statistics().replies_from_log;
    } else if (sequence <= executed) {
      // A read that is executed only now might see what the client wrote after it.
      answer(client, item, item.traits.at_most_once ? kLeaderLost : kAskAgain);
    } else if (item.losses >= kMaxLosses) {
      answer(client, item, kLostTooOften);
    } else if (may_have_been_busy(item)) {
      answer(client, item, kLostWhileBusy);
    } else {
      send_again(client, item);
    }
  }
  close_stream(client);
  schedule(client);
}

// A leader that is still there will answer, at the latest when a write's deadline there has passed,
// or when a postponed command (CLIENT PAUSE, no room) can go on. A former leader is given an
// election timeout to answer.
void Forwarder::look_at_unanswered(Client& client) {
  const int64_t now_us = node_.clock().patience_us();
  const bool overdue = now_us >= client.give_up_us;
  if (client.trace.lost) {
    if (trace_complete(client) || overdue || node_.cluster().outage()) {
      return settle_unanswered(client);
    }
    return ask_for_end(client);
  }
  Item& oldest = client.items.front();
  const bool unrecorded =
      oldest.traits.at_most_once && oldest.forward().sequence > client.trace.in_doubt_through;
  if (current(client)) {
    client.give_up_us = kNever;
  } else if (unrecorded && trace_complete(client)) {
    settle_unanswered(client);  // nothing has taken effect, so no answer is worth waiting for
  } else if (overdue) {
    stop_taking_answers(client);
  } else if (client.give_up_us == kNever) {
    client.give_up_us = now_us + int64_t{1000} * node_.cluster().membership().election_timeout_ms;
  }
}

}  // namespace kvorum::server
