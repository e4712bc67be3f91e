#include "tools/log_diff.h"

#include <algorithm>
#include <memory>

#include "base/text.h"
#include "storage/keyspace/effect.h"
#include "storage/snapshot/snapshot_file.h"
#include "tools/archive_log.h"
#include "tools/directory_check.h"
#include "tools/json.h"
#include "tools/live_directory.h"
#include "tools/log_cursor.h"
#include "tools/print.h"

namespace kvorum::tools {
namespace {

constexpr size_t kMaxDifferences = 20;
constexpr size_t kMaxEffects = 10;

std::string describe_whole(const storage::RecordView& record) {
  std::string text = describe(record.header, record.payload.size());
  if (record.header.kind != storage::RecordKind::kEffects) return text;
  std::string_view payload = record.payload;
  storage::Effect effect;
  for (size_t i = 0; !payload.empty() && decode_effect(payload, effect); ++i) {
    if (i == kMaxEffects) return text + "; …";
    text += base::concat("; ", describe(effect));
  }
  return text;
}

class Comparison {
 public:
  Comparison(storage::FileSystem& files, const DiffOptions& options, base::Progress& progress)
      : files_(files), options_(options), progress_(progress) {}

  absl::StatusOr<LogDiff> run(const std::array<std::string, 2>& directories);

 private:
  absl::Status open(const std::array<std::string, 2>& directories);
  absl::Status open_side(size_t side, const std::string& path);
  [[nodiscard]] bool has_incarnation(size_t side, const storage::Incarnation& incarnation) const;
  [[nodiscard]] bool has_archive() const { return archives_[0] || archives_[1]; }
  absl::Status seek_archive(size_t side);
  absl::Status advance(size_t side);
  absl::Status compare_logs();
  void compare_records();
  absl::Status compare_snapshots();

