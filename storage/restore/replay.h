// The part of a restore that does not depend on its input: loads a snapshot, applies records, and
// writes a directory that a server can be started on. Blocks on the disk, and holds the whole
// keyspace in memory; one thread.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/progress.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"
#include "storage/keyspace/keyspace.h"
#include "storage/log/identity.h"
#include "storage/log/record.h"
#include "storage/snapshot/snapshot_reader.h"

namespace kvorum::storage {

struct RestoreReport {
  Position position;     // newest record that is in it
  uint64_t unix_ms = 0;  // of that record
  Lsn base{0};           // cut of the snapshot it began with; 0: with an empty keyspace
  uint64_t records = 0;  // of the log, after that
  uint64_t keys = 0;
  uint64_t bytes = 0;  // of the snapshot written
  // As far as the log itself said; records after it may never have been answered.
  Lsn commit{0};
  std::vector<std::string> passed_over;  // damaged snapshots, and what is wrong with them
  std::string lost_end;                  // why the log has ended too early; empty: it has not
  // `until` is a time after `unix_ms`, and the input does not show that nothing was written
  // between.
  bool input_ends_early = false;
  std::string history;          // of an archive: the one that was read
  std::string history_warning;  // it was chosen among several, and not by the user
};

struct RestoredData {
  std::unique_ptr<Keyspace> keyspace;
  RestoreReport report;  // without keys and bytes
  uint32_t version = 0;  // the format version of the input
};

class Replay {
 public:
  // Keeps `report` up to date.
  Replay(RestoreReport& report, base::Progress& progress) : report_(report), progress_(progress) {}

  // Each of the two drops what was there. After an error, begin again.
  void begin_empty(uint64_t hash_seed);
  [[nodiscard]] absl::Status begin_with(SnapshotReader& snapshot);
  // REQUIRES: it is the next record.
  void apply(const RecordView& record);

  // Notes in the keyspace that the cluster `incarnation` is restored from `parent` at `now_ms`.
  // Does nothing if the parent's version has no system database. REQUIRES: no apply() follows.
  void note_origin(const Identity& parent, const Incarnation& incarnation, uint64_t now_ms);
  [[nodiscard]] const std::string& membership() const { return membership_; }

  // Writes the snapshot, and the mark that says whether it has users. `as_member`: with the
  // membership. A new cluster gets its members when it is founded.
  [[nodiscard]] absl::Status write(FileSystem& files, const std::string& directory,
                                   const Incarnation& incarnation, NodeId node, bool as_member);
  [[nodiscard]] RestoredData take_data();

 private:
  void add_to_group(const RecordView& record);
  // The keyspace lacks the records of the group until this is called.
  void apply_group();

  RestoreReport& report_;
  base::Progress& progress_;
  std::unique_ptr<Keyspace> keyspace_;
  std::vector<RecordView> group_;  // their keys are prefetched together
  std::array<std::string, Keyspace::kMaxPrefetched> payloads_;  // of group_
  Hlc hlc_{0};
  std::string membership_;  // in force after the newest record
};

}  // namespace kvorum::storage
