// Learns from the log which of a client's commands to one leader (a "stream") were executed, and
// with what reply, in case that leader never answers. See docs/internals/replication.md, Commands
// without an answer. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/container/btree_map.h"
#include "replication/replica.h"
#include "server/engine/log/record_log.h"
#include "storage/disk/types.h"
#include "storage/log/record.h"

namespace kvorum::server {

class StreamTrace {
 public:
  struct Answer {
    storage::Position record;  // not committed yet, if this node has applied it to become leader
    std::string reply;
  };

  // A command is executed in its term or not at all.
  explicit StreamTrace(storage::Term term = storage::Term{0})
      : end_{term.next(), storage::Lsn{0}} {}

  // `sent`: the highest sequence number sent in the stream.
  void command_applied(const storage::RecordView& record, uint64_t sent);
  // The commands up to this one may have had an effect that no record here will show.
  void doubt_through(uint64_t sequence) {
    in_doubt_through_ = std::max(in_doubt_through_, sequence);
  }
  // The leader has said that the stream has no record after this one.
  void ends_by(storage::Position position) { end_ = std::min(end_, position); }
  // The leader has answered the commands up to this one.
  void relayed_through(uint64_t sequence);

  uint64_t oldest_unanswered() const { return relayed_through_ + 1; }
  // Commands up to this sequence number may have taken effect: the last of them has a log record,
  // or its effect would not show in the log.
  uint64_t in_doubt_through() const { return in_doubt_through_; }
  // All records of the stream that will ever be committed have been seen.
  bool complete(const RecordLog& log) const;
  bool has_answer(uint64_t sequence) const { return answers_.contains(sequence); }
  // Null unless a committed record has the reply.
  const Answer* committed_answer(const replication::Replica& replica, uint64_t sequence) const;

 private:
  uint64_t in_doubt_through_ = 0, relayed_through_ = 0;
  storage::Position end_;
  absl::btree_map<uint64_t, Answer> answers_;  // of commands after relayed_through_
};

}  // namespace kvorum::server
