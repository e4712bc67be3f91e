#include "storage/restore/replay.h"

#include <utility>

#include "storage/archive/origin.h"
#include "storage/disk/old_formats.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/inverse.h"
#include "storage/keyspace/users_key.h"
#include "storage/log/users_mark.h"
#include "storage/snapshot/snapshot_loader.h"
#include "storage/snapshot/snapshot_output.h"

namespace kvorum::storage {

void Replay::begin_empty(uint64_t hash_seed) {
  group_.clear();
  keyspace_ = std::make_unique<Keyspace>(hash_seed);
}

absl::Status Replay::begin_with(SnapshotReader& snapshot) {
  const SnapshotInfo& info = snapshot.info();
  begin_empty(info.hash_seed);
  SnapshotLoader loader(*keyspace_, snapshot);
  progress_.begin("restore: the snapshot", snapshot.file_bytes());
  SnapshotBlock block;
  while (true) {
    const auto more = snapshot.read_block(block);
    if (!more.ok()) return more.status();
    if (!*more) break;
    if (absl::Status status = loader.add(block); !status.ok()) return status;
    progress_.reach(block.end_offset);
  }
  if (absl::Status status = loader.finish(); !status.ok()) return status;
  report_.position = info.position;
  report_.unix_ms = info.wall_ms;
  report_.base = info.position.lsn;
  report_.commit = info.position.lsn;
  hlc_ = info.hlc;
  membership_ = info.membership;
  return absl::OkStatus();
}

void Replay::apply(const RecordView& record) {
  const RecordHeader& header = record.header;
  if (header.kind == RecordKind::kEffects) {
    add_to_group(record);
  } else if (header.kind == RecordKind::kMembership) {
    membership_ = record.payload;
  }
  report_.position = {header.term, header.lsn};
  report_.unix_ms = header.unix_ms();
  ++report_.records;
  hlc_ = header.stamp.hlc;
}

// A record's bytes are valid only during the call. A long one ends its group, and needs no copy.
void Replay::add_to_group(const RecordView& record) {
  constexpr size_t kMostCopiedBytes = 2048;
  RecordView& added = group_.emplace_back();
  added.header = record.header;
  added.payload = record.payload;
  if (group_.size() == payloads_.size() || record.payload.size() > kMostCopiedBytes) {
    apply_group();
  } else {
    added.payload = payloads_[group_.size() - 1].assign(record.payload);
  }
}

void Replay::apply_group() {
  constexpr size_t kReclaimEntries = 4096;
  keyspace_->prefetch(group_);
  for (const RecordView& record : group_) {
    keyspace_->apply_committed(record.payload, record.header.stamp);
    keyspace_->reclaim(kReclaimEntries);
  }
  group_.clear();
}

RestoredData Replay::take_data() {
  apply_group();
  return {std::move(keyspace_), report_};
}

void Replay::note_origin(const Identity& parent, const Incarnation& incarnation, uint64_t now_ms) {
  if (parent.version < kSystemDatabaseVersion) return;
  apply_group();
  const ArchiveOrigin origin{.parent = parent.incarnation,
                             .last = {report_.position.lsn, report_.position.term, hlc_},
                             .restored_ms = now_ms};
  const std::string text = origin_text(incarnation, origin);
  std::string payload;
  encode_effect({.database = kSystemDatabase, .key = kRestoredFromKey, .value = text}, payload);
  Inverse inverse;
  keyspace_->apply_record(payload, {hlc_, parent.node}, inverse);
}

absl::Status Replay::write(FileSystem& files, const std::string& directory,
                           const Incarnation& incarnation, NodeId node, bool as_member) {
  apply_group();
  SnapshotInfo info;
  info.incarnation = incarnation;
  info.node = node;
  info.position = report_.position;
  info.hlc = hlc_;
  info.wall_ms = report_.unix_ms;
  if (as_member) info.membership = membership_;
  const auto output = write_whole_snapshot(files, directory, *keyspace_, std::move(info),
                                           "restore: writing", progress_);
  if (!output.ok()) return output.status();
  report_.keys = output->keys;
  report_.bytes = output->bytes;
  return find_users(*keyspace_) == nullptr ? absl::OkStatus() : put_users_mark(files, directory);
}

}  // namespace kvorum::storage
