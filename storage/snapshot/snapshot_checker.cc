#include "storage/snapshot/snapshot_checker.h"

#include <optional>

#include "base/text.h"

namespace kvorum::storage {

absl::Status SnapshotChecker::damaged(uint64_t offset, std::string_view reason) const {
  return absl::DataLossError(base::concat(path_, ": offset ", offset, ": ", reason));
}

absl::Status SnapshotChecker::check(const SnapshotBlock& block,
                                    absl::FunctionRef<bool(const EncodedEntry&)> take,
                                    bool only_hashes) {
  if (block.kind != SnapshotBlockKind::kEntries) return check_footer(block);
  // The entries that are left are in one of these two.
  std::string_view in_memory = block.payload;
  ByteRange in_file;
  std::optional<ByteSource> file;
  if (block.left_in != nullptr) {
    in_file = {file.emplace(*block.left_in), block.offset, block.end_offset - block.offset};
  }
  constexpr uint64_t kLongValueBytes = 8 << 20;
  const uint64_t most_bytes = only_hashes ? kLongValueBytes : UINT64_MAX;
  uint32_t entries = 0;
  EncodedEntry entry;
  for (std::string buffer; !in_memory.empty() || !in_file.empty(); ++entries) {
    const uint64_t offset = block.end_offset - in_memory.size() - in_file.size();
    const bool whole =
        file ? take_entry(in_file, entry, buffer, most_bytes) : take_entry(in_memory, entry);
    if (whole && entry.fields.stamp.hlc > info_.hlc) {
      return damaged(offset, "an entry newer than the snapshot");
    }
    const bool is_new = whole && take(entry);
    if (file && !file->status().ok()) {
      const absl::Status& status = file->status();
      return absl::IsDataLoss(status) ? damaged(offset, base::view(status.message())) : status;
    }
    if (!is_new) return damaged(offset, whole ? "a key for the second time" : "malformed entry");
  }
  if (entries != block.entries) return damaged(block.offset, "wrong number of entries in a block");
  keys_in_[block.database] += entries;
  keys_ += entries;
  return absl::OkStatus();
}

absl::Status SnapshotChecker::check_footer(const SnapshotBlock& block) {
  if (block.kind != SnapshotBlockKind::kFooter || footer_seen_ ||
      !decode_snapshot_footer(block.payload, footer_)) {
    return damaged(block.offset, "malformed footer");
  }
  footer_seen_ = true;
  return absl::OkStatus();
}

absl::Status SnapshotChecker::check_tombstones(const SnapshotBlock& block, uint32_t marks) const {
  if (marks == UINT32_MAX) return damaged(block.offset, "malformed tombstones");
  if (marks != block.entries) return damaged(block.offset, "wrong number of marks in a block");
  return absl::OkStatus();
}

Digest SnapshotChecker::digest() const {
  Digest digest = 0;
  for (const auto& [table, sum] : sums_) {
    digest += database_digest(number_in_digest(table), sum, info_.keys_in(table));
  }
  return digest;
}

absl::Status SnapshotChecker::finish(Digest digest) const {
  if (!footer_seen_) return absl::DataLossError(base::concat(path_, ": no footer"));
  for (const auto& [table, keys] : keys_in_) {
    if (keys == info_.keys_in(table)) continue;
    return absl::DataLossError(base::concat(path_, ": ", keys, " keys in database ",
                                            shown_number(table), ", ", info_.keys_in(table),
                                            " expected"));
  }
  if (keys_ != footer_.keys) {
    return absl::DataLossError(
        base::concat(path_, ": ", keys_, " keys, ", footer_.keys, " expected"));
  }
  if (digest != footer_.digest) {
    return absl::DataLossError(base::concat(path_, ": contents do not give the footer's digest"));
  }
  return absl::OkStatus();
}

}  // namespace kvorum::storage
