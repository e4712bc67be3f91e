#include "storage/log/trust.h"

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/text.h"
#include "storage/disk/old_formats.h"
#include "storage/log/segment.h"

namespace kvorum::storage {
namespace {

constexpr bool kStandalone = false, kMember = true;
constexpr bool kOriginal = false, kCopied = true;
constexpr std::nullopt_t kEither = std::nullopt;
constexpr std::string_view kNoMark =
    "lacks the file end-* of its last run, so nothing proves that the log is whole";
constexpr std::string_view kNoLogYet =
    "is from an earlier start that had not joined yet, and may be a copy from that time";

constexpr std::array<TrustRow, 15> kTrustRows = {{
    {kStandalone, Lack::kEverything, kEither, kEither, Trust::kRefused,
     "was used before and holds no log and no snapshot, and no other node has the data: put the "
     "files back, or begin anew with an empty directory"},
    {kStandalone, Lack::kSynced, kEither, kEither, Trust::kRefused,
     "lacks records that were synced: put the files back, or let kvorum-wal restore make a new "
     "directory of what is left"},
    {kStandalone, Lack::kLastWrites, kEither, kEither, Trust::kWarned,
     "lacks its last writes, which may have been acknowledged"},
    {kStandalone, Lack::kNothing, kEither, Kept::kUnknown, Trust::kWarned, kNoMark},
    {kStandalone, Lack::kNothing, kEither, Kept::kInLostCache, Trust::kWhole, ""},
    {kStandalone, Lack::kNothing, kEither, Kept::kInCache, Trust::kWhole, ""},
    {kStandalone, Lack::kNothing, kEither, Kept::kOnDisk, Trust::kWhole, ""},

    {kMember, Lack::kEverything, kEither, kEither, Trust::kNewInstance,
     "was used before and holds no log and no snapshot: this node gets the data from the other "
     "nodes"},
    {kMember, Lack::kSynced, kEither, kEither, Trust::kDamaged, "lacks records that were synced"},
    {kMember, Lack::kLastWrites, kEither, kEither, Trust::kDoubtful,
     "lacks its last writes, which may have been acknowledged"},
    {kMember, Lack::kNothing, kCopied, kEither, Trust::kDoubtful,
     "is a copy: it may lack writes that this node acknowledged after the copy was made"},
    {kMember, Lack::kNothing, kOriginal, Kept::kUnknown, Trust::kDoubtful, kNoMark},
    {kMember, Lack::kNothing, kOriginal, Kept::kInLostCache, Trust::kDoubtful,
     "may lack writes that were not synced, after a reboot, a new mount or a disk error"},
    {kMember, Lack::kNothing, kOriginal, Kept::kInCache, Trust::kWhole, ""},
    {kMember, Lack::kNothing, kOriginal, Kept::kOnDisk, Trust::kWhole, ""},
}};

// False if a later run has written the log: an older build, or one that ended before it had
// acknowledged anything.
bool is_of_last_run(const std::optional<EndMark>& mark, const RecoveredLog& log) {
  return mark.has_value() && mark->name.boot >= log.newest_boot;
}

// Null if the mark has none, or is about an older segment: the next one's start vouches for that.
const EndMark::Progress* progress_in_newest(const EndMark& mark, const RecoveredLog& log) {
  const bool covers = mark.covers(mark.name.boot, log.newest_segment, log.newest_began_early);
  return covers && mark.progress ? &*mark.progress : nullptr;
}

Lack find_lack(const Findings& found, std::string& detail) {
  const RecoveredLog& log = found.log;
  // Without a mark, a first segment that has no valid start is what a crash of the first start
  // leaves.
  const bool vanished = found.identity.has_log && is_empty(log) && !found.has_snapshot;
  // A member's votes may have been in that segment, unless its identity shows that it never began.
  const bool never_begun = found.first_start_unfinished && !found.mark.has_value() &&
                           found.identity.version >= kEndMarkVersion;
  const bool first_start_crashed = log.next_segment_exists && (!found.member || never_begun);
  if (vanished && !first_start_crashed) return Lack::kEverything;
  if (!is_of_last_run(found.mark, log)) return Lack::kNothing;
  const std::string segment =
      join_path(found.directory, segment_file_name(found.mark->name.segment));
  if (found.mark->name.segment > log.newest_segment) {
    detail = base::concat(" (", segment, " is missing, empty or has no valid start)");
    return Lack::kSynced;
  }
  const EndMark::Progress* progress = progress_in_newest(*found.mark, log);
  if (progress == nullptr) {
    if (found.mark->name.state != EndMark::State::kStopped || log.clean_stop) return Lack::kNothing;
    detail = base::concat(" (", segment, " has lost its clean stop)");
    return Lack::kSynced;
  }
  // What a member's claim covers is accounted for already.
  const Position end = found.member ? std::max(log.last, log.claim) : log.last;
  if (end >= progress->written && log.hard_state >= progress->hard_state) return Lack::kNothing;
  const uint64_t offset = log.segments.empty() ? 0 : log.segments.back().end;
  detail =
      base::concat(" (", segment, " ends at offset ", offset, " with lsn ", log.last.lsn.value(),
                   ", and was written up to lsn ", progress->written.lsn.value(), ")");
  return end < progress->required ? Lack::kSynced : Lack::kLastWrites;
}

Kept find_kept(const Findings& found) {
  if (!found.identity.has_log) return Kept::kOnDisk;
  if (is_of_last_run(found.mark, found.log)) {
    if (found.mark->name.state != EndMark::State::kUnsynced) return Kept::kOnDisk;
    return found.mark->cache_kept ? Kept::kInCache : Kept::kInLostCache;
  }
  if (found.identity.version < kEndMarkVersion) {
    return found.log.clean_stop ? Kept::kOnDisk : found.kept_by_older_build;
  }
  // Every build that opens this version marks its segment before it writes a record.
  const RecoveredLog& log = found.log;
  const bool newest_is_empty =
      !log.segments.empty() && log.segments.back().first_lsn > log.last.lsn;
  const bool none_written = (found.mark.has_value() && newest_is_empty) ||
                            (found.first_start_unfinished && log.last == Position());
  return none_written ? Kept::kOnDisk : Kept::kUnknown;
}

}  // namespace

bool TrustRow::matches(const Evidence& evidence) const {
  return member == evidence.member && lack == evidence.lack &&
         copied.value_or(evidence.copied) == evidence.copied &&
         kept.value_or(evidence.kept) == evidence.kept;
}

std::span<const TrustRow> trust_rows() { return kTrustRows; }

const TrustRow& decide_trust(const Evidence& evidence) {
  const auto* row = std::ranges::find_if(
      kTrustRows, [&evidence](const TrustRow& each) { return each.matches(evidence); });
  CHECK(row != kTrustRows.end()) << "the table covers every combination";
  return *row;
}

TrustVerdict judge_directory(const Findings& findings) {
  std::string detail;
  Evidence evidence;
  evidence.member = findings.member;
  evidence.lack = find_lack(findings, detail);
  evidence.copied = findings.identity.copied ||
                    (is_of_last_run(findings.mark, findings.log) && findings.mark->replaced);
  evidence.kept = find_kept(findings);
  const TrustRow& row = decide_trust(evidence);
  if (row.trust == Trust::kWhole) return {row.trust, evidence.copied, ""};
  const bool before_log = evidence.copied && !findings.identity.has_log;
  return {row.trust, evidence.copied,
          base::concat(findings.directory, " ", before_log ? kNoLogYet : row.reason, detail,
                       row.member ? "; this node votes again when it has caught up" : "")};
}

void apply_trust(Trust trust, const std::optional<EndMark>& mark, RecoveredLog& log) {
  log.claim_unknown |= trust == Trust::kDoubtful || trust == Trust::kDamaged;
  log.cut_by_damage |= trust == Trust::kDamaged;
  if (trust == Trust::kNewInstance || !is_of_last_run(mark, log)) return;
  const EndMark::Progress progress = mark->progress.value_or(EndMark::Progress());
  log.hard_state = std::max(log.hard_state, progress.hard_state);
  if (mark->name.segment > log.newest_segment) {
    // A membership counts once the next segment has begun. So if only the newest segment is lost,
    // recovery has seen every one that counts.
    if (mark->name.segment > log.newest_segment + 1) log.membership = progress.membership;
  } else if (!log.segments.empty() && log.segments.back().number == mark->name.segment) {
    log.end_is_synced = log.segments.back().end <= progress.synced_bytes;
  }
}

bool is_empty(const RecoveredLog& log) { return log.segments.empty() && log.claim == Position(); }

}  // namespace kvorum::storage
