#include "server/cluster/forwarding/stream_trace.h"

#include <string_view>

#include "base/long_work.h"
#include "server/cluster/forwarding/reply_span.h"
#include "storage/log/record_output.h"

namespace kvorum::server {

void StreamTrace::command_applied(const storage::RecordView& record, uint64_t sent) {
  const uint64_t own = record.header.source.sequence;
  doubt_through(own);
  if (own <= relayed_through_) return;
  std::string_view replies = storage::output_of(record).replies;
  while (const auto reply = storage::take_reply(replies)) {
    const uint64_t sequence = own - reply->commands_before;
    if (sequence <= relayed_through_ || sequence > sent) continue;
    if (reply_end(reply->bytes, 0) != reply->bytes.size()) continue;
    answers_.insert_or_assign(
        answers_.end(), sequence,
        Answer{{record.header.term, record.header.lsn}, base::copy_of_long(reply->bytes)});
  }
}

void StreamTrace::relayed_through(uint64_t sequence) {
  relayed_through_ = sequence;
  answers_.erase(answers_.begin(), answers_.upper_bound(sequence));
}

// A follower applies after the commit, a leader before it.
bool StreamTrace::complete(const RecordLog& log) const {
  return std::min(log.applied(), log.commit()) >= end_;
}

const StreamTrace::Answer* StreamTrace::committed_answer(const replication::Replica& replica,
                                                         uint64_t sequence) const {
  const auto row = answers_.find(sequence);
  if (row == answers_.end()) return nullptr;
  return replica.committed(row->second.record).value_or(false) ? &row->second : nullptr;
}

}  // namespace kvorum::server
