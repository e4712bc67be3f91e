// Following: log matching, acknowledging what is durable, rejecting with a hint.
#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/check.h"
#include "replication/replica.h"

namespace kvorum::replication {

using storage::Lsn;
using storage::NodeId;
using storage::Position;
using storage::RecordKind;
using storage::RecordView;
using storage::Term;

void Replica::step_append(const Message& message) {
  CHECK(!leading()) << "two leaders in term " << term();
  if (!is_well_formed(message)) return;
  has_last_copy_ = contradicts_commit(message);
  if (has_last_copy_) return step_down();
  follow(message);
  if (!matches(message.position)) return reject(message);
  const bool appended = accept_records(message);
  const Lsn end =
      message.records.empty() ? message.position.lsn : message.records.back().header.lsn;
  matched_ = std::max(matched_, end);
  commit_to(std::min(message.commit, end));  // 3.5
  count_commit();
  review_doubt();
  if (appended) return;  // acknowledged when it is on disk
  if (message.records.empty() && message.sent_us == 0) return;
  acknowledge();
}

void Replica::learn_commit(Term term, Lsn commit) {
  if (role_ != Role::kFollower || term != this->term() || has_last_copy_) return;
  commit_to(std::min(commit, matched_));
}

// The records follow `position` without a gap, their terms never fall and are not above the
// leader's, and each membership can be read.
bool Replica::is_well_formed(const Message& message) {
  Position before = message.position;
  for (const RecordView& record : message.records) {
    if (record.header.lsn != before.lsn.next()) return false;
    if (record.header.term < before.term || record.header.term > message.term) return false;
    Membership membership;
    if (record.header.kind == RecordKind::kMembership &&
        !decode_membership(record.payload, membership)) {
      return false;
    }
    before = {record.header.term, record.header.lsn};
  }
  return before.term <= message.term;
}

// The leader has another record in the place of a committed one.
bool Replica::contradicts_commit(const Message& message) const {
  const auto differs = [this](Term term, Lsn lsn) {
    return lsn <= commit_.lsn && (term > commit_.term || log_.term_at(lsn).value_or(term) != term);
  };
  for (const RecordView& record : message.records) {
    if (record.header.lsn > commit_.lsn) break;
    if (differs(record.header.term, record.header.lsn)) return true;
  }
  return differs(message.position.term, message.position.lsn);
}

// 3.5. A committed position needs no check: every later leader has it in its log (3.6.3).
bool Replica::matches(Position position) const {
  return position.lsn <= commit_.lsn || log_.contains(position);
}

void Replica::follow(const Message& message) {
  if (role_ != Role::kFollower || leader_ != message.from) {
    CHECK(role_ != Role::kFollower || leader_ == NodeId{0}) << "two leaders in term " << term();
    become_follower(term(), message.from);
    backoffs_.erase(message.from);
  }
  // Also from an append that is rejected.
  leader_commit_ = std::max(leader_commit_, message.commit);
  leader_heard_us_ = now_us_;
  leader_sent_us_ = std::max(leader_sent_us_, message.sent_us);
  restart_election_timer();
  // Only a heartbeat sets the time: appends with records may have been on their way for long.
  const bool prompt = message.records.empty() && message.sent_us != 0;
  if (!prompt || message.wall_us == 0) return;
  time_.follow(message.wall_us);
  term_of_time_ = term();
}

// Skips records that the log has, cuts the log at the first conflict, appends the rest. False if
// nothing was appended.
bool Replica::accept_records(const Message& message) {
  size_t known = 0;
  for (const RecordView& record : message.records) {
    if (record.header.lsn > log_.last().lsn) break;
    const auto ours = log_.term_at(record.header.lsn);  // nullopt: committed and compacted
    if (ours && *ours != record.header.term) {
      const Lsn kept = record.header.lsn.previous();
      cut_log(kept);
      ready_.truncate = log_.last();
      break;
    }
    ++known;
  }
  const auto rest = std::span(message.records).subspan(known);
  if (rest.empty()) return false;
  CHECK(ready_.append.empty()) << "the Ready of an append was not taken";
  ready_.append = rest;
  for (const RecordView& record : rest) {
    log_.append({record.header.term, record.header.lsn});
    if (record.header.kind != RecordKind::kMembership) continue;
    Membership membership;
    CHECK(decode_membership(record.payload, membership));
    enter_membership(record.header.lsn, membership);
  }
  return true;
}

// The newest record that is durable here and known to be in the leader's log: what an ack may
// promise.
Position Replica::durable_match() const {
  const Lsn known = std::max(matched_, commit_.lsn);
  const Lsn lsn = std::min(known, durable_.lsn);
  return {*log_.term_at(lsn), lsn};
}

Message Replica::acknowledgement() const {
  Message ack;
  ack.kind = MessageKind::kAck;
  ack.to = leader_;
  ack.term = term();
  ack.position = durable_match();
  ack.sent_us = leader_sent_us_;
  return ack;
}

void Replica::acknowledge() {
  Message ack = acknowledgement();
  tell_other_voters(ack);
  acknowledged_ = std::max(acknowledged_, ack.position.lsn);
  send(std::move(ack));
}

// Tells the leader the newest record that may still match: not after the position it asked for, not
// of a later term (the optimisation in 5.3 of the Raft paper), and never before what is committed.
void Replica::reject(const Message& message) {
  Message reply;
  reply.kind = MessageKind::kReject;
  reply.to = message.from;
  reply.term = term();
  reply.position = log_.newest_up_to(message.position.term, message.position.lsn);
  if (reply.position.lsn < commit_.lsn) reply.position = commit_;
  // That of the rejected append, not the newest one: a heartbeat may have overtaken the append, and
  // the leader has to know which message was rejected.
  reply.sent_us = message.term == term() ? message.sent_us : 0;
  send(std::move(reply));
}

}  // namespace kvorum::replication
