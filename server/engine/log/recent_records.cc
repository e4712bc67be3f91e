#include "server/engine/log/recent_records.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/erasing_copy.h"
#include "base/long_work.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

using storage::Lsn;
using storage::Position;
using storage::RecordView;

namespace {
// A block is closed when it reaches this: what one append carries.
constexpr size_t kBlockBytes = 64 * 1024;
}  // namespace

void RecentRecords::reset(Position base) {
  base_ = last_ = base;
  blocks_.clear();
  bytes_ = unused_ = 0;
  open_ = false;
}

void RecentRecords::append(const storage::RecordHeader& header, std::string_view bytes) {
  CHECK(header.lsn == last_.lsn.next());
  if (!open_ || blocks_.back().bytes->size() + bytes.size() > kBlockBytes) {
    // A block tends to get as long as the one before it. Growing would copy it once more.
    const size_t before = blocks_.empty() ? 0 : blocks_.back().bytes->size();
    const size_t expected = open_ ? kBlockBytes : std::min(before, kBlockBytes);
    close_block();
    blocks_.push_back({last_, header.lsn, last_, std::make_shared<std::string>()});
    if (bytes.size() < kBlockBytes / 2) blocks_.back().bytes->reserve(expected);
    open_ = true;
  }
  OwnBlock& block = blocks_.back();
  block.bytes->append(bytes);
  block.last = last_ = Position{header.term, header.lsn};
  bytes_ += bytes.size();
}

void RecentRecords::append(const storage::RecordHeader& header,
                           std::shared_ptr<std::string> bytes) {
  CHECK(header.lsn == last_.lsn.next());
  close_block();
  const size_t unused = bytes->capacity() - bytes->size();
  unused_ += unused;
  const Position previous = std::exchange(last_, Position{header.term, header.lsn});
  bytes_ += bytes->size();
  blocks_.push_back({previous, header.lsn, last_, std::move(bytes), unused});
}

void RecentRecords::close_block() {
  if (!std::exchange(open_, false)) return;
  // Only a block's records count against the limit, so it must not keep much more room.
  std::shared_ptr<std::string>& bytes = blocks_.back().bytes;
  if (bytes->capacity() > 2 * bytes->size()) bytes = std::make_shared<std::string>(*bytes);
}

std::string RecentRecords::truncate(Lsn lsn) {
  CHECK(lsn >= base_.lsn);
  const size_t bytes_before = bytes_;
  std::vector<std::shared_ptr<std::string>> dropped;  // the newest first
  open_ = false;
  while (!blocks_.empty() && blocks_.back().first > lsn) {
    last_ = blocks_.back().previous;
    bytes_ -= blocks_.back().bytes->size();
    unused_ -= blocks_.back().unused;
    dropped.push_back(std::move(blocks_.back().bytes));
    blocks_.pop_back();
  }
  std::string forgotten;
  if (!blocks_.empty() && blocks_.back().last.lsn > lsn) {
    OwnBlock& block = blocks_.back();
    Position before;
    const size_t end = offset_after(block, lsn, before);
    forgotten = block.bytes->substr(end);
    bytes_ -= block.bytes->size() - end;
    block.bytes = std::make_shared<std::string>(block.bytes->substr(0, end));
    block.last = last_ = before;
  }
  base::reserve_long(forgotten, bytes_before - bytes_ - forgotten.size());
  for (; !dropped.empty(); dropped.pop_back()) {
    // The WAL or a link may still be reading a block.
    if (dropped.back().use_count() == 1) {
      base::append_and_erase(forgotten, *dropped.back());
    } else {
      base::append_long(forgotten, *dropped.back());
    }
  }
  return forgotten;
}

void RecentRecords::trim(size_t max_bytes, Lsn needed) {
  while (bytes_ + unused_ > max_bytes && blocks_.size() > 1 && blocks_.front().last.lsn < needed)
    forget_oldest();
}

void RecentRecords::trim_long(size_t max_bytes, Lsn done) {
  while (bytes_ > std::max(max_bytes, base::kLeastErasedBytes) && blocks_.front().last.lsn <= done)
    forget_oldest();
  if (blocks_.empty()) open_ = false;
}

