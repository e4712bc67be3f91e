#include "server/cluster/remote_sessions.h"

#include <algorithm>
#include <utility>

#include "server/cluster/cluster.h"
#include "server/cluster/forwarded_command.h"
#include "server/cluster/forwarder.h"
#include "server/cluster/reply_span.h"
#include "server/engine/node.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {

using storage::NodeId;
using storage::Position;
using storage::Term;

static_assert(ReplyRecorder::kMaxEarlier >= Forwarder::kMaxCommands);

RemoteSessions::~RemoteSessions() = default;

bool RemoteSessions::may_execute(Term term) const {
  return node_.cluster().leads() && node_.cluster().term() == term;
}

void RemoteSessions::receive(const Session& from, peer::Forward forward) {
  const auto row = clients_.find({from.peer, forward.client});
  if (row == clients_.end()) {
    if (forward.sequence != 1 || !may_execute(forward.term)) {
      refuse(from.peer, forward.client, forward.sequence);
      return;
    }
    RemoteClient& client = begin(from, forward);
    client.waiting.push_back(std::move(forward));
    schedule(client);
    return;
  }
  RemoteClient& client = *row->second;
  if (client.refused != 0) return;  // it has been told
  const bool follows = client.link == from.id && forward.sequence == client.received + 1;
  const bool has_room = client.waiting.size() < Forwarder::kMaxCommands;
  if (!follows || forward.term != client.term || !has_room) {
    refuse_unexecuted(client);
    return;
  }
  client.received = forward.sequence;
  client.waiting.push_back(std::move(forward));
  schedule(client);
}

void RemoteSessions::receive(const Session& from, const peer::Gone& gone) {
  const auto row = clients_.find({from.peer, gone.client});
  if (row != clients_.end()) end(row);
}

void RemoteSessions::receive(const Session& from, const peer::Recall& recall) {
  const auto row = clients_.find({from.peer, recall.client});
  if (row == clients_.end()) {
    // The stream cannot begin later either: its first command was sent before this message, or on a
    // connection that this one has replaced.
    PeerLink* link = node_.cluster().ready_link(from.peer);
    if (link == nullptr || !node_.cluster().leads()) return;
    link->send_bulk(peer::Relay{recall.client, peer::Relay::kEnded, node_.log().last(), false, {}});
    return;
  }
  RemoteClient& client = *row->second;
  client.recalled = recall.sequence;
  // A command that has arrived in the same turn gets its chance to find an element first.
  if (recall.sequence > client.received - client.waiting.size()) return schedule(client);
  give_back_recalled(client);
}

void RemoteSessions::give_back_recalled(RemoteClient& client) {
  const uint64_t sequence = std::exchange(client.recalled, 0);
  if (client.refused != 0) return;
  const uint64_t executed = client.received - client.waiting.size();
  const Blocked* wait = client.session.waits_for.get();
  if (sequence > executed) {
    refuse_unexecuted(client);
  } else if (sequence == executed && wait != nullptr && wait->unblockable) {
    node_.waits().cancel(client.session);
    give_back_wait(client);
  }
}

RemoteClient& RemoteSessions::begin(const Session& from, const peer::Forward& forward) {
  auto client = std::make_unique<RemoteClient>(*this, node_.log());
  client->follower = from.peer;
  client->stream = forward.client;
  client->link = from.id;
  client->term = forward.term;
  client->received = 1;
  Session& session = client->session;
  session.remote = client.get();
  session.reply_recorder = &client->reply_recorder;
  session.authenticated = true;
  // The strictest level, whatever the client has asked for.
  session.consistency = Consistency::kLinearizable;
  session.address = from.address;
  session.created_us = session.last_interaction_us = node_.clock().monotonic_us();
  // What the client wrote before is not known here, so its WAIT waits for the whole log.
  session.last_write = node_.log().last();
  return *(clients_[{from.peer, forward.client}] = std::move(client));
}

RemoteSessions::Clients::iterator RemoteSessions::end(Clients::iterator row) {
  std::erase(scheduled_, row->first);
  node_.disconnect(row->second->session);
  return clients_.erase(row);
}

template <class Predicate>
void RemoteSessions::end_where(const Predicate& over) {
  for (auto row = clients_.begin(); row != clients_.end();) {
    row = over(*row->second) ? end(row) : std::next(row);
  }
}

void RemoteSessions::link_ready(NodeId follower) {
  for (const auto& [key, client] : clients_) {
    if (key.first != follower) continue;
    if (client->refused != 0) refuse(follower, client->stream, client->refused);
    schedule(*client);
  }
}

