#include "server/engine/persistence/rdb_copy.h"

#include <optional>
#include <utility>
#include <vector>

#include "base/text.h"
#include "storage/snapshot/snapshot_entries.h"

namespace kvorum::server {

namespace {

using storage::SnapshotEntries;
using storage::SnapshotReader;

// Reads the snapshot twice: first for the version and the length, which the head has to say.
class RdbCopy final : public PartMaker {
 public:
  RdbCopy(std::unique_ptr<SnapshotReader> first, std::unique_ptr<SnapshotReader> second,
          CopyForm form)
      : form_(std::move(form)), second_(std::move(second)) {
    begin_pass(std::move(first), /*version=*/0);
  }

  absl::StatusOr<bool> step(std::vector<std::string>& parts) override {
    absl::StatusOr<bool> more = write_some();
    if (!more.ok()) return more;
    if (absl::Status status = entries_->status(); !status.ok()) return status;
    if (!*more) writer_->end();
    std::string part = writer_->take();
    if (second_ == nullptr) {
      if (!*more) part += form_.end_mark;
      parts.push_back(std::move(part));
      return more;
    }
    length_ += part.size();
    if (*more) return true;
    if (form_.has_head) {
      parts.push_back(form_.end_mark.empty() ? base::concat("$", length_, "\r\n")
                                             : base::concat("$EOF:", form_.end_mark, "\r\n"));
    }
    begin_pass(std::move(second_), writer_->version());
    return true;
  }

 private:
  void begin_pass(std::unique_ptr<SnapshotReader> reader, uint32_t version) {
    entries_.emplace(std::move(reader));
    writer_.emplace(form_.reader).begin(version, entries_->info().wall_ms, form_.script_numbers);
  }

  absl::StatusOr<bool> write_some() {
    constexpr size_t kStepBytes = size_t{1} << 20;
    if (form_.contents == CopyContents::kNothing) return false;
    const bool only_version = second_ != nullptr && !(form_.has_head && form_.end_mark.empty());
    storage::EntryRanges entry;
    for (size_t bytes = 0; !adding_.advance() && bytes < kStepBytes;) {
      absl::StatusOr<bool> more = entries_->next(entry, kStepBytes);
      if (!more.value_or(false)) return more;
      bytes += 1 + entry.key.size() + entry.value.size();
      const int database = entries_->database();
      if (form_.contents == CopyContents::kFunctions && database != storage::kSystemDatabase)
        continue;
      if (second_ != nullptr) writer_->note_version(database, entry);
      if (!only_version)
        adding_ = writer_->add(database, entries_->info().keys_in(database), entry);
    }
    return true;
  }

  const CopyForm form_;
  std::unique_ptr<SnapshotReader> second_;  // null in the second pass
  std::optional<SnapshotEntries> entries_;
  std::optional<storage::RdbWriter> writer_;
  base::Steps adding_;  // the rest of the entry that is being written
  uint64_t length_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<PartMaker>> open_rdb_copy(storage::FileSystem& files,
                                                         const std::string& path,
                                                         const CopyForm& form) {
  auto first = SnapshotReader::open(files, path);
  if (!first.ok()) return first.status();
  auto second = SnapshotReader::open(files, path);
  if (!second.ok()) return second.status();
  return std::make_unique<RdbCopy>(*std::move(first), *std::move(second), form);
}

}  // namespace kvorum::server
