// SAVE and BGSAVE: a snapshot, and from it a dump in Redis's format, which backup scripts copy. A
// dump has every write that was acknowledged before it began, or it fails. Belongs to the loop.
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

 private:
  enum class Stage : uint8_t { kIdle, kAwaitsWrites, kAwaitsTurn, kAwaitsSnapshot, kWriting };

  DumpPlace place() const {
    return {task_.host.file_system(), task_.options.data_dir, task_.options.dbfilename};
  }
  void take_into_use();
  void write_file();
  void finish(absl::Status status);

  const TaskContext& task_;
  Persistence& persistence_;
  Stage stage_ = Stage::kIdle;
  bool in_use_ = false;   // the file was there at the start, or was asked for since
  int64_t begun_us_ = 0;  // monotonic: the last attempt, or the start
  int64_t saved_unix_s_ = 0;
  storage::Lsn cut_{0}, saved_cut_{0};
  bool last_ok_ = true;  // cancelling leaves it as it is
  absl::Status outcome_;
  std::shared_ptr<const PublishedSnapshot> snapshot_;
  DumpPace pace_;
  std::optional<BackgroundParts> writer_;
};

}  // namespace kvorum::server
