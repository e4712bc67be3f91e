#include "server/engine/persistence/earlier_terms.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/text.h"
#include "storage/log/log_reader.h"

namespace kvorum::server {

using replication::TermIndex;
using storage::LogPlan;
using storage::LogReader;
using storage::Lsn;
using storage::Position;

namespace {

absl::Status read_records(LogReader& reader, size_t bytes, LogReader::Slice& slice) {
  const absl::StatusOr<bool> more = reader.read_some(bytes, slice);
  if (!more.ok() || *more) return more.status();
  return absl::DataLossError(base::concat("the log ends before lsn ", reader.next().value()));
}

absl::StatusOr<Position> position_before(storage::FileSystem& files, const LogPlan& plan, Lsn lsn) {
  LogReader reader(files, plan, lsn);
  LogReader::Slice slice;
  if (absl::Status status = read_records(reader, 0, slice); !status.ok()) return status;
  return slice.previous;
}

// Terms never fall, so the records are read only until one has the term of `end`.
absl::Status add_terms_up_to(storage::FileSystem& files, const LogPlan& plan, Position end,
                             TermIndex& terms) {
  constexpr size_t kSliceBytes = 1 << 20;
  LogReader reader(files, plan, terms.last().lsn.next());
  LogReader::Slice slice;
  for (std::string_view rest; terms.last().term < end.term && terms.last().lsn < end.lsn;) {
    if (rest.empty()) {
      if (absl::Status status = read_records(reader, kSliceBytes, slice); !status.ok()) {
        return status;
      }
      rest = slice.bytes;
    }
    const storage::RecordHeader header = storage::take_record(rest).header;
    if (header.term < terms.last().term) break;
    terms.append({header.term, header.lsn});
  }
  if (terms.last().term != end.term) {
    return absl::DataLossError(base::concat("the terms do not rise up to lsn ", end.lsn.value()));
  }
  if (terms.last().lsn < end.lsn) terms.append(end);
  return absl::OkStatus();
}

void add_later_terms(const TermIndex& later, TermIndex& terms) {
  std::vector<Position> ends;  // of each term, newest first
  for (Lsn lsn = later.last().lsn; lsn > later.base().lsn; lsn = later.run_begin(lsn).previous()) {
    ends.push_back({*later.term_at(lsn), lsn});
  }
  for (auto end = ends.rbegin(); end != ends.rend(); ++end) terms.append(*end);
}

}  // namespace

absl::Status add_earlier_terms(storage::FileSystem& files, const LogPlan& plan, TermIndex& terms) {
  const Position cut = terms.base();
  std::vector<Lsn> firsts;
  for (const LogPlan::Segment& segment : plan.segments) {
    if (segment.first_lsn <= cut.lsn) firsts.push_back(segment.first_lsn);
  }
  if (firsts.empty()) return absl::OkStatus();
  std::sort(firsts.begin(), firsts.end());
  std::vector<Position> ends;
  for (const Lsn first : firsts) {
    const absl::StatusOr<Position> end = position_before(files, plan, first);
    if (!end.ok()) return end.status();
    ends.push_back(*end);
  }
  ends.push_back(cut);
  TermIndex all(ends.front());
  for (const Position end : ends) {
    if (absl::Status status = add_terms_up_to(files, plan, end, all); !status.ok()) return status;
  }
  add_later_terms(terms, all);
  all.remember(terms.term_ends(cut.lsn, SIZE_MAX));
  terms = std::move(all);
  return absl::OkStatus();
}

}  // namespace kvorum::server
