#include <array>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/escaping.h"
#include "base/text.h"
#include "storage/keyspace/tombstones.h"
#include "storage/snapshot/snapshot_checker.h"
#include "storage/snapshot/snapshot_entry.h"
#include "storage/snapshot/snapshot_reader.h"
#include "storage/values/row.h"

namespace kvorum::storage {

namespace {

// Release 451f3b7 could store a member twice. The digest covers both rows, but loading keeps
// only one, and then refuses the snapshot. Loading cannot repair it: the rows do not tell which
// score is the newer one, and a node that replays the log instead gets exactly that.
absl::Status check_members_differ(const std::string& path, int database,
                                  const EncodedEntry& entry) {
  constexpr size_t kShownKeyBytes = 200;
  if (entry.fields.type != ValueType::kSortedSet) return absl::OkStatus();
  absl::flat_hash_set<std::string_view> members;
  std::string_view rows = entry.value;
  for (Row row; !rows.empty() && take_row(rows, RowTail::kScore, row);) {
    if (members.insert(row.name).second) continue;
    const std::string key(entry.fields.key.substr(0, kShownKeyBytes));
    return absl::DataLossError(base::concat(
        path, ": the sorted set \"", absl::CHexEscape(key), "\" in database ", database,
        " has a member twice, so this snapshot cannot be loaded (docs/reference/versions.md)"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<SnapshotReport> verify_snapshot(FileSystem& files, const std::string& path,
                                               const SnapshotProgress& reach) {
  absl::StatusOr<std::unique_ptr<SnapshotReader>> reader = SnapshotReader::open(files, path);
  if (!reader.ok()) return reader.status();
  const SnapshotInfo& info = (*reader)->info();
  SnapshotChecker checker(path, info);
  std::array<uint64_t, kTableCount> sums{};
  SnapshotReport report;
  absl::Status members;  // reported last: any other damage may be its cause
  for (SnapshotBlock block;;) {
    if (reach) reach(report.bytes, (*reader)->file_bytes());
    const absl::StatusOr<bool> more = (*reader)->read_block(block);
    if (!more.ok()) return more.status();
    if (!*more) break;
    const auto take = [&](const EncodedEntry& entry) {
      sums[block.database] += entry.hash(info.hash_seed);
      if (members.ok()) members = check_members_differ(path, block.database, entry);
      return true;
    };
    const bool marks = block.kind == SnapshotBlockKind::kTombstones;
    const absl::Status status =
        marks ? checker.check_tombstones(block,
                                         Tombstones(Hlc{0}, SIZE_MAX).load(block.payload, info.hlc))
              : checker.check(block, take);
    if (!status.ok()) return status;
    ++report.blocks;
    report.bytes = block.end_offset;
  }
  Digest digest = 0;
  for (size_t database = 0; database < kTableCount; ++database) {
    digest += database_digest(database, sums[database], info.keys[database]);
  }
  if (absl::Status status = checker.finish(digest); !status.ok()) return status;
  if (!members.ok()) return members;
  ++report.blocks;  // the first, which open() read
  report.info = info;
  report.footer = checker.footer();
  return report;
}

}  // namespace kvorum::storage
