#include "tools/log_walk.h"

#include "base/text.h"
#include "tools/archive_log.h"
#include "tools/live_directory.h"
#include "tools/log_cursor.h"

namespace kvorum::tools {
namespace {

absl::Status visit_with_effects(const storage::RecordView& record, LogVisitor& visitor) {
  visitor.record(record);
  if (record.header.kind != storage::RecordKind::kEffects) return absl::OkStatus();
  storage::Effect effect;
  for (std::string_view rest = record.payload; !rest.empty(); visitor.effect(effect)) {
    if (decode_effect(rest, effect)) continue;
    return absl::DataLossError(
        base::concat("record ", record.header.lsn.value(), " has a malformed effect"));
  }
  return absl::OkStatus();
}

// Visits the records after `last`, and advances that.
absl::Status walk_cursor(LogCursor& log, const std::string& directory, const LogWalk& walk,
                         storage::Lsn& last) {
  const bool has_start = walk.window.since.lsn || walk.window.since.unix_ms;
  walk.progress.begin(directory, log.progress().bytes_total);
  while (true) {
    const auto record = log.next();
    if (!record.ok() || *record == nullptr) return record.status();
    walk.progress.reach(log.progress().bytes_read);
    const storage::RecordHeader& header = (*record)->header;
    if (header.lsn <= last) continue;
    const storage::Lsn previous{header.lsn.value() - 1};
    if (previous > last && (has_start || last > storage::Lsn{0}) &&
        walk.window.overlaps(last.next(), previous, 0, header.unix_ms())) {
      walk.warn(base::concat(directory, ": lacks the log of lsn ", last.next().value(), " to ",
                             previous.value(), ", until ", storage::time_text(header.unix_ms())));
    }
    last = header.lsn;
    if (!walk.window.contains(header)) continue;
    if (absl::Status status = visit_with_effects(**record, walk.visitor); !status.ok()) {
      return status;
    }
  }
}

}  // namespace

absl::Status walk_archive(ArchiveInput& archive, std::string_view history, const LogWalk& walk) {
  const auto opened = ArchiveLog::open(archive, history);
  if (!opened.ok()) return opened.status();
  ArchiveLog& log = **opened;
  absl::Status damage;
  for (const storage::ArchiveHistory* each : log.histories()) {
    if (log.histories().size() > 1) walk.visitor.history(each->id);
    log.seek(*each, walk.window, walk.progress);
    for (const std::string& gap : log.gaps()) walk.warn(gap);
    for (auto record = log.next(); !record.ok() || *record != nullptr; record = log.next()) {
      absl::Status status =
          record.ok() ? visit_with_effects(**record, walk.visitor) : record.status();
      if (status.ok()) continue;
      if (!damage.ok()) walk.warn(base::view(damage.message()));  // only the last one is returned
      if (!absl::IsDataLoss(status)) return status;
      damage = status;
    }
  }
  return damage;
}

absl::Status walk_directory(storage::FileSystem& files, const std::string& directory,
                            const LogWalk& walk) {
  const auto identity = identity_of(files, directory);
  if (!identity.ok()) return identity.status();
  if (identity->restored) return absl::NotFoundError(directory + ": a backup, without a log");
  storage::Lsn last{0};
  return read_until_stable(files, {directory}, [&](std::string& /*warnings*/) {
    const auto log = LogCursor::open(files, directory, {});
    return log.ok() ? walk_cursor(**log, directory, walk, last) : log.status();
  });
}

}  // namespace kvorum::tools
