// The end mark: a small file that says where the log ended, so that the next start notices if the
// end is gone. A log cannot show that by itself. docs/internals/wal-format.md has the format.
//
// What must survive a power cut is in the file's name, because a rename is atomic and needs no
// free block. The contents change after every write and are not synced. So they may be old or
// unreadable, but never say that unsynced bytes were synced. Blocks on the disk; one thread at a
// time.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"
#include "storage/log/record.h"

namespace kvorum::storage {

using KernelBoot = std::array<uint8_t, 16>;  // the kernel's boot id; zeros: unknown

struct EndMark {
  enum class State : uint8_t {
    kSynced,    // all that was acknowledged is synced
    kUnsynced,  // records are acknowledged before they are synced
    kStopped,   // the log was closed cleanly
  };
  struct Name {
    uint64_t boot = 0;
    uint64_t segment = 0;  // the newest
    State state = State::kSynced;
    auto operator<=>(const Name&) const = default;
  };
  struct Progress {
    Position written;
    // A standalone node refuses to start if its log ends before this. After a crash that excludes
    // the last batch, as damage to it looks like a power cut.
    Position required;
    uint64_t synced_bytes = 0;  // of the segment
    HardState hard_state;
    Lsn membership{0};  // RecoveredLog::membership
  };

  Name name;
  std::optional<Progress> progress;  // none: unreadable, or not of the named segment
  // No reboot, new mount or failed write can have dropped what the writer had not synced.
  bool cache_kept = false;
  // True if the files were overwritten with a copy since the writer left them.
  bool replaced = false;

  // Whether `progress` is about this segment. After an early start the name lags for a moment.
  [[nodiscard]] bool covers(uint64_t boot, uint64_t segment, bool began_early) const {
    return name.boot == boot &&
           (name.segment == segment || (began_early && name.segment + 1 == segment));
  }
  // True if the run cannot have acknowledged anything that follows `last` in a segment that this
  // covers. With the cache kept, the contents are the last that were written, and each batch is
  // acknowledged only after them.
  [[nodiscard]] bool proves_end(Position last) const {
    return cache_kept && !replaced && (!progress.has_value() || progress->written <= last);
  }
};

[[nodiscard]] bool is_end_mark_file(std::string_view name);

// The newest mark of this instance, if any. If the server is running, read the mark before the log.
[[nodiscard]] absl::StatusOr<std::optional<EndMark>> read_end_mark(FileSystem& files,
                                                                   const std::string& directory,
                                                                   const InstanceId& instance,
                                                                   const KernelBoot& kernel_boot);

class EndMarkWriter {
 public:
  // `files` outlives the writer.
  EndMarkWriter(FileSystem& files, std::string directory, const InstanceId& instance,
                const KernelBoot& kernel_boot);

  // Renames the mark durably, unless it has this name. The first call takes over the mark of the
  // last run, and removes all others. May be called again after kResourceExhausted.
  absl::Status set_name(const EndMark::Name& name);
  // Renames the mark for the next segment, and leaves the sync of the directory to the caller.
  // REQUIRES: its state is kUnsynced.
  absl::Status name_next_segment();
  // Call it before the records are acknowledged. REQUIRES: set_name() has succeeded.
  absl::Status set_progress(const EndMark::Progress& progress);
  // A write or sync has failed, so the kernel may have dropped what was not synced.
  void distrust_cache();

  const EndMark::Name& name() const { return name_; }

 private:
  absl::Status rename(const EndMark::Name& name);
  absl::Status take_over(const std::string& new_path);

  FileSystem& files_;
  const std::string directory_;
  const InstanceId instance_;
  const KernelBoot kernel_boot_;
  std::unique_ptr<File> file_;
  std::string path_;
  EndMark::Name name_;                         // zeros: none is known to hold
  std::optional<EndMark::Progress> progress_;  // in the named segment
  uint64_t cache_hash_ = 0, birthmark_hash_ = 0, lock_hash_ = 0;
};

}  // namespace kvorum::storage
