// The messages between replicas. server/cluster/wire/peer_message.h has their encoding. Plain
// values.
#pragma once

#include <cstdint>
#include <vector>

#include "storage/disk/types.h"
#include "storage/log/record.h"

namespace kvorum::replication {

struct Membership;

enum class MessageKind : uint8_t {
  kVoteRequest,  // a vote, a pre-vote (dissertation 9.6), or a vote in a leadership transfer (3.10)
  kVoteReply,
  kAppend,      // records after `position`; without records: a heartbeat
  kAck,         // durable up to `position`; counts only in this term
  kReject,      // the append does not fit this log; `position`: where the logs may still match
  kTimeoutNow,  // campaign at once: the leader hands over leadership (dissertation 3.10)
  kCountable,   // followers may count the commit up to `countable`; the leader is durable up to
                // `position`
};

struct Message {
  MessageKind kind = MessageKind::kAppend;
  storage::NodeId from{0}, to{0};
  // The sender's term. In a pre-vote request, and in a reply that grants it: the term it would
  // campaign in.
  storage::Term term{0};
  // kVoteRequest: the end of the candidate's log. kVoteReply: the end of the voter's log. kAppend:
  // the record before the first one sent. kAck: durable at the follower and known to match the
  // leader's log. kReject: the newest record that may still match.
  storage::Position position;
  // kAck: how far the follower's log is synced, if that is less than `position` (fsync everysec
  // or never). The driver sets it.
  storage::Lsn synced = storage::Lsn::max();
  // kAppend: the leader's commit index. The receiver applies it only as far as this message proves
  // that the logs match.
  storage::Lsn commit{0};
  storage::Lsn countable{0};  // kCountable, which has `commit` too
  // kAppend: the leader's monotonic clock at sending; 0, without records: only tells the commit
  // index and is not answered. kAck: the newest such reading that this follower has received in
  // this term; the lease counts from it. kReject: that of the rejected append. kVoteRequest:
  // identifies the candidate's attempt. kVoteReply: that of the request.
  int64_t sent_us = 0;
  // The sender's wall clock at sending. kAppend: the cluster's time of day, as the leader has it
  // (cluster_time.h). 0: not known.
  int64_t wall_us = 0;
  // kAppend without records: must be sent after the appends before it, however long they are. Not
  // transmitted.
  bool in_order = false;
  // kVoteReply: the cluster's time of day, as the voter has it. 0: not known.
  int64_t time_us = 0;
  bool pre_vote = false;  // kVoteRequest, kVoteReply
  bool granted = false;   // kVoteReply
  bool transfer = false;  // kVoteRequest: the leader asked for it, so voters need not protect it
  bool everyone =
      false;  // kVoteRequest: every voter has answered the pre-vote, and no log is
              // newer than the candidate's (docs/internals/replication.md, Doubtful voters)
  // kVoteRequest: the membership in force at the candidate and the lsn of its record, if that is
  // committed; else null. Must outlive the call of Replica::step.
  const Membership* membership = nullptr;
  storage::Lsn membership_lsn{0};
  // kVoteReply: refused only because this voter may have acknowledged records up to here and lost
  // them. The largest possible position: it does not know how far. Zeros: not refused for that.
  storage::Position claim;
  // kAppend: views into bytes that live until the Ready taken after Replica::step is done.
  std::vector<storage::RecordView> records;
};

}  // namespace kvorum::replication
