#include "server/migration/changes/change_cursor.h"

#include "base/text.h"
#include "server/engine/session/session_token.h"
#include "storage/changes/effect_commands.h"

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

}  // namespace

ChangePosition newest_change_position(const RecordLog& log) {
  const SettledRecord settled = newest_settled(log);
  return {cluster_number(log.identity().incarnation), settled.position, settled.hlc};
}

ChangePosition oldest_change_position(const RecordLog& log) {
  return {cluster_number(log.identity().incarnation),
          {Term{0}, log.wal().oldest_lsn().previous()},
          storage::Hlc{0}};
}

Lsn ChangeCursor::needs_after() const {
  return scan_.has_value() && error_.empty() ? scan_->position() : Lsn::max();
}

bool ChangeCursor::confirm(Term term, std::optional<storage::Hlc> stamp) {
  const bool same =
      position_.record.term == term && stamp.value_or(position_.stamp) == position_.stamp;
  if (!same && position_.record.term != Term{0}) error_ = kPositionIsForeign;
  return error_.empty();
}

bool ChangeCursor::begin(const SettledRecord& settled) {
  RecordLog& log = node_.log();
  const auto [term, lsn] = position_.record;
  if (position_.cluster != cluster_number(log.identity().incarnation)) error_ = kPositionIsForeign;
  if (lsn > settled.position.lsn) {
    // A leader has all that was committed in its term or before.
    const bool never = log.leading() && term <= log.term() && lsn > log.last().lsn;
    if (never || term < settled.position.term) error_ = kPositionIsForeign;
    return false;
  }
  const Lsn oldest = log.wal().oldest_lsn();
  Lsn after = lsn;
  if (lsn == settled.position.lsn) {
    confirm(settled.position.term, settled.hlc);
  } else if (lsn >= oldest) {
    after = lsn.previous();  // read() looks at the record itself
  } else if (lsn.next() == oldest) {
    confirm(node_.cluster_interface().term_at(lsn).value_or(term), std::nullopt);
  } else if (error_.empty()) {
    error_ = kPositionIsGone;
  }
  if (error_.empty()) scan_.emplace(node_.host(), log, after);
  return error_.empty();
}

ReadProgress ChangeCursor::read(ChangeReply& reply) {
  // Some milliseconds of work, if no key matches.
  constexpr size_t kMostReadBytes = size_t{2} << 20;
  const SettledRecord settled = newest_settled(node_.log());
  if (!scan_.has_value() && !begin(settled)) {
    return error_.empty() ? ReadProgress::kWaits : ReadProgress::kFailed;
  }
  if (scan_->position() >= settled.position.lsn) return ReadProgress::kAtEnd;
  storage::EffectCommands commands(reply, node_.region_status().shared);
  size_t bytes = 0;
  const auto stop = scan_->read(settled.position.lsn, [&](const storage::RecordView& record) {
    const storage::RecordHeader& header = record.header;
    if (header.lsn == position_.record.lsn) return confirm(header.term, header.stamp.hlc);
    position_ = {position_.cluster, {header.term, header.lsn}, header.stamp.hlc};
    reply.set_origin(position_, header.unix_ms());
    if (!commands.add(record)) {
      error_ = base::concat("ERR the record at lsn ", header.lsn.value(), " is malformed");
    }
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
