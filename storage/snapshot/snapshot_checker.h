// Checks that a snapshot's blocks fit together (no key twice, none newer than the cut, counts,
// digest) while the caller takes the entries out of them. Any one thread at a time.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "storage/snapshot/snapshot_entry.h"
#include "storage/snapshot/snapshot_format.h"
#include "storage/snapshot/snapshot_reader.h"

namespace kvorum::storage {

class SnapshotChecker {
 public:
  SnapshotChecker(std::string path, const SnapshotInfo& info)
      : path_(std::move(path)), info_(info) {
    for (const auto& [table, keys] : info.keys) keys_in_[table] = 0;
  }

  // Calls `take` for each entry of the block; it returns false if the key was
  // there before. kDataLoss names file, offset and reason. `only_hashes`: the caller keeps
  // no value of this block, so a long one is not read into memory.
  [[nodiscard]] absl::Status check(const SnapshotBlock& block,
                                   absl::FunctionRef<bool(const EncodedEntry&)> take,
                                   bool only_hashes = false);

  // Checks a block of tombstones. `marks` is what Tombstones::load returned for it.
  [[nodiscard]] absl::Status check_tombstones(const SnapshotBlock& block, uint32_t marks) const;

  // After the last block: counts, and `digest` of all that was taken.
  [[nodiscard]] absl::Status finish(Digest digest) const;
  // For a caller that builds no keyspace: it adds each entry here, and finishes with digest().
  void add_to_digest(int table, const EncodedEntry& entry) {
    sums_[table] += entry.hash(info_.hash_seed);
  }
  [[nodiscard]] Digest digest() const;

  [[nodiscard]] const SnapshotInfo& info() const { return info_; }
  [[nodiscard]] const SnapshotFooter& footer() const { return footer_; }
  [[nodiscard]] uint64_t keys() const { return keys_; }

 private:
  [[nodiscard]] absl::Status damaged(uint64_t offset, std::string_view reason) const;
  [[nodiscard]] absl::Status check_footer(const SnapshotBlock& block);

  const std::string path_;
  const SnapshotInfo info_;
  std::map<int, uint64_t> keys_in_;  // of each table in info_ or in a block
  std::map<int, uint64_t> sums_;     // of the entries' hashes, by table
  uint64_t keys_ = 0;
  SnapshotFooter footer_;
  bool footer_seen_ = false;
};

}  // namespace kvorum::storage
