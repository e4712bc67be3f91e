#include "storage/snapshot/snapshot_writer.h"

#include <utility>

#include "base/buffers.h"
#include "base/check.h"
#include "storage/keyspace/tombstones.h"
#include "storage/regions/region_state.h"
#include "storage/snapshot/snapshot_entry.h"

namespace kvorum::storage {

namespace {

constexpr size_t kBlockBytes = size_t{256} * 1024;
// A value of this size is referenced from a block of its own rather than copied.
constexpr size_t kReferenceBytes = size_t{64} * 1024;
// Entries that change before their turn wait in a block of their table, and there may be thousands.
constexpr size_t kMaxOpenBytes = 4 * kBlockBytes;
constexpr size_t kBytesPerBudgetUnit = 256;

}  // namespace

SnapshotWriter::SnapshotWriter(Keyspace& keyspace, SnapshotInfo info)
    : keyspace_(keyspace), info_(std::move(info)), digest_(keyspace.digest()) {
  info_.hash_seed = keyspace.hash_seed();
  info_.keys.clear();
  for (const int database : keyspace.tables()) {
    if (keyspace.size(database) == 0) continue;
    info_.keys[database] = keyspace.size(database);
    part_of_[keyspace.table(database).get()] = parts_.size();
    parts_.push_back({database, keyspace.table(database)});
  }
  info_.of_region = keyspace.find(kSystemDatabase, kRegionTableKey) != nullptr ||
                    info_.keys_in(kFirstBaseTable) + info_.keys_in(kFirstBaseTable + 1) != 0;
  keyspace_.set_observer(this);
  UnwrittenBlock block;
  block.kind = SnapshotBlockKind::kInfo;
  block.bytes = encode_snapshot_info(info_);
  queue(std::move(block));
  if (keyspace.tombstones() != nullptr) queue_tombstones(*keyspace.tombstones());
}

void SnapshotWriter::queue_tombstones(const Tombstones& tombstones) {
  for (Tombstones::Block& marks : tombstones.encode(kBlockBytes)) {
    UnwrittenBlock block;
    block.kind = SnapshotBlockKind::kTombstones;
    block.entries = marks.marks;
    block.bytes = std::move(marks.bytes);
    queue(std::move(block));
  }
}

SnapshotWriter::~SnapshotWriter() { keyspace_.set_observer(nullptr); }

bool SnapshotWriter::step(size_t budget) {
  size_t used = 0;
  while (!complete_ && !abandoned_ && used < budget) {
    if (part_ == parts_.size()) {
      finish();
      break;
    }
    bool stopped = false;
    uint64_t last = 0;
    Part& part = parts_[part_];
    part.table->visit_from(static_cast<HashPrefix>(prefix_),
                           [&](HashPrefix prefix, const Entry& entry) {
                             // All entries of one prefix go together: the next step can
                             // only go on from a prefix.
                             if (used >= budget && prefix != last) return !(stopped = true);
                             if (entry.stamp().hlc <= info_.hlc) add_entry(part_, entry);
                             used += 1 + entry.value_bytes() / kBytesPerBudgetUnit;
                             last = prefix;
                             return true;
                           });
    if (stopped) {
      prefix_ = last + 1;
    } else {
      if (part.entries > 0) close_block(part, nullptr);
      part_of_.erase(part.table.get());
      part.table.reset();
      ++part_;
      prefix_ = 0;
    }
  }
  return !complete_ && !abandoned_;
}

std::optional<size_t> SnapshotWriter::awaited_in(const Table& table, HashPrefix prefix,
                                                 const Entry& entry) const {
  if (complete_ || abandoned_ || entry.stamp().hlc > info_.hlc) return std::nullopt;
  const auto found = part_of_.find(&table);
  if (found == part_of_.end() || (found->second == part_ && prefix < prefix_)) return std::nullopt;
  return found->second;
}

void SnapshotWriter::entry_changes(const Table& table, HashPrefix prefix, const Entry& entry) {
  if (const auto part = awaited_in(table, prefix, entry)) add_entry(*part, entry);
}

void SnapshotWriter::entry_returns(const Table& table, HashPrefix prefix, const Entry& entry) {
  if (awaited_in(table, prefix, entry).has_value()) returned_.insert(&entry);
}

void SnapshotWriter::entry_moves(const Entry& from, const Entry& to) {
  if (returned_.erase(&from) != 0) returned_.insert(&to);
}

void SnapshotWriter::undoing() {
  if (abandoned_) return;
  abandoned_ = true;
  let_go();
}

void SnapshotWriter::add_entry(size_t part, const Entry& entry) {
  if (!returned_.empty() && returned_.erase(&entry) != 0) return;
  Part& open = parts_[part];
  if (part == part_ && open.bytes.capacity() < kBlockBytes)
    open.bytes.reserve(kBlockBytes + kReferenceBytes);
  const size_t before = open.bytes.size();
  LargeValue::Reference value = encode_entry(entry, kReferenceBytes, open.bytes);
  open_bytes_ += open.bytes.size() - before;
  ++open.entries;
  ++keys_done_;
  if (value != nullptr || open.bytes.size() >= kBlockBytes) close_block(open, std::move(value));
  if (open_bytes_ > kMaxOpenBytes) close_blocks();
}

void SnapshotWriter::close_blocks() {
  for (Part& part : parts_) {
    if (part.entries > 0) close_block(part, nullptr);
  }
}

void SnapshotWriter::close_block(Part& part, LargeValue::Reference value) {
  UnwrittenBlock block;
  block.database = part.database;
  block.entries = std::exchange(part.entries, 0);
  block.bytes = std::exchange(part.bytes, {});
  block.value = std::move(value);
  open_bytes_ -= block.bytes.size();
  // A block may hold little more than one key, and thousands can queue up.
  if (block.bytes.size() < kBlockBytes) block.bytes.shrink_to_fit();
  queue(std::move(block));
}

void SnapshotWriter::queue(UnwrittenBlock block) {
  CHECK(block.size() <= UINT32_MAX);
  queued_bytes_ += block.size();
  queue_.push_back(std::move(block));
}

std::vector<UnwrittenBlock> SnapshotWriter::take_blocks(size_t enough_bytes) {
  std::vector<UnwrittenBlock> blocks;
  size_t bytes = 0;
  for (; !queue_.empty() && bytes < enough_bytes; queue_.pop_front()) {
    bytes += blocks.emplace_back(std::move(queue_.front())).size();
  }
  queued_bytes_ -= bytes;
  return blocks;
}

size_t SnapshotWriter::flushed_bytes() const {
  size_t bytes = 0;
  for (const Part& part : parts_) {
    if (part.table.use_count() == 1) bytes += part.table->memory_bytes();
  }
  return bytes;
}

void SnapshotWriter::finish() {
  CHECK_EQ(keys_done_, info_.total_keys()) << "an entry of the cut was lost or written twice";
  UnwrittenBlock block;
  block.kind = SnapshotBlockKind::kFooter;
  block.bytes = encode_snapshot_footer({keys_done_, digest_});
  queue(std::move(block));
  complete_ = true;
  let_go();
}

// Releases the tables of the cut, so that those flushed since then can be freed.
void SnapshotWriter::let_go() {
  base::clear_and_free(parts_);
  base::clear_and_free(part_of_);
  open_bytes_ = 0;
  if (abandoned_) take_blocks();
}

}  // namespace kvorum::storage
