#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "storage/keyspace/tombstones.h"
#include "storage/snapshot/snapshot_checker.h"
#include "storage/snapshot/snapshot_entry.h"
#include "storage/snapshot/snapshot_reader.h"
#include "storage/values/row.h"

namespace kvorum::storage {

namespace {

// The set may be most of the data, and a follower still has its old copy. So only hashes are kept,
// and of a long set a quarter of them at a time.
bool has_member_twice(const EncodedEntry& set) {
  const auto for_each_member = [&](auto visit) {
    const auto visit_rows = [&](std::string_view rows) {
      Row row;
      for (const char* at = rows.begin(); at < rows.end();) {
        at = load_row(at, RowTail::kScore, row);
        visit(hash_key(row.name, 0), row.name);
      }
    };
    visit_rows(set.value);
    set.visit_more_rows(visit_rows);
  };
  const uint64_t parts = set.more_rows.empty() ? 1 : 4;
  std::vector<uint64_t> hashes;
  bool twice = false;
  for (uint64_t part = 0; part < parts && !twice; ++part, hashes.clear()) {
    for_each_member([&](uint64_t hash, std::string_view) {
      if (hash % parts == part) hashes.push_back(hash);
    });
    std::ranges::sort(hashes);
    if (std::ranges::adjacent_find(hashes) == hashes.end()) continue;
    std::set<std::string> suspects;
    for_each_member([&](uint64_t hash, std::string_view name) {
      const auto [first, end] = std::equal_range(hashes.begin(), hashes.end(), hash);
      if (!twice && end - first > 1) twice = !suspects.emplace(name).second;
    });
  }
  return twice;
}

// Release 451f3b7 could store a member twice. The digest covers both rows, but loading keeps
// only one, and then refuses the snapshot. Loading cannot repair it: the rows do not tell which
// score is the newer one, and a node that replays the log instead gets exactly that.
absl::Status check_members_differ(const std::string& path, int database,
                                  const EncodedEntry& entry) {
  constexpr size_t kShownKeyBytes = 200;
  if (entry.fields.type != ValueType::kSortedSet || !has_member_twice(entry))
    return absl::OkStatus();
  const std::string key(entry.fields.key.substr(0, kShownKeyBytes));
  return absl::DataLossError(base::concat(
      path, ": the sorted set \"", absl::CHexEscape(key), "\" in database ", database,
      " has a member twice, so this snapshot cannot be loaded (docs/reference/versions.md)"));
}

}  // namespace

absl::StatusOr<SnapshotReport> verify_snapshot(FileSystem& files, const std::string& path,
                                               const SnapshotProgress& reach) {
  absl::StatusOr<std::unique_ptr<SnapshotReader>> reader = SnapshotReader::open(files, path);
  if (!reader.ok()) return reader.status();
  const SnapshotInfo& info = (*reader)->info();
  SnapshotChecker checker(path, info);
  SnapshotReport report;
  absl::Status members;  // reported last: any other damage may be its cause
  for (SnapshotBlock block;;) {
    if (reach) reach(report.bytes, (*reader)->file_bytes());
    const absl::StatusOr<bool> more = (*reader)->read_block(block);
    if (!more.ok()) return more.status();
    if (!*more) break;
    const auto take = [&](const EncodedEntry& entry) {
      checker.add_to_digest(block.database, entry);
      if (members.ok()) members = check_members_differ(path, block.database, entry);
      return true;
    };
    const bool marks = block.kind == SnapshotBlockKind::kTombstones;
    const absl::Status status =
        marks ? checker.check_tombstones(block,
                                         Tombstones(Hlc{0}, SIZE_MAX).load(block.payload, info.hlc))
              : checker.check(block, take, /*only_hashes=*/true);
    if (!status.ok()) return status;
    ++report.blocks;
    report.bytes = block.end_offset;
  }
  if (absl::Status status = checker.finish(checker.digest()); !status.ok()) return status;
  if (!members.ok()) return members;
  ++report.blocks;  // the first, which open() read
  report.info = info;
  report.footer = checker.footer();
  return report;
}

}  // namespace kvorum::storage
