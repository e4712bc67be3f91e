// The objects of an archive, as their names describe them: docs/internals/archive-format.md has the
// text. Pure functions, any thread.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/disk/types.h"
#include "storage/log/record.h"

namespace kvorum::storage {

// Names one record. A position alone would not: two copies of one directory reach the same term and
// lsn with different records.
struct RecordMark {
  Lsn lsn{0};
  Term term{0};
  Hlc hlc{0};

  static RecordMark of(const RecordHeader& header) {
    return {header.lsn, header.term, header.stamp.hlc};
  }
  // True if one log can have this record first and `later` after it.
  [[nodiscard]] bool may_precede(const RecordMark& later) const {
    return lsn < later.lsn && term <= later.term && hlc <= later.hlc;
  }
  auto operator<=>(const RecordMark&) const = default;
};

// What the uploading node says about itself in each object.
struct ArchiveWriter {
  Incarnation incarnation{};
  uint32_t version = 0;     // of its data directory (Identity::version)
  bool standalone = false;  // it has no file `birth`
  // Continuation::uptime_ms plus the monotonic time since then; it begins with 0 in a new chain.
  // Pruning measures ages with it, as the time of day may jump.
  uint64_t uptime_ms = 0;

  bool operator==(const ArchiveWriter&) const = default;
};

struct ArchiveObject {
  enum class Kind : uint8_t { kSnapshot, kLog };

  Kind kind = Kind::kLog;
  ArchiveWriter writer;
  // Of a log object: the record before its first. Of a snapshot: the cut.
  RecordMark from;
  // Of a log object: its last record. Of a snapshot: where the writer's own chain ended then, which
  // may be before the cut; zeros if it had none.
  RecordMark to;
  // The lowest and highest time of day in it, in Unix ms.
  uint64_t min_ms = 0;
  uint64_t max_ms = 0;
  uint64_t bytes = 0;  // as stored
  // Of a log object's unpacked bytes, of a snapshot's info payload, or of all runs of an hour.
  uint32_t crc = 0;
  // The time of its last record that is a write (is_client_write). 0: it has none. A snapshot
  // repeats that of the log before it, so that pruning does not lose it.
  uint64_t write_ms = 0;
  // Not 0: this is a run, which stands for so many log objects in a row (runs.h).
  uint32_t run_length = 0;
  bool is_flat = false;  // it lies in the history's folder, though its version has hours

  [[nodiscard]] bool is_run() const { return run_length != 0; }
  // The hour that a log object or run is filed under. Nothing: it lies in the history's folder.
  [[nodiscard]] std::optional<uint64_t> hour() const;
  [[nodiscard]] bool is_snapshot() const { return kind == Kind::kSnapshot; }
  // The later of `from` and `to`.
  [[nodiscard]] const RecordMark& end() const { return to.lsn > from.lsn ? to : from; }
  [[nodiscard]] std::string folder() const;
  [[nodiscard]] std::string name() const;
  bool operator==(const ArchiveObject&) const = default;
};

// Says from where an incarnation was restored.
struct ArchiveOrigin {
  Incarnation parent{};
  RecordMark last;           // the newest record that was restored
  uint64_t unix_ms = 0;      // when its first archiving process started
  uint64_t restored_ms = 0;  // when the restore ran; it may have served without an archive since

  [[nodiscard]] std::string name() const;
  bool operator==(const ArchiveOrigin&) const = default;
};

[[nodiscard]] std::string archive_folder_name(const Incarnation& incarnation);
// In a history's folder: its cluster was running while the archive had a folder of `other`.
[[nodiscard]] std::string beside_name(const Incarnation& other);
// Below a history's folder: that of the runs and of the hours' folders.
inline constexpr std::string_view kLogFolder = "log";
// By the stamp, which never goes back along a log.
[[nodiscard]] uint64_t hour_of(const RecordMark& mark);
// The path below a history's folder.
[[nodiscard]] std::string hour_folder_name(uint64_t hour);

// These return nothing for any name that the functions above would not have written.
[[nodiscard]] std::optional<Incarnation> parse_archive_folder_name(std::string_view name);
[[nodiscard]] std::optional<ArchiveObject> parse_object_name(const Incarnation& incarnation,
                                                             std::string_view name);
[[nodiscard]] std::optional<uint64_t> parse_hour_folder_name(std::string_view path);
[[nodiscard]] std::optional<ArchiveOrigin> parse_origin_name(std::string_view name);
[[nodiscard]] std::optional<Incarnation> parse_beside_name(std::string_view name);

// The name that a temporary file of an upload will get, or any other name unchanged.
[[nodiscard]] std::string_view without_upload_suffix(std::string_view name);

}  // namespace kvorum::storage
