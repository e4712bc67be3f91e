// A log in memory that uploads parts of itself to an archive, as a leader would. A copy of it
// diverges as a copy of a data directory does.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "storage/archive/log_object.h"
#include "storage/archive/store.h"
#include "storage/disk/file_system.h"
#include "storage/disk/hlc.h"

namespace kvorum::storage {

// Of these whole records. Before kArchiveHoursVersion it is not compressed, as releases of that
// time wrote it.
LogObject make_log_object(const RecordMark& after, const ArchiveWriter& writer,
                          std::span<const std::string> records);

class ArchivedLog {
 public:
  static constexpr uint64_t kStartMs = 1'700'049'600'000;  // 2023-11-15T12:00:00Z

  // `cluster` fills the incarnation. Snapshots are first written into `directory`.
  ArchivedLog(FileSystem& files, std::string directory, uint8_t cluster);

  // Each record sets a key of its own, a second after the one before.
  void write(int records, const std::string& value = "value");
  void write_membership(const std::string& membership);

  // lsn 0 gives zeros.
  RecordMark mark(uint64_t lsn) const;
  LogObject log_object(uint64_t after, uint64_t last) const;
  ArchiveObject put_log(ArchiveStore& store, uint64_t after, uint64_t last) const;
  // Returns the path.
  std::string save(uint64_t cut) const;
  ArchiveObject put_snapshot(ArchiveStore& store, uint64_t cut, uint64_t chain_end) const;

  ArchiveWriter writer;
  uint64_t now_ms = kStartMs;  // of the newest record

 private:
  void append(RecordKind kind, const std::string& payload);
  RecordView record(uint64_t lsn) const;

  FileSystem& files_;
  const std::string directory_;
  HybridLogicalClock clock_;
  std::vector<std::string> records_;
};

}  // namespace kvorum::storage
