#include "server/regions/joining/snapshot_copy.h"

#include <utility>

#include "base/text.h"
#include "server/regions/writes/travelling_keys.h"
#include "storage/keyspace/changed_keys.h"

namespace kvorum::server {

using storage::EncodedEntry;
using storage::kFirstBaseTable;
using storage::kSystemDatabase;
using storage::SnapshotBlockKind;
using storage::SnapshotReader;

namespace {

// In parts: how much of the file one step looks at, and how much it makes.
constexpr size_t kPartsReadInStep = 16;
constexpr size_t kPartsMadeInStep = 4;

// Set lookups take Abseil's own view, which Debian's build does not make the standard one.
absl::string_view as_set_key(std::string_view key) { return {key.data(), key.size()}; }

}  // namespace

absl::StatusOr<std::unique_ptr<SnapshotCopy>> SnapshotCopy::open(storage::FileSystem& files,
                                                                 const std::string& path,
                                                                 size_t part_bytes) {
  std::unique_ptr<SnapshotCopy> copy(new SnapshotCopy(part_bytes));
  for (std::unique_ptr<SnapshotReader>* reader : {&copy->surveyed_, &copy->copied_}) {
    absl::StatusOr<std::unique_ptr<SnapshotReader>> opened = SnapshotReader::open(files, path);
    if (!opened.ok()) return opened.status();
    *reader = *std::move(opened);
  }
  return copy;
}

absl::Status SnapshotCopy::malformed(std::string_view what) const {
  return absl::DataLossError(
      base::concat(copied_->path(), ": offset ", block_.offset, ": malformed ", what));
}

absl::Status SnapshotCopy::step(std::vector<std::string>& parts) {
  return surveyed_ != nullptr ? survey_some() : copy_some(parts);
}

// --- The first pass.

absl::Status SnapshotCopy::survey_some() {
  for (size_t bytes = 0; bytes < kPartsReadInStep * part_bytes_; bytes += block_.payload.size()) {
    const absl::StatusOr<bool> more = surveyed_->read_block(block_, SIZE_MAX);
    if (!more.ok()) return more.status();
    if (!*more) return end_survey();
    if (block_.kind != SnapshotBlockKind::kEntries || block_.database < kSystemDatabase) continue;
    if (absl::Status status = survey_block(); !status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status SnapshotCopy::survey_block() {
  EncodedEntry entry;
  for (std::string_view rest = block_.payload; !rest.empty();) {
    if (!storage::take_entry(rest, entry)) return malformed("entry");
    if (block_.database == kSystemDatabase) {
      note_state(entry);
      continue;
    }
    const std::string_view key = entry.fields.key;
    if (key.empty()) return malformed("key of a base");
    const size_t database = static_cast<uint8_t>(key.front() & ~storage::kMissingBaseFlag);
    if (database >= storage::kLowDatabases) return malformed("key of a base");
    with_bases_[block_.database - kFirstBaseTable][database].emplace(std::string(key.substr(1)));
  }
  return absl::OkStatus();
}

void SnapshotCopy::note_state(const EncodedEntry& entry) {
  const std::string_view key = entry.fields.key;
  if (key == storage::kRegionTableKey) table_ = storage::decode_region_table(entry.value);
  if (key == storage::kRegionProgressKey) progress_ = storage::decode_region_progress(entry.value);
  if (key == storage::kRegionMarkKey) mark_ = storage::decode_region_mark(entry.value);
}

absl::Status SnapshotCopy::end_survey() {
  surveyed_ = nullptr;
  if (!table_.has_value() || !progress_.has_value() || !mark_.has_value()) {
    return absl::FailedPreconditionError(
        base::concat(copied_->path(), ": it does not have the state of a region"));
  }
  state_ = {copied_->info().hlc, *table_, *progress_, *mark_};
  with_bases_[mark_->base_table == kFirstBaseTable ? 1 : 0] = KeysWithBases();
  return absl::OkStatus();
}

// --- The second pass.

absl::Status SnapshotCopy::copy_some(std::vector<std::string>& parts) {
  const size_t enough = parts.size() + kPartsMadeInStep;
  for (size_t bytes = 0; parts.size() < enough;) {
    if (entry_.has_value()) {
      add_effect(parts);
    } else if (!rest_.empty()) {
      EncodedEntry entry;
      if (!storage::take_entry(rest_, entry)) return malformed("entry");
      if (const auto database = target_of(entry)) entry_.emplace(entry.as_set(*database));
    } else {
      if (bytes >= kPartsReadInStep * part_bytes_) break;
      const absl::StatusOr<bool> more = copied_->read_block(block_, SIZE_MAX);
      if (!more.ok()) return more.status();
      if (!*more) {
        if (!part_.empty()) parts.push_back(std::exchange(part_, {}));
        done_ = true;
        break;
      }
      bytes += block_.payload.size();
      if (block_.kind == SnapshotBlockKind::kEntries) rest_ = block_.payload;
    }
  }
  return absl::OkStatus();
}

std::optional<int> SnapshotCopy::target_of(EncodedEntry& entry) const {
  const storage::RegionMark& mark = state_.mark;
  int database = block_.database;
  bool copied = true;
  if (database == kSystemDatabase) {
    copied = is_copied_system_key(entry.fields.key, entry.fields.expiry_ms);
  } else if (storage::is_base_table(database)) {
    if (database != mark.base_table || entry.fields.key.empty()) return std::nullopt;
    database = static_cast<uint8_t>(entry.fields.key.front());  // with kMissingBaseFlag
    entry.fields.key.remove_prefix(1);
    copied = database < storage::kLowDatabases && state_.table.is_shared(database);
  } else if (state_.table.is_shared(database)) {
    const auto& with_bases = with_bases_[mark.base_table - kFirstBaseTable][database];
    copied = entry.fields.stamp.hlc <= mark.unchanged_until[database] &&
             !with_bases.contains(as_set_key(entry.fields.key));
  }
  return copied ? std::optional(database) : std::nullopt;
}

void SnapshotCopy::add_effect(std::vector<std::string>& parts) {
  const size_t before = part_.size();
  if (!entry_->append_some(part_bytes_, part_)) entry_.reset();
  if (part_.size() < part_bytes_) return;
  // An effect that does not fit begins the next part.
  std::string next;
  if (before != 0 && part_.size() > part_bytes_) {
    next = part_.substr(before);
    part_.resize(before);
  }
  parts.push_back(std::exchange(part_, std::move(next)));
}

}  // namespace kvorum::server
