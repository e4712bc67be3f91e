#include "server/engine/persistence/shut_down.h"

#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/dump.h"

namespace kvorum::server {

void ShutDown::begin(bool snapshot, bool force) {
  if (in_progress_) return;
  in_progress_ = true;
  begun_us_ = clock_.monotonic_us();
  force_ = force;
  skips_long_waits_ = false;
  snapshot = snapshot && options_.role().takes_snapshots;
  snapshot_ = snapshot;
  if (snapshot) persistence_.dump().cancel();  // one that is under way lacks the last writes
  if (snapshot && !persistence_.save_in_progress()) {
    const absl::Status status = persistence_.start_save();
    if (!status.ok() && !force) {
      host_.log(LogLevel::kError,
                base::concat("not stopping, as no snapshot can be taken: ", status.message()));
      in_progress_ = false;
      return;
    }
  }
  host_.log(LogLevel::kInfo, "stopping: no more writes, syncing what is queued");
  tick();
}

bool ShutDown::abort() {
  if (!in_progress_ || closing_log_) return false;
  in_progress_ = false;
  return true;
}

void ShutDown::tick() {
  if (!in_progress_ || closing_log_) return;
  if (snapshot_ && persistence_.save_in_progress()) return;
  if (snapshot_ && !persistence_.last_snapshot_written() && !force_) {
    host_.log(LogLevel::kError,
              "not stopping: the final snapshot could not be written. To stop without it, send "
              "SHUTDOWN NOSAVE");
    in_progress_ = false;
    return;
  }
  Dump& dump = persistence_.dump();
  if (!dump.prepare_stop(begun_us_, /*may_wait=*/!skips_long_waits_)) return;
  has_own_dump_ = snapshot_ && options_.write_dump && log_.started() && dump.outcome().ok();
  if (!log_.started()) {  // still loading: nothing of this run is on disk
    closing_log_ = true;
    return end(0);
  }
  if (log_.disk().waits_for_room()) {
    // Nothing is queued: what did not fit was undone and refused, or is still in the log on disk.
    closing_log_ = true;
    host_.log(LogLevel::kWarning,
              "the disk is full: stopping, but the log is not marked as cleanly stopped");
    return end(0);
  }
  constexpr int64_t kPatienceUs = 2'000'000;
  StopStage stage = skips_long_waits_ ? StopStage::kNow : StopStage::kOverdue;
  if (clock_.monotonic_us() - begun_us_ < kPatienceUs) stage = StopStage::kPatient;
  if (!may_stop_(stage)) return;  // on to the next tick
  closing_log_ = true;
  log_.disk().close_cleanly([this](const absl::Status& status) {
    if (!status.ok()) host_.log(LogLevel::kError, base::view(status.message()));
    end(status.ok() ? 0 : 1);
  });
}

// The dump of SHUTDOWN SAVE has every write from before the stop. It stays even if other members
// have gone on since.
void ShutDown::end(int exit_code) {
  if (!has_own_dump_) persistence_.dump().set_aside_unless_current();
  host_.stopped(exit_code);
}

}  // namespace kvorum::server
