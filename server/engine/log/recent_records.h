// The newest records of the log, in memory as they are encoded on disk, in blocks. The leader sends
// them to followers, and a follower applies them when they are committed. Older ones are read from
// segments. Belongs to the loop; blocks are shared with sockets.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "storage/disk/types.h"
#include "storage/log/record.h"

namespace kvorum::server {

class RecentRecords {
 public:
  struct Block {
    storage::Position previous;  // the record before the first one
    storage::Lsn first{0};
    storage::Position last;
    std::shared_ptr<const std::string> bytes;
  };

  // Begins anew after `base`, with nothing.
  void reset(storage::Position base);
  // REQUIRES: the record follows last() and was verified.
  void append(const storage::RecordHeader& header, std::string_view bytes);
  // A long one, as a block of its own.
  void append(const storage::RecordHeader& header, std::shared_ptr<std::string> bytes);
  // The next record begins a new block: the records so far are about to be sent.
  void close_block();
  // Forgets the records after `lsn` and returns their bytes. REQUIRES: lsn >= base().lsn.
  std::string truncate(storage::Lsn lsn);
  // Forgets old blocks while more than `max_bytes` are held, but nothing from `needed` on.
  void trim(size_t max_bytes, storage::Lsn needed);
  // For a witness, after trim(), which keeps the newest committed record however long it is.
  // Forgets that one too, up to `done`, if it is long and more than `max_bytes` are held.
  void trim_long(size_t max_bytes, storage::Lsn done);

  storage::Position base() const { return base_; }
  storage::Position last() const { return last_; }
  size_t bytes() const { return bytes_; }

  // The records from `first` on that one block holds, at least one; nullopt: before the oldest or
  // after the newest.
  std::optional<Block> from(storage::Lsn first) const;
  // Like from(), but joined with the short blocks after it, for one message. nullopt also if the
  // first block goes beyond `last`.
  std::optional<Block> batch(storage::Lsn first, storage::Lsn last) const;
  // Calls `visit` for each record after `after` up to `last`, oldest first, until it returns false.
  // REQUIRES: after >= base().lsn and last <= last().lsn.
  void for_each(storage::Lsn after, storage::Lsn last,
                const std::function<bool(const storage::RecordView&)>& visit) const;
  // The same, with up to as many records at a time as a keyspace prefetches.
  void for_each_group(storage::Lsn after, storage::Lsn last,
                      const std::function<bool(std::span<const storage::RecordView>)>& visit) const;
  // REQUIRES: base().lsn < lsn <= last().lsn.
  storage::RecordHeader header_of(storage::Lsn lsn) const;

 private:
  struct OwnBlock {
    storage::Position previous;
    storage::Lsn first{0};
    storage::Position last;
    std::shared_ptr<std::string> bytes;
    size_t unused = 0;  // capacity of a long record's buffer; trim() counts it too
  };
  void forget_oldest();
  // Index of the block that holds the record; blocks_.size() if none does.
  size_t block_with(storage::Lsn lsn) const;
  // Offset in the block of the first record after `lsn`, and the position of the one before it.
  size_t offset_after(const OwnBlock& block, storage::Lsn lsn, storage::Position& before) const;

  storage::Position base_, last_;
  std::deque<OwnBlock> blocks_;
  size_t bytes_ = 0, unused_ = 0;
  bool open_ = false;  // the newest block takes more
};

}  // namespace kvorum::server
