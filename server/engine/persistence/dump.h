// SAVE and BGSAVE: a snapshot, and from it a dump in Redis's format, which backup scripts copy. A
// dump has every write that was acknowledged before it began, or it fails. A clean stop leaves no
// dump under its name that lacks a write. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "server/engine/host/background_parts.h"
#include "server/engine/persistence/dump_file.h"
#include "server/engine/persistence/persistence.h"

namespace kvorum::server {

class Dump {
 public:
  Dump(const TaskContext& task, Persistence& persistence)
      : task_(task), persistence_(persistence) {}

  // Once, after loading. Blocks on the disk.
  void find_file();
  // REQUIRES: loaded, and !in_progress().
  void begin();
  // Once per tick.
  void step();
  // False: no dump is in progress.
  bool cancel();
  bool in_progress() const { return stage_ != Stage::kIdle; }
  // The result of the last dump.
  const absl::Status& outcome() const { return outcome_; }
  // True if a rule of `save` asks for a new dump.
  bool due() const;
  // Scripts copy the file when LASTSAVE changes, so a snapshot alone must not change that.
  void show_in(SaveFigures& figures) const;

  // Cancels the dump in progress. Call it at each tick of a stop that began at this monotonic time,
  // until it returns true: set_aside_unless_current() has all that it needs to know.
  [[nodiscard]] bool prepare_stop(int64_t stop_us, bool may_wait);
  // The last step of a stop. Renaming takes no time, whereas a new dump could take minutes. Blocks
  // on the disk.
  void set_aside_unless_current();

 private:
  enum class Stage : uint8_t { kIdle, kAwaitsWrites, kAwaitsTurn, kAwaitsSnapshot, kWriting };

  DumpPlace place() const {
    return {task_.host.file_system(), task_.options.data_dir, task_.options.dbfilename};
  }
  void take_into_use();
  [[nodiscard]] bool matches_keyspace() const;
  [[nodiscard]] bool matches_import() const;
  void write_file();
  void finish(absl::Status status);

  const TaskContext& task_;
  Persistence& persistence_;
  Stage stage_ = Stage::kIdle;
  bool in_use_ = false;   // a dump was there at the start, even set aside, or was asked for since
  int64_t begun_us_ = 0;  // monotonic: the last attempt, or the start
  int64_t saved_unix_s_ = 0;
  storage::Lsn cut_{0}, saved_cut_{0};
  // Of the keyspace in the dump that is being made, and in the file; nullopt: unknown. An lsn would
  // not do, as a leader's hand-over adds a record.
  std::optional<storage::Digest> cut_digest_, saved_digest_;
  // See read_imported_digest(). nullopt once this server has written a dump.
  std::optional<storage::Digest> imported_digest_;
  bool has_writes_until_stop_ = false;  // the keyspace has all that the cluster has acknowledged
  int cleanups_ = 0;                    // queued behind the last step of a writer that was ended
  bool last_ok_ = true;                 // cancelling leaves it as it is
  absl::Status outcome_;
  std::shared_ptr<const PublishedSnapshot> snapshot_;
  DumpPace pace_;
  std::optional<BackgroundParts> writer_;
};

}  // namespace kvorum::server
