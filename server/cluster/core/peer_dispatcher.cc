#include "server/cluster/core/peer_dispatcher.h"

#include <utility>
#include <variant>

#include "base/text.h"
#include "server/cluster/core/cluster_listener.h"
#include "server/cluster/core/keyspace_check.h"
#include "server/cluster/core/log_borrower.h"
#include "server/cluster/core/peer_renames.h"
#include "server/cluster/core/replica_driver.h"
#include "server/cluster/core/standings.h"
#include "server/cluster/core/witnesses.h"
#include "server/cluster/leadership/leader_watch.h"
#include "server/cluster/leadership/read_index.h"
#include "server/cluster/links/peer_sessions.h"
#include "server/cluster/members/birth.h"
#include "server/cluster/members/handshake.h"
#include "server/cluster/members/member_links.h"
#include "server/cluster/members/own_membership.h"
#include "server/cluster/members/version_keeper.h"
#include "server/cluster/merge/orphan_merge.h"
#include "server/cluster/merge/orphan_offer.h"
#include "server/cluster/pubsub/message_receiver.h"
#include "server/cluster/pubsub/message_sender.h"
#include "server/cluster/pubsub/subscriber_reports.h"
#include "server/cluster/requests/busy_nodes.h"
#include "server/cluster/requests/cluster_pause.h"
#include "server/cluster/requests/node_requests.h"
#include "server/cluster/requests/silence_watch.h"
#include "server/cluster/settings/file_edits.h"
#include "server/cluster/shipping/log_lender.h"
#include "server/cluster/shipping/snapshot_transfer.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/access/access.h"
#include "server/engine/keys/eviction.h"
#include "server/engine/keys/key_usage.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

// One overload set from several lambdas, for std::visit.
template <class... Handler>
struct MessageHandlers : Handler... {
  using Handler::operator()...;
};
template <class... Handler>
MessageHandlers(Handler...) -> MessageHandlers<Handler...>;

}  // namespace

void PeerDispatcher::receive(Session& session, resp::Arguments arguments) {
  if (session.peer != NodeId{0}) return handle_message(session, arguments);
  const auto hello = parts_.handshake.receive(session, arguments, parts_.birth != nullptr);
  if (!hello.has_value()) return;
  parts_.silence_watch.heard(hello->node);
  if (parts_.birth != nullptr) parts_.birth->heard(*hello);
}

void PeerDispatcher::handle_message(Session& session, resp::Arguments arguments) {
  absl::StatusOr<peer::Message> message = peer::decode(cluster_.identity().incarnation, arguments);
  if (!message.ok()) return parts_.handshake.refuse_malformed(session, message.status());
  parts_.silence_watch.heard(session.peer);
  // These come all the time, so they are no sign that an election is under way.
  if (!std::holds_alternative<peer::Subscribers>(*message) &&
      !std::holds_alternative<peer::Leaderless>(*message) &&
      !std::holds_alternative<peer::Request>(*message) &&
      !std::holds_alternative<peer::Answer>(*message)) {
    parts_.sessions.heard(session.peer, node_.clock().monotonic_us());
  }
  dispatch(session, *message);
  if (!std::holds_alternative<peer::Members>(*message)) parts_.driver.forget_members(session);
}

void PeerDispatcher::dispatch(Session& session, peer::Message& message) {
  const MessageHandlers handlers{
      [&](const peer::Hello&) {
        parts_.handshake.refuse_malformed(session,
                                          absl::InvalidArgumentError("HELLO after the handshake"));
      },
      [&](const peer::Members& members) { receive_members(session, members); },
      [&](replication::Message& raft) { parts_.driver.receive(session, raft); },
      [&](const peer::Part& part) { receive_part(session, part); },
      [&](const peer::DirectoryVersion& noted) { parts_.versions.receive(session.peer, noted); },
      [&](const peer::Birth& birth) { receive_birth(session, birth); },
      [&](peer::SnapshotChunk& chunk) { receive_chunk(session, chunk); },
      [&](const peer::SnapshotAck& ack) {
        if (cluster_.started()) parts_.snapshots.handle(session.peer, ack);
      },
      [&](const peer::SnapshotWanted& wanted) {
        if (cluster_.started()) parts_.snapshots.handle(session.peer, wanted);
      },
      [&](const peer::LogWanted& wanted) { parts_.log_lender.receive(session.peer, wanted); },
      [&](const peer::LogRecords& answer) { parts_.log_borrower.receive(session.peer, answer); },
      [&](const peer::Sync& sync) {
        if (cluster_.started()) parts_.driver.sync_for_leader(sync.through);
      },
      [&](const peer::Standing& standing) { receive_standing(session, standing); },
      [&](const peer::Leaderless& report) { parts_.leader_watch.receive(session.peer, report); },
      [&](const peer::Files& files) {
        parts_.file_edits.peer_files().receive(session.peer, files);
      },
      [&](const peer::Edits& edits) { parts_.file_edits.receive(session.peer, edits); },
      [&](const peer::Edited& answer) { parts_.file_edits.receive(answer); },
      [&](const peer::Messages& messages) { parts_.message_receiver.receive(session, messages); },
      [&](const peer::MessagesAck& ack) { parts_.message_sender.receive(session.peer, ack); },
      [&](const peer::ReadIndex& request) { receive_read_index(session, request); },
      [&](const peer::ReadIndexAck& ack) { receive_read_index(session, ack); },
      [&](const peer::Count& count) {
        if (cluster_.started()) parts_.read_index.receive(session.peer, count);
      },
      [&](const peer::Counted& counted) {
        if (cluster_.started()) parts_.read_index.receive(session.peer, counted);
      },
      [&](const peer::Subscribers& report) { parts_.subscriber_reports.receive(session, report); },
      [&](const peer::Used& used) {
        if (cluster_.started()) node_.eviction().usage().note_reported(node_.keyspace(), used.keys);
      },
      [&](const peer::DigestReport& report) {
        parts_.keyspace_check.receive(session.peer, report);
      },
      [&](const peer::Differs& differs) { parts_.keyspace_check.receive(session.peer, differs); },
      [&](const peer::Orphans& orphans) { receive_orphans(session, orphans); },
      [&](const peer::OrphansAck& ack) {
        if (cluster_.started()) parts_.orphan_offer.receive(session.peer, ack);
      },
      [&](const peer::Request& request) {
        parts_.silence_watch.receive(session.peer, request);
        parts_.requests.receive(session, request);
      },
      [&](const peer::Answer& answer) { parts_.requests.receive(session, answer); },
      [&](const peer::Pause& pause) { parts_.pause.receive(session, pause); },
      [&](const peer::Busy& busy) { parts_.busy_nodes.receive(session, busy); },
      [&](const peer::Commands&) { listener_->receive(session, message); },
      [&](const peer::Replies&) { listener_->receive(session, message); },
      [&](const peer::Relay&) { listener_->receive(session, message); },
      [&](const peer::Gone&) { listener_->receive(session, message); },
      [&](const peer::Recall&) { listener_->receive(session, message); },
      [&](const peer::Received&) { listener_->receive(session, message); },
      [&](const peer::Alive&) { receive_alive(session); },
  };
  std::visit(handlers, message);
}

