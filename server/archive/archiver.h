// Keeps the archive current while this node leads: docs/operate/archive.md. It only takes positions
// and decides; two background threads do the work, so that a long snapshot delays no record.
// Belongs to the loop.
//
// Only records that are committed, and synced here, are uploaded. So a deposed leader's late upload
// repeats what its successor writes, and a power cut takes back nothing that the archive has.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "server/archive/archive_hold.h"
#include "server/archive/archive_jobs.h"
#include "server/archive/archive_lag.h"
#include "server/archive/handlers.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/persistence/persistence.h"

namespace kvorum::server {

class Archiver final : public LoopParticipant {
 public:
  Archiver(TaskContext& task, Persistence& persistence);

  bool tick() override;
  bool may_stop() override;
  void close() override;
  [[nodiscard]] std::optional<ArchiveFigures> figures() const;

 private:
  struct Worker {
    Lane lane;
    int64_t longest_pause_us;  // after failures
    std::unique_ptr<ArchiveJobs> jobs = {};
    bool busy = false;
    int64_t next_us = 0, pause_us = 0;  // monotonic, like the times below
    std::string trouble = {};           // of its last job
    int64_t failing_since_us = 0;
  };
  // What this node knows of the archive while it leads in one term.
  struct Leadership {
    storage::Term term{0};
    ArchiveLag lag = {};
    bool surveyed = false, has_history = false, gap_logged = false;
    int64_t surveyed_us = 0;
    // The newest archived record. With `needs_new_chain` the log cannot go on from it, and it is
    // zeros if there is none.
    storage::RecordMark tip = {};
    bool needs_new_chain = true;
    storage::Lsn idle_until{0};  // the records after the tip, up to here, are idle (idle_record.h)
    storage::Lsn sync_goal{0};   // a due upload waits until this record is synced; 0: none does
    // Added to the monotonic clock, it gives ArchiveWriter::uptime_ms.
    int64_t uptime_offset_ms = 0;
    storage::ArchiveObject snapshot = {};  // the newest
    uint64_t log_bytes = 0;                // since then
    uint64_t write_ms = 0;                 // of the newest write in the archived log
    // Set while the tip cannot be restored, because objects are missing.
    std::optional<int64_t> lacks_snapshot_since_us = {};
    storage::Lsn wanted_cut{0};  // the next snapshot must have this record; 0: none is due
    // Is being uploaded, or waits for the log.
    std::shared_ptr<const PublishedSnapshot> snapshot_to_upload = {};
    int64_t check_us = 0;
    bool needs_check = false;  // also before `check_us`

    [[nodiscard]] bool lacks_snapshot() const { return lacks_snapshot_since_us.has_value(); }
    // The archive has every write up to this record.
    [[nodiscard]] storage::Lsn covered() const { return std::max(tip.lsn, idle_until); }
  };

  void follow_leadership();
  void start_log_job();
  void start_bulk_job();
  template <typename Work, typename Done>
  void run(Worker& worker, Work work, Done done);
  void note_outcome(Worker& worker, const absl::Status& status);
  void survey();
  void survey_again();
  void take_survey(const ArchiveSurvey& found, storage::Lsn oldest);
  void continue_at(const storage::Continuation& found);
  void log_gap(storage::Lsn after, std::string_view reason);
  void note_gap(std::string_view reason);
  void upload_log();
  void take_progress(const LogProgress& progress, storage::Lsn wanted);
  void seek_snapshot();
  void upload_snapshot();
  void check_and_prune();
  [[nodiscard]] storage::Position uploadable() const;
  [[nodiscard]] bool is_empty() const;
  [[nodiscard]] uint64_t log_limit() const;
  [[nodiscard]] storage::ArchiveWriter writer() const;
  [[nodiscard]] OwnOrigin own_origin() const;
  [[nodiscard]] bool is_free(const Worker& worker) const {
    return !worker.busy && now_us() >= worker.next_us;
  }
  [[nodiscard]] bool stopping() const { return now_us() < stopping_until_us_; }
  [[nodiscard]] int64_t now_us() const { return task_.clock.monotonic_us(); }

  TaskContext& task_;
  Persistence& persistence_;
  std::string shown_;  // the location without credentials; empty: there is no archive
  ArchiveHold hold_;
  Worker log_{Lane::kArchiveLog, 4'000'000}, bulk_{Lane::kArchiveBulk, 60'000'000};
  std::optional<Leadership> lead_;
  const int64_t started_us_;
  int64_t tick_us_ = 0, stopping_until_us_ = 0;
  ArchiveFigures::Counts counts_;
};

}  // namespace kvorum::server
