// One replica whose inputs the test gives by hand: for rules that one message shows.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "replication/replica.h"

namespace kvorum::replication {

inline storage::Position at(uint64_t term, uint64_t lsn) {
  return {storage::Term{term}, storage::Lsn{lsn}};
}

inline storage::InstanceId instance_of(uint16_t id) {
  storage::InstanceId instance;
  instance.fill(static_cast<uint8_t>(id));
  return instance;
}

// Node 1 of `voters`, whose log has records of these terms. Its membership binds instances.
inline ReplicaStart start_of(uint16_t voters, const std::vector<uint64_t>& terms = {}) {
  ReplicaStart start;
  start.id = storage::NodeId{1};
  start.seed = 7;
  start.now_us = 1'000'000;
  start.newborn = true;
  start.lease_based_reads = true;
  start.instance = instance_of(1);
  for (uint16_t id = 1; id <= voters; ++id) {
    start.membership.members.push_back(
        {storage::NodeId{id}, "n" + std::to_string(id), instance_of(id), true});
  }
  for (const uint64_t term : terms) {
    start.log.append({storage::Term{term}, start.log.last().lsn.next()});
    start.hard_state.term = storage::Term{term};
  }
  return start;
}

class LoneReplica {
 public:
  explicit LoneReplica(ReplicaStart start) : now_us_(start.now_us), replica_(std::move(start)) {}

  Replica& operator*() { return replica_; }
  Replica* operator->() { return &replica_; }

  void pass(int64_t milliseconds) {
    now_us_ += milliseconds * 1000;
    replica_.read_clocks(now_us_, now_us_ + wall_offset_us_);
    replica_.tick();
  }
  // The loop has not run for so long: neither the clock nor messages were read.
  void oversleep(int64_t milliseconds) {
    replica_.overslept(milliseconds * 1000);
    pass(milliseconds);
  }
  int64_t now_us() const { return now_us_; }
  // Sets the wall clock this far ahead of the monotonic one; at first they are equal.
  void set_wall_clock(int64_t ahead_us) {
    wall_offset_us_ = ahead_us;
    pass(0);
  }

  // Passes a message from node `from`, with the instance that the membership binds.
  void step(uint16_t from, Message message) { step(from, instance_of(from), std::move(message)); }
  void step(uint16_t from, const storage::InstanceId& instance, Message message) {
    message.from = storage::NodeId{from};
    stepped_ = std::move(message);
    replica_.step(stepped_, instance);
  }
  void persist() { replica_.persisted(replica_.log().last(), replica_.hard_state()); }

  // Takes the Ready, and returns all messages that are sent once the disk has finished.
  std::vector<Message> sent() {
    persist();
    replica_.send_read_round();
    Ready ready = replica_.ready();
    std::vector<Message> all = std::move(ready.send_now);
    for (Message& message : ready.send_after_save) all.push_back(std::move(message));
    persist();
    return all;
  }
  std::vector<Message> sent(MessageKind kind) {
    std::vector<Message> of_kind;
    for (Message& message : sent()) {
      if (message.kind == kind) of_kind.push_back(std::move(message));
    }
    return of_kind;
  }

  // Campaigns, wins with the votes of `voters`, and proposes the no-op.
  void win(const std::vector<uint16_t>& voters) {
    campaign(voters);
    const storage::Term term = replica_.term();
    for (const uint16_t voter : voters) step(voter, vote(term, attempt_));
    lead();
  }
  // Campaigns as win() does, up to the real vote requests.
  void campaign(const std::vector<uint16_t>& voters) {
    pass(600);
    for (const Message& request : sent(MessageKind::kVoteRequest)) attempt_ = request.sent_us;
    for (const uint16_t voter : voters) {
      Message answer = vote(replica_.term().next(), attempt_);
      answer.pre_vote = true;
      step(voter, answer);
    }
    for (const Message& request : sent(MessageKind::kVoteRequest)) attempt_ = request.sent_us;
  }
  void lead() {
    sent();
    if (replica_.leading()) propose();
    sent();
  }
  void propose() { replica_.propose({replica_.term(), replica_.log().last().lsn.next()}); }
  int64_t attempt() const { return attempt_; }

  static Message vote(storage::Term term, int64_t attempt) {
    Message message;
    message.kind = MessageKind::kVoteReply;
    message.term = term;
    message.granted = true;
    message.sent_us = attempt;
    return message;
  }
  static Message vote_request(uint64_t term, storage::Position last) {
    Message message;
    message.kind = MessageKind::kVoteRequest;
    message.term = storage::Term{term};
    message.position = last;
    message.sent_us = 1;
    return message;
  }
  // An append with records of `terms` after `before`.
  static Message append(uint64_t term, storage::Position before,
                        const std::vector<uint64_t>& terms = {}, uint64_t commit = 0) {
    Message message;
    message.kind = MessageKind::kAppend;
    message.term = storage::Term{term};
    message.position = before;
    message.commit = storage::Lsn{commit};
    message.sent_us = 500;
    storage::Lsn lsn = before.lsn;
    for (const uint64_t each : terms) {
      storage::RecordView record;
      record.header.lsn = ++lsn;
      record.header.term = storage::Term{each};
      message.records.push_back(record);
    }
    return message;
  }
  static Message ack(uint64_t term, storage::Position durable, int64_t sent_us = 0) {
    Message message;
    message.kind = MessageKind::kAck;
    message.term = storage::Term{term};
    message.position = durable;
    message.sent_us = sent_us;
    return message;
  }

 private:
  int64_t now_us_;
  int64_t wall_offset_us_ = 0;
  int64_t attempt_ = 0;
  Replica replica_;
  Message stepped_;
};

// Node 1 as leader of `voters`, in the term after the last of `terms`, with its no-op on its own
// disk.
inline LoneReplica leader_of(uint16_t voters, const std::vector<uint64_t>& terms = {}) {
  LoneReplica replica(start_of(voters, terms));
  std::vector<uint16_t> others;
  for (uint16_t id = 2; id <= voters / 2 + 1; ++id) others.push_back(id);
  replica.win(others);
  return replica;
}

inline const Progress& progress(LoneReplica& leader, uint16_t id) {
  return leader->progress().at(storage::NodeId{id});
}

inline constexpr size_t kRecordBytes = 100, kWideWindow = SIZE_MAX;

// Ships everything, `records` in each message; returns the number of messages.
inline size_t ship(LoneReplica& leader, uint16_t id, uint64_t records = 1,
                   size_t window_bytes = kWideWindow) {
  size_t messages = 0;
  while (const auto shipment = leader->shipment(storage::NodeId{id}, window_bytes)) {
    const storage::Lsn wanted{shipment->first.value() + records - 1};
    leader->append_message(storage::NodeId{id}, *shipment, std::min(wanted, shipment->last),
                           records * kRecordBytes);
    ++messages;
  }
  return messages;
}

// Whether it has answered one vote request, and granted the vote.
inline bool granted(LoneReplica& voter) {
  const auto replies = voter.sent(MessageKind::kVoteReply);
  return replies.size() == 1 && replies[0].granted;
}

inline Message pre(Message message) {
  message.pre_vote = true;
  return message;
}

}  // namespace kvorum::replication
