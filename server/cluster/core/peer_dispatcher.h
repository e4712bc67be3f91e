// Decodes the messages of other members, and hands each to the part of the cluster that it is for.
// Belongs to the loop.
#pragma once

#include <memory>

#include "server/cluster/wire/peer_message.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class Birth;
class BusyNodes;
class ClusterListener;
class ClusterPause;
class ClusterView;
class FileEdits;
class Handshake;
class KeyspaceCheck;
class LeaderWatch;
class LogBorrower;
class LogLender;
class MemberLinks;
class MessageReceiver;
class MessageSender;
class Node;
class NodeRequests;
class OrphanMerge;
class OrphanOffer;
class OwnMembership;
class PeerRenames;
class PeerSessions;
class ReadIndex;
class ReplicaDriver;
class SilenceWatch;
class SnapshotTransfer;
class Standings;
class SubscriberReports;
class VersionKeeper;
class Witnesses;

class PeerDispatcher {
 public:
  // All of these outlive it.
  struct Parts {
    const std::unique_ptr<Birth>& birth;  // made later; null in a standalone node
    PeerSessions& sessions;
    VersionKeeper& versions;
    MemberLinks& member_links;
    OwnMembership& own_membership;
    Handshake& handshake;
    LeaderWatch& leader_watch;
    ReadIndex& read_index;
    SnapshotTransfer& snapshots;
    OrphanMerge& orphan_merge;
    OrphanOffer& orphan_offer;
    SubscriberReports& subscriber_reports;
    MessageSender& message_sender;
    MessageReceiver& message_receiver;
    BusyNodes& busy_nodes;
    NodeRequests& requests;
    SilenceWatch& silence_watch;
    ClusterPause& pause;
    ReplicaDriver& driver;
    Standings& standings;
    Witnesses& witnesses;
    KeyspaceCheck& keyspace_check;
    FileEdits& file_edits;
    PeerRenames& renames;
    LogLender& log_lender;
    LogBorrower& log_borrower;
  };

  PeerDispatcher(Node& node, const ClusterView& cluster, const Parts& parts)
      : node_(node), cluster_(cluster), parts_(parts) {}

  // The listener gets the messages about forwarded commands. Call it before receive().
  void report_to(ClusterListener& listener) { listener_ = &listener; }
  // Until the session has shown which member it is, its messages go to the handshake.
  void receive(Session& session, resp::Arguments arguments);

 private:
  void handle_message(Session& session, resp::Arguments arguments);
  void dispatch(Session& session, peer::Message& message);
  void receive_members(Session& session, const peer::Members& members);
  void receive_standing(const Session& session, const peer::Standing& standing);
  void receive_part(Session& session, const peer::Part& part);
  void receive_alive(const Session& session);
  void receive_birth(Session& session, const peer::Birth& birth);
  void receive_chunk(Session& session, peer::SnapshotChunk& chunk);
  void receive_read_index(Session& session, const peer::ReadIndex& request);
  void receive_read_index(Session& session, const peer::ReadIndexAck& ack);
  void receive_orphans(Session& session, const peer::Orphans& orphans);

  Node& node_;
  const ClusterView& cluster_;
  const Parts parts_;
  ClusterListener* listener_ = nullptr;
};

}  // namespace kvorum::server
