// Decides which files to keep for the backlog: the records that other regions may still need. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "storage/disk/types.h"

namespace kvorum::server {

// A finished snapshot.
struct PublishedSnapshot {
  std::string path;
  storage::Lsn lsn{0};  // the last record that the snapshot includes
  uint64_t wall_ms = 0;
  uint64_t bytes = 0;
  bool names_members = true;  // a restored directory's may have no members
};

class BacklogHold {
 public:
  struct Log {
    storage::Lsn applied{0};  // RegionStatus shows the state after this record
    storage::Lsn safe{0};     // committed, and synced here
    uint64_t last_undo = 0;   // RecordLog::generation_of_last_undo()
  };
  struct Files {
    storage::Lsn first_lsn = storage::Lsn::max();  // the log stays from here on
    // Indexes of snapshots. A follower that begins with `base` gets the whole backlog. `next` takes
    // its place when the backlog has moved past it.
    std::optional<size_t> base = {}, next = {};

    [[nodiscard]] bool keeps(size_t snapshot) const { return snapshot == base || snapshot == next; }
  };

  // Call it often, with RegionStatus::backlog_from. A higher value takes effect only once the
  // record that raised it is committed and synced, as it could be undone or lost until then.
  void note(storage::Lsn backlog_from, const Log& log);
  // The first record of the backlog; Lsn::max(): there is none.
  [[nodiscard]] storage::Lsn from() const { return from_; }
  // `snapshots`: oldest first. `oldest_lsn`: the first record that is still in the log.
  [[nodiscard]] Files files(std::span<const PublishedSnapshot> snapshots,
                            storage::Lsn oldest_lsn) const;
  // What is needed to have all from the record `from` on. Without `next`.
  [[nodiscard]] static Files files_from(storage::Lsn from,
                                        std::span<const PublishedSnapshot> snapshots,
                                        storage::Lsn oldest_lsn);

 private:
  struct Move {
    storage::Lsn to{0};
    storage::Lsn record{0};
    uint64_t last_undo = 0;
  };

  storage::Lsn from_ = storage::Lsn::max();
  storage::Lsn moved_at_{0};  // the record with which from_ has last risen
  std::optional<Move> unsafe_;
};

}  // namespace kvorum::server