void PeerDispatcher::receive_members(Session& session, const peer::Members& members) {
  parts_.driver.note_members(session, members);
  if (!parts_.member_links.note(members)) return;
  if (!cluster_.started()) return parts_.member_links.review();
  if (members.lsn <= cluster_.replica().membership_lsn()) return;
  if (!cluster_.leads() && members.membership.find(cluster_.identity().node) == nullptr) {
    parts_.own_membership.told_removed(session.peer);
    parts_.driver.step_down();
  }
  parts_.own_membership.update();
  parts_.member_links.review();
}

void PeerDispatcher::receive_standing(const Session& session, const peer::Standing& standing) {
  parts_.standings.receive(session.peer, standing);
  // At once, as the next message may be from that node as a caretaker.
  parts_.witnesses.update();
  parts_.renames.update();  // before that node can be known as the leader, and be sent commands
  parts_.driver.update_status();
}

void PeerDispatcher::receive_part(Session& session, const peer::Part& part) {
  // A long append arrives in parts for a while, so a part counts as a sign of the leader. Other
  // messages do not count: a former leader still relays replies.
  if (cluster_.started()) {
    parts_.driver.advance_time();
    parts_.driver.replica().heard_from_leader(session.peer, cluster_.term());
  }
  peer::PartAssembler* whole = parts_.sessions.add_part(session, part);
  if (whole == nullptr) return;
  handle_message(session, whole->arguments());
  whole->release();
}

void PeerDispatcher::receive_alive(const Session& session) {
  if (!cluster_.started()) return;
  parts_.driver.advance_time();
  parts_.driver.replica().heard_alive(session.peer);
  parts_.driver.do_ready();
}

void PeerDispatcher::receive_birth(Session& session, const peer::Birth& birth) {
  if (parts_.birth == nullptr) return;
  if (absl::Status status = parts_.birth->received(birth); !status.ok()) {
    node_.host().log(LogLevel::kWarning,
                     base::concat("node ", session.peer.value(), ": ", status.message()));
    if (absl::IsAlreadyExists(status)) parts_.handshake.shut_out(session, status);
  }
}

void PeerDispatcher::receive_chunk(Session& session, peer::SnapshotChunk& chunk) {
  if (!cluster_.started()) return;
  parts_.driver.advance_time();
  parts_.driver.replica().heard_from_leader(session.peer, chunk.term);
  parts_.snapshots.handle(session.peer, std::move(chunk));
}

void PeerDispatcher::receive_read_index(Session& session, const peer::ReadIndex& request) {
  if (!cluster_.started()) return;
  parts_.driver.advance_time();
  parts_.read_index.receive(session, request);
  parts_.driver.do_ready();
}

void PeerDispatcher::receive_read_index(Session& session, const peer::ReadIndexAck& ack) {
  if (!cluster_.started()) return;
  // While records are in flight, the leader tells its commit only with the next of them.
  if (!ack.refused) parts_.driver.replica().learn_commit(ack.term, ack.index);
  if (ack.time_us != 0) parts_.driver.replica().learn_time(ack.term, ack.time_us);
  parts_.read_index.receive(session.peer, ack);
  // At once, as the next message may change the users, and new logins would count as stale.
  Logins& logins = node_.access().logins();
  if (logins.any_unverified()) logins.update_sure_until();
}

void PeerDispatcher::receive_orphans(Session& session, const peer::Orphans& orphans) {
  if (!cluster_.started()) return;
  parts_.driver.advance_time();
  parts_.orphan_merge.receive(session, orphans);
}

}  // namespace kvorum::server