void RecentRecords::forget_oldest() {
  base_ = blocks_.front().last;
  bytes_ -= blocks_.front().bytes->size();
  unused_ -= blocks_.front().unused;
  blocks_.pop_front();
}

size_t RecentRecords::block_with(Lsn lsn) const {
  const auto block =
      std::lower_bound(blocks_.begin(), blocks_.end(), lsn,
                       [](const OwnBlock& each, Lsn wanted) { return each.last.lsn < wanted; });
  if (block != blocks_.end() && block->first > lsn) return blocks_.size();
  return static_cast<size_t>(block - blocks_.begin());
}

size_t RecentRecords::offset_after(const OwnBlock& block, Lsn lsn, Position& before) const {
  std::string_view rest = *block.bytes;
  before = block.previous;
  while (before.lsn < lsn) {
    const RecordView record = storage::take_record(rest);
    before = Position{record.header.term, record.header.lsn};
  }
  return block.bytes->size() - rest.size();
}

std::optional<RecentRecords::Block> RecentRecords::from(Lsn first) const {
  const size_t index = block_with(first);
  if (index == blocks_.size()) return std::nullopt;
  const OwnBlock& block = blocks_[index];
  if (block.first == first) return Block{block.previous, first, block.last, block.bytes};
  Position before;
  const size_t begin = offset_after(block, Lsn{first.value() - 1}, before);
  return Block{before, first, block.last,
               std::make_shared<const std::string>(block.bytes->substr(begin))};
}

std::optional<RecentRecords::Block> RecentRecords::batch(Lsn first, Lsn last) const {
  std::optional<Block> result = from(first);
  if (!result.has_value() || result->last.lsn > last) return std::nullopt;
  if (result->last.lsn == last) return result;
  const size_t begin = block_with(first) + 1;
  size_t end = begin, bytes = result->bytes->size();
  for (; end < blocks_.size() && blocks_[end].last.lsn <= last; ++end) {
    if (bytes + blocks_[end].bytes->size() > kBlockBytes) break;
    bytes += blocks_[end].bytes->size();
  }
  if (end == begin) return result;
  auto joined = std::make_shared<std::string>();
  joined->reserve(bytes);
  *joined += *result->bytes;
  for (size_t i = begin; i < end; ++i) *joined += *blocks_[i].bytes;
  return Block{result->previous, first, blocks_[end - 1].last, std::move(joined)};
}

void RecentRecords::for_each(Lsn after, Lsn last,
                             const std::function<bool(const RecordView&)>& visit) const {
  CHECK(after >= base_.lsn && last <= last_.lsn);
  if (after >= last) return;
  size_t index = block_with(after.next());
  CHECK(index < blocks_.size());
  for (; index < blocks_.size() && blocks_[index].first <= last; ++index) {
    const std::shared_ptr<const std::string> bytes = blocks_[index].bytes;
    std::string_view rest = *bytes;
    for (Lsn lsn = blocks_[index].first; !rest.empty() && lsn <= last; lsn = lsn.next()) {
      if (lsn <= after) {
        rest.remove_prefix(storage::record_bytes(rest));
      } else if (!visit(storage::take_record(rest))) {
        return;
      }
    }
  }
}

void RecentRecords::for_each_group(
    Lsn after, Lsn last, const std::function<bool(std::span<const RecordView>)>& visit) const {
  std::array<RecordView, storage::Keyspace::kMaxPrefetched> group;
  size_t size = 0;
  for_each(after, last, [&](const RecordView& record) {
    group[size++] = record;
    if (size < group.size()) return true;
    size = 0;
    return visit(group);
  });
  if (size > 0) visit({group.data(), size});
}

storage::RecordHeader RecentRecords::header_of(Lsn lsn) const {
  storage::RecordHeader header;
  for_each(Lsn{lsn.value() - 1}, lsn, [&](const RecordView& record) {
    header = record.header;
    return true;
  });
  return header;
}

}  // namespace kvorum::server
