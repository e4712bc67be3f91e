#include "server/migration/changes/change_cursor.h"

#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/session/session_token.h"
#include "storage/changes/effect_commands.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using storage::Lsn;
using storage::Term;

namespace {

constexpr std::string_view kPositionIsGone =
    "NOPOSITION This node's log does not go back to the position: ask another node, or begin with "
    "SNAPSHOT. keep-for says how long the log is kept.";
constexpr std::string_view kPositionIsForeign =
    "NOPOSITION The position is of another cluster, or of a history that was given up: begin with "
    "SNAPSHOT.";
constexpr std::string_view kPartIsUnknown =
    "NOPOSITION The position is inside a large record, which this node cuts into other parts: ask "
    "the node that gave it, with the same options, or begin with SNAPSHOT.";

std::string record_is_malformed(Lsn lsn) {
  return base::concat("ERR the record at lsn ", lsn.value(), " is malformed");
}

}  // namespace

ChangePosition newest_change_position(const RecordLog& log) {
  const SettledRecord settled = newest_settled(log);
  return {cluster_number(log.disk().identity().incarnation), settled.position, settled.hlc};
}

ChangePosition oldest_change_position(const RecordLog& log) {
  return {cluster_number(log.disk().identity().incarnation),
          {Term{0}, log.wal().oldest_lsn().previous()},
          storage::Hlc{0}};
}

bool ChangeCursor::confirm(Term term, std::optional<storage::Hlc> stamp) {
  const bool same =
      position_.record.term == term && stamp.value_or(position_.stamp) == position_.stamp;
  if (!same && position_.record.term != Term{0}) error_ = kPositionIsForeign;
  return error_.empty();
}

bool ChangeCursor::begin(const SettledRecord& settled) {
  RecordLog& log = task_.log;
  const auto [term, lsn] = position_.record;
  if (position_.cluster != cluster_number(log.disk().identity().incarnation))
    error_ = kPositionIsForeign;
  if (lsn > settled.position.lsn) {
    // A leader has all that was committed in its term or before.
    const bool never = log.leading() && term <= log.term() && lsn > log.last().lsn;
    if (never || term < settled.position.term) error_ = kPositionIsForeign;
    return false;
  }
  const Lsn oldest = log.wal().oldest_lsn();
  Lsn after = lsn;
  if (lsn == settled.position.lsn && position_.inside == 0) {
    confirm(settled.position.term, settled.hlc);
  } else if (lsn >= oldest) {
    after = lsn.previous();  // read() looks at the record itself
  } else if (position_.passed().next() == oldest) {
    confirm(task_.cluster->quorum().term_at(lsn).value_or(term), std::nullopt);
  } else if (error_.empty()) {
    error_ = kPositionIsGone;
  }
  if (error_.empty()) scan_.emplace(task_.host, log, after);
  return error_.empty();
}

ReadProgress ChangeCursor::read(ChangeReply& reply) {
  const ReadProgress progress = read_next(reply);
  const std::optional<std::string>& key = reply.key_without_command();
  if (!key.has_value()) return progress;
  error_ = base::concat("NOPOSITION The log does not have the new value of \"", *key,
                        "\": begin with SNAPSHOT.");
  large_ = nullptr;
  return ReadProgress::kFailed;
}

ReadProgress ChangeCursor::read_next(ChangeReply& reply) {
  if (large_ != nullptr && large_->for_server() != reply.is_server()) {  // another consumer's
    large_ = nullptr;
    scan_.reset();
  }
  const SettledRecord settled = newest_settled(task_.log);
  if (!scan_.has_value() && !begin(settled)) {
    return error_.empty() ? ReadProgress::kWaits : ReadProgress::kFailed;
  }
  if (large_ != nullptr) return read_part(reply);
  const ReadProgress progress = read_records(settled, reply);
  if (large_ == nullptr || progress == ReadProgress::kFailed) return progress;
  return reply.empty() ? read_part(reply) : ReadProgress::kMore;
}

ReadProgress ChangeCursor::read_part(ChangeReply& reply) {
  const LargeRecord::Given given = large_->give_part(next_part_, reply);
  if (given == LargeRecord::Given::kNotYet) return ReadProgress::kWaits;
  if (given == LargeRecord::Given::kNoSuchPart) error_ = kPartIsUnknown;
  if (given == LargeRecord::Given::kMalformed) error_ = record_is_malformed(next_part_.record.lsn);
  if (!error_.empty() || next_part_.inside == 0) large_ = nullptr;
  if (!error_.empty()) return ReadProgress::kFailed;
  position_ = next_part_;
  return ReadProgress::kMore;
}

ReadProgress ChangeCursor::read_records(const SettledRecord& settled, ChangeReply& reply) {
  // Some milliseconds of work, if no key matches.
  constexpr size_t kMostReadBytes = size_t{2} << 20;
  if (scan_->position() >= settled.position.lsn) return ReadProgress::kAtEnd;
  storage::EffectCommands commands(reply, task_.regions().shared);
  size_t bytes = 0;
  const auto stop = scan_->read(settled.position.lsn, [&](const storage::RecordView& record) {
    const storage::RecordHeader& header = record.header;
    const ChangePosition after{position_.cluster, {header.term, header.lsn}, header.stamp.hlc};
    if (header.lsn == position_.record.lsn) {
      if (!confirm(header.term, header.stamp.hlc)) return false;
      if (position_.inside == 0) return true;
    }
    const auto add_all = [&] {
      if (!commands.add(record)) error_ = record_is_malformed(header.lsn);
    };
    // A short record can make a long reply too: each entry of a stream repeats the key.
    if (position_.inside != 0 || is_large_record(record, reply) ||
        !reply.add_whole_record(after, header.unix_ms(), add_all)) {
      if (header.kind != storage::RecordKind::kEffects) error_ = kPartIsUnknown;
      if (error_.empty()) large_ = large_records_.open(record, reply.is_server());
      next_part_ = after;
      next_part_.inside = position_.inside;
      return false;
    }
    position_ = after;
    bytes += record.bytes.size();
    return error_.empty() && !reply.full() && bytes < kMostReadBytes;
  });
  if (absl::IsNotFound(scan_->status())) {
    error_ = kPositionIsGone;
  } else if (!scan_->status().ok()) {
    error_ = base::concat("ERR this node cannot read its log: ", scan_->status().message());
  }
  if (!error_.empty()) return ReadProgress::kFailed;
  if (stop == LogScan::Stop::kWaits) return ReadProgress::kWaits;
  return stop == LogScan::Stop::kAtEnd ? ReadProgress::kAtEnd : ReadProgress::kMore;
}

}  // namespace kvorum::server