void RemoteSessions::link_lost(NodeId follower) {
  // The follower may have noticed the loss first, and begun streams since. It learns that those
  // end, too, from the end of its own connection.
  for (const auto& [key, client] : clients_) {
    if (key.first != follower) continue;
    const auto inbound = node_.sessions().find(client->link);
    if (inbound != node_.sessions().end()) inbound->second->close_now();
  }
  end_where([&](const RemoteClient& client) { return client.follower == follower; });
}

void RemoteSessions::peer_session_closed(const Session& closed) {
  end_where([&](const RemoteClient& client) { return client.link == closed.id; });
}

void RemoteSessions::leader_changed() {
  for (const auto& [key, client] : clients_) schedule(*client);
}

void RemoteSessions::schedule(RemoteClient& client) {
  if (client.scheduled) return;
  client.scheduled = true;
  scheduled_.emplace_back(client.follower, client.stream);
}

void RemoteSessions::end_turn() {
  for (const Key& key : std::exchange(scheduled_, {})) {
    const auto row = clients_.find(key);
    if (row != clients_.end()) serve(*row->second);
  }
}

void RemoteSessions::serve(RemoteClient& client) {
  client.scheduled = false;
  Session& session = client.session;
  session.looked_at();
  while (!client.waiting.empty() && session.open()) {
    if (!may_execute(client.term)) break;
    const peer::Forward& next = client.waiting.front();
    session.database = std::min<int>(next.database, storage::kDatabaseCount - 1);
    session.protocol = next.protocol == 3 ? resp::Protocol::kResp3 : resp::Protocol::kResp2;
    session.write_quorum = replication::WriteQuorum(next.write_quorum);
    session.rolls_back = next.rolls_back;
    // By the membership in force: the follower may know that it is committed before a new leader
    // does, and then relies on the name.
    const uint32_t version = node_.cluster().membership().version;
    session.source_version = version;
    if (version >= storage::kRecordSourceVersion) session.source = {client.stream, next.sequence};
    const bool records_reply = version >= storage::kRecordOutputVersion;
    client.reply_recorder.command_begins(next.sequence, records_reply ? next.oldest_unanswered : 0);
    if (execute_forwarded(node_, session, next) == Execution::kComeAgain) break;
    client.waiting.pop_front();
  }
  if (session.closing() || !may_execute(client.term)) refuse_unexecuted(client);
  if (client.recalled != 0) give_back_recalled(client);
  relay_output(client);
}

void RemoteSessions::relay_output(RemoteClient& client) {
  OutputQueue& output = client.session.output;
  const std::string_view bytes = output.sendable();
  if (bytes.empty()) return;
  PeerLink* link = node_.cluster().ready_link(client.follower);
  if (link == nullptr) return;  // link_ready() tries again
  if (link->full()) {
    schedule(client);
    return;
  }
  ReplyBatch batch = batch_replies(bytes, peer::kMaxMessageBytes - peer::kPartBytes);
  client.answered += batch.replies;
  if (batch.replies > 0 && batch.consumed < bytes.size()) schedule(client);
  peer::Relay relay;
  relay.client = client.stream;
  relay.sequence = client.answered;
  relay.reflects = node_.log().commit();
  // With a write quorum below a majority, writes are answered before they are committed. A former
  // leader names only what is committed.
  if (may_execute(client.term)) relay.reflects = std::max(relay.reflects, client.session.seen);
  relay.bytes = std::move(batch.bytes);
  output.sent(batch.consumed);
  link->send_bulk(std::move(relay));
  node_.cluster().tell_commit();  // the client's next read may be that follower's
}

// Commands that were executed will still be answered. The others were certainly not executed, and
// are refused.
void RemoteSessions::refuse_unexecuted(RemoteClient& client) {
  if (client.refused != 0) return;
  client.refused = client.received - client.waiting.size() + 1;
  client.waiting.clear();
  refuse(client.follower, client.stream, client.refused);
}

void RemoteSessions::give_back_wait(RemoteClient& client) {
  refuse_unexecuted(client);
  // Nothing is executed after a command that waits, so it is the last one that was executed.
  refuse(client.follower, client.stream, --client.refused);
}

void RemoteSessions::refuse(NodeId follower, uint64_t stream, uint64_t sequence) {
  PeerLink* link = node_.cluster().ready_link(follower);
  if (link == nullptr) return;  // link_ready() repeats it, or the follower gives up by itself
  peer::Relay relay;
  relay.client = stream;
  relay.sequence = sequence;
  relay.refused = true;
  link->send_bulk(std::move(relay));
}

}  // namespace kvorum::server
