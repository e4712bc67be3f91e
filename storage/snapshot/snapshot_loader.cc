#include "storage/snapshot/snapshot_loader.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "storage/keyspace/entry_access.h"
#include "storage/keyspace/witness_keys.h"
#include "storage/snapshot/snapshot_entry.h"
#include "storage/values/compound_value.h"

namespace kvorum::storage {

SnapshotLoader::SnapshotLoader(Keyspace& keyspace, const SnapshotReader& reader, bool for_witness)
    : keyspace_(keyspace),
      checker_(reader.path(), reader.info()),
      total_bytes_(reader.file_bytes()),
      total_keys_(reader.info().total_keys()),
      for_witness_(for_witness) {
  CHECK_EQ(keyspace.hash_seed(), reader.info().hash_seed);
  for (const int table : keyspace.tables()) CHECK_EQ(keyspace.size(table), 0u);
}

absl::Status SnapshotLoader::add(const SnapshotBlock& block) {
  bytes_ = block.end_offset;
  if (block.kind == SnapshotBlockKind::kTombstones) {
    return checker_.check_tombstones(block,
                                     keyspace_.load_tombstones(block.payload, checker_.info().hlc));
  }
  if (block.kind == SnapshotBlockKind::kEntries && !for_witness_ &&
      keyspace_.size(block.database) == 0) {
    // Even a count with a right checksum may be wrong: reserve no more than the file can hold.
    keyspace_.reserve(block.database, std::min(checker_.info().keys_in(block.database),
                                               total_bytes_ / kMinEncodedEntryBytes));
  }
  const auto take = [&](const EncodedEntry& encoded) -> bool {
    if (for_witness_) {
      checker_.add_to_digest(block.database, encoded);
      if (!witness_keeps(block.database, encoded.fields.key)) return true;
    }
    EntryPtr entry = EntryAccess::make_of_type(
        encoded.fields, encoded.value, checker_.info().hash_seed, keyspace_.dropped_trees());
    if (!encoded.more_rows.empty()) {
      // The first rows are too long to be stored inline, unless a damaged file repeats names.
      if (!EntryAccess::is_large(*entry)) return encoded.more_rows.malformed();
      auto& value = static_cast<CompoundValue&>(*EntryAccess::large(*entry));
      encoded.visit_more_rows([&value](std::string_view rows) { value.add_rows(rows); });
      EntryAccess::restamp(*entry, encoded.fields.stamp, encoded.fields.raw);
    }
    return keyspace_.load(block.database, std::move(entry));
  };
  return checker_.check(block, take,
                        /*only_hashes=*/for_witness_ && block.database != kSystemDatabase);
}

absl::Status SnapshotLoader::finish() const {
  return checker_.finish(for_witness_ ? checker_.digest() : keyspace_.digest());
}

SnapshotLoader::Progress SnapshotLoader::progress() const {
  return {bytes_, total_bytes_, checker_.keys(), total_keys_};
}

}  // namespace kvorum::storage