  storage::FileSystem& files_;
  const DiffOptions& options_;
  base::Progress& progress_;
  std::array<std::unique_ptr<ArchiveInput>, 2> inputs_;
  // Each side has one of these two.
  std::array<std::unique_ptr<ArchiveLog>, 2> archives_;
  std::array<std::unique_ptr<LogCursor>, 2> cursors_;
  std::array<const storage::RecordView*, 2> records_{};  // null: that log has ended
  LogDiff diff_;
};

absl::StatusOr<LogDiff> Comparison::run(const std::array<std::string, 2>& directories) {
  if (absl::Status status = open(directories); !status.ok()) return status;
  if (absl::Status status = compare_logs(); !status.ok()) return status;
  if (absl::Status status = compare_snapshots(); !status.ok()) return status;
  progress_.clear();
  return std::move(diff_);
}

absl::Status Comparison::open_side(size_t side, const std::string& path) {
  auto input = ArchiveInput::open(files_, path);
  if (!input.ok()) return input.status();
  inputs_[side] = *std::move(input);
  if (inputs_[side] != nullptr) {
    diff_.sides[side].directory = inputs_[side]->store().shown();
    auto archive = ArchiveLog::open(*inputs_[side], options_.history);
    if (!archive.ok()) return archive.status();
    archives_[side] = *std::move(archive);
    return absl::OkStatus();
  }
  auto cursor = LogCursor::open(files_, path, {});
  if (!cursor.ok()) return cursor.status();
  cursors_[side] = *std::move(cursor);
  diff_.sides[side].directory = path;
  diff_.sides[side].node = cursors_[side]->identity().node;
  return absl::OkStatus();
}

bool Comparison::has_incarnation(size_t side, const storage::Incarnation& incarnation) const {
  if (cursors_[side] != nullptr) return cursors_[side]->identity().incarnation == incarnation;
  return std::ranges::any_of(archives_[side]->histories(), [&](const auto* history) {
    return history->folder->incarnation() == incarnation;
  });
}

absl::Status Comparison::seek_archive(size_t side) {
  LogDiff::Side& log = diff_.sides[side];
  const LogDiff::Side& other = diff_.sides[1 - side];
  auto histories = archives_[side]->histories();
  std::erase_if(histories, [&](const auto* history) {
    return !has_incarnation(1 - side, history->folder->incarnation());
  });
  if (histories.size() != 1) {
    std::string text =
        base::concat(log.directory, " has ", histories.empty() ? "no history" : "several histories",
                     " in common with ", other.directory);
    for (const auto* history : histories) text += "\n  --history " + history->id;
    return absl::FailedPreconditionError(text);
  }
  log.history = histories.front()->id;
  log.commit = histories.front()->tip().lsn;  // only committed records are archived
  LogWindow window = options_.window;
  // A node has minutes of log, and an archive days: fetch only what can be compared.
  if (cursors_[1 - side] != nullptr) {
    window.since.lsn = other.first == storage::Lsn{0} ? storage::Lsn::max() : other.first;
  }
  archives_[side]->seek(*histories.front(), window, progress_);
  for (const std::string& gap : archives_[side]->gaps()) diff_.gaps.push_back(gap);
  return absl::OkStatus();
}

absl::Status Comparison::open(const std::array<std::string, 2>& directories) {
  for (size_t side = 0; side < 2; ++side) {
    if (absl::Status status = open_side(side, directories[side]); !status.ok()) return status;
  }
  if (has_archive()) return absl::OkStatus();
  if (!options_.history.empty()) {
    return absl::FailedPreconditionError("neither is an archive, so --history does not apply");
  }
  const auto& one = cursors_[0]->identity().incarnation;
  const auto& other = cursors_[1]->identity().incarnation;
  if (one != other) {
    return absl::FailedPreconditionError(base::concat(
        directories[0], " is of cluster incarnation ", storage::hex(one), ", ", directories[1],
        " of ", storage::hex(other), ": their logs have nothing in common"));
  }
  progress_.begin("diff",
                  cursors_[0]->progress().bytes_total + cursors_[1]->progress().bytes_total);
  return absl::OkStatus();
}

absl::Status Comparison::advance(size_t side) {
  absl::StatusOr<const storage::RecordView*> record;
  do {
    record = cursors_[side] != nullptr ? cursors_[side]->next() : archives_[side]->next();
  } while (record.ok() && *record != nullptr && !options_.window.contains((*record)->header));
  if (!record.ok()) return record.status();
  records_[side] = *record;
  LogDiff::Side& log = diff_.sides[side];
  if (*record == nullptr) {
    if (cursors_[side] != nullptr) log.commit = cursors_[side]->log().commit;
    return absl::OkStatus();
  }
  const storage::RecordHeader& header = (*record)->header;
  if (log.first == storage::Lsn{0}) log.first = header.lsn;
  log.last = {header.term, header.lsn};
  if (has_archive()) return absl::OkStatus();  // its downloads move the bar
  progress_.reach(cursors_[0]->progress().bytes_read + cursors_[1]->progress().bytes_read);
  return absl::OkStatus();
}

absl::Status Comparison::compare_logs() {
  // A directory comes first: its oldest record says where to begin in an archive.
  const size_t first = cursors_[0] != nullptr ? 0 : 1;
  for (const size_t side : {first, 1 - first}) {
    absl::Status status = archives_[side] != nullptr ? seek_archive(side) : absl::OkStatus();
    if (status.ok()) status = advance(side);
    if (!status.ok()) return status;
  }
  std::array<bool, 2> forward = {false, false};
  while (true) {
    for (size_t side = 0; side < 2; ++side) {
      if (!forward[side]) continue;
      if (absl::Status status = advance(side); !status.ok()) return status;
    }
    if (records_[0] == nullptr && records_[1] == nullptr) return absl::OkStatus();
    const auto lsn = [this](size_t side) {
      return records_[side] == nullptr ? storage::Lsn::max() : records_[side]->header.lsn;
    };
    if (lsn(0) == lsn(1)) compare_records();
    forward = {lsn(0) <= lsn(1), lsn(1) <= lsn(0)};
  }
}

void Comparison::compare_records() {
  const storage::RecordHeader& header = records_[0]->header;
  if (records_[0]->bytes == records_[1]->bytes) {
    if (diff_.equal_records++ == 0) diff_.equal_first = header.lsn;
    diff_.equal_last = {header.term, header.lsn};
    return;
  }
  const bool same_position = header.term == records_[1]->header.term;
  diff_.same_position_differs += same_position ? 1 : 0;
  if (!diff_.differing.empty() && diff_.differing.back().second.next() == header.lsn) {
    diff_.differing.back().second = header.lsn;
  } else {
    diff_.differing.emplace_back(header.lsn, header.lsn);
  }
  if (diff_.differences.size() == kMaxDifferences) return;
  diff_.differences.push_back(
      {header.lsn, {describe_whole(*records_[0]), describe_whole(*records_[1])}, same_position});
}

absl::Status Comparison::compare_snapshots() {
  if (has_archive()) return absl::OkStatus();
  std::array<std::vector<storage::SnapshotName>, 2> names;
  for (size_t i = 0; i < 2; ++i) {
    auto list = list_snapshots(files_, diff_.sides[i].directory);
    if (!list.ok()) return list.status();
    names[i] = *std::move(list);
  }
  for (const storage::SnapshotName& one : names[0]) {
    for (const storage::SnapshotName& other : names[1]) {
      if (one.lsn != other.lsn) continue;
      const auto first = verify_snapshot(files_, one.path, progress_);
      if (!first.ok()) return first.status();
      const auto second = verify_snapshot(files_, other.path, progress_);
      if (!second.ok()) return second.status();
      if (first->footer.digest == second->footer.digest) continue;
      diff_.snapshots.push_back({one.lsn, {first->footer.digest, second->footer.digest}});
    }
  }
  return absl::OkStatus();
}

std::string sentence(const LogDiff::Side& side) {
  if (side.first == storage::Lsn{0}) return base::concat(side.directory, ": no records");
  const std::string owner =
      side.history.empty() ? base::concat("node ", side.node.value()) : "history " + side.history;
  return base::concat(side.directory, ": ", owner, ", lsn ", side.first.value(), " to ",
                      side.last.lsn.value(), " of term ", side.last.term.value(),
                      ", committed as far as it knows up to ", side.commit.value());
}

}  // namespace

uint64_t LogDiff::committed_differences() const {
  const storage::Lsn commit = std::min(sides[0].commit, sides[1].commit);
  uint64_t count = 0;
  for (const auto& [first, last] : differing) {
    const storage::Lsn end = std::min(last, commit);
    if (first <= end) count += end.value() - first.value() + 1;
  }
  return count;
}

bool LogDiff::impossible() const {
  return committed_differences() > 0 || same_position_differs > 0 || !snapshots.empty();
}

std::string LogDiff::text() const {
  std::string text = base::concat(sentence(sides[0]), "\n", sentence(sides[1]), "\n");
  text += equal_records == 0
              ? "no record is in both"
              : base::concat("equal: ", equal_records, " records, lsn ", equal_first.value(),
                             " to ", equal_last.lsn.value(), " of term ", equal_last.term.value());
  for (const auto& [first, last] : differing) {
    text += base::concat("\ndifferent: lsn ", first.value(), " to ", last.value());
  }
  for (const Difference& difference : differences) {
    for (size_t side = 0; side < 2; ++side) {
      text += base::concat("\n  ", sides[side].directory, ": ", difference.records[side]);
    }
  }
  for (const SnapshotDifference& snapshot : snapshots) {
    text += base::concat("\nDIFFERENT SNAPSHOTS: the two of lsn ", snapshot.lsn.value(),
                         " have other contents");
  }
  if (same_position_differs > 0) {
    text += base::concat("\nDIFFERENT RECORDS OF ONE TERM AND LSN: ", same_position_differs);
  }
  if (const uint64_t count = committed_differences(); count > 0) {
    return base::concat(text, "\nCOMMITTED RECORDS DIFFER: ", count);
  }
  return base::concat(text, "\ncommitted records: no difference");
}

std::string LogDiff::json() const {
  JsonList logs, ranges, records, cuts;
  for (const Side& side : sides) {
    JsonObject object;
    object.text("directory", side.directory).number("node", side.node.value());
    object.number("first_lsn", side.first.value()).number("last_lsn", side.last.lsn.value());
    object.number("last_term", side.last.term.value()).number("commit", side.commit.value());
    if (!side.history.empty()) object.text("history", side.history);
    logs.json(object);
  }
  for (const auto& [first, last] : differing) {
    ranges.json(JsonList().number(first.value()).number(last.value()));
  }
  for (const Difference& difference : differences) {
    JsonObject object;
    object.number("lsn", difference.lsn.value()).flag("same_position", difference.same_position);
    object.json("records", JsonList().text(difference.records[0]).text(difference.records[1]));
    records.json(object);
  }
  for (const SnapshotDifference& snapshot : snapshots) {
    cuts.number(snapshot.lsn.value());
  }
  JsonObject object;
  object.json("logs", logs).number("equal_records", equal_records);
  object.number("equal_first_lsn", equal_first.value());
  object.number("equal_last_lsn", equal_last.lsn.value());
  object.number("equal_last_term", equal_last.term.value());
  object.json("differing_lsns", ranges).json("differences", records);
  object.number("same_position_differs", same_position_differs);
  object.number("committed_differences", committed_differences());
  return object.json("differing_snapshots", cuts).str();
}

absl::StatusOr<LogDiff> diff_logs(storage::FileSystem& files,
                                  const std::array<std::string, 2>& directories,
                                  base::Progress& progress, const DiffOptions& options) {
  absl::StatusOr<LogDiff> diff;
  const absl::Status status =
      read_until_stable(files, {directories[0], directories[1]}, [&](std::string& /*warnings*/) {
        diff = Comparison(files, options, progress).run(directories);
        return diff.status();
      });
  if (!status.ok()) return status;
  return diff;
}

}  // namespace kvorum::tools
