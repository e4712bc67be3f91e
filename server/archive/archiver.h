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
#include <string_view>

#include "server/archive/archive_hold.h"
#include "server/archive/archive_jobs.h"
#include "server/archive/archive_lag.h"
#include "server/archive/archive_state.h"
#include "server/archive/handlers.h"
#include "server/archive/history_watch.h"
#include "server/archive/log_uploader.h"
#include "server/archive/missing_log.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/persistence/persistence.h"
#include "server/engine/persistence/shut_down.h"

namespace kvorum::server {

class Archiver final : public LoopParticipant {
 public:
  Archiver(TaskContext& task, Persistence& persistence, const ShutDown& shut_down);

  bool tick() override;
  bool may_stop(StopStage stage) override;
  void close() override;
  [[nodiscard]] std::optional<ArchiveFigures> figures() const;

 private:
  struct Worker {
    Lane lane;
    int64_t longest_pause_us;  // after failures
    std::unique_ptr<ArchiveJobs> jobs = {};
    bool busy = false;
    std::optional<int64_t> interrupted_us = {};  // its job was cancelled: no failure of the store
    int64_t next_us = 0, pause_us = 0;           // monotonic, like the times below
    std::optional<storage::Lsn> snapshot = {};   // the one that its job uploads
    absl::Status outcome = {};                   // of its last job
    int64_t failing_since_us = 0;

    void interrupt(int64_t now_us);
    void finish_job();
  };
  using Phase = ArchiveState::Phase;
  struct DueSnapshot {
    storage::Lsn cut;  // it must have this record
    // Waits for the log to be uploaded. Null: the node has none yet, or an upload has taken it.
    std::shared_ptr<const PublishedSnapshot> file = {};
    bool may_compress = true;  // false once a shortage of disk has taken the copy
  };
  // The attempts to begin a chain.
  struct NewChain {
    int64_t since_us = 0;
    storage::Lsn cut{0};  // of the last snapshot that was sent, which may have arrived
  };
  struct Leadership {
    storage::Term term;
    ArchiveState archive;
    MissingLog missing_log;
    ArchiveLag lag = {};
    bool has_history = false;
    std::optional<storage::Lsn> sync_goal = {};  // a due upload waits until this record is synced
    std::optional<int64_t> idle_since_us = {};   // while idle records wait for a write
    std::optional<DueSnapshot> due_snapshot = {};
    std::optional<NewChain> new_chain = {};
    int64_t next_empty_hold_us = 0;
    // Set when the node has ceased to lead, and still uploads at least up to here.
    std::optional<storage::Lsn> last_commit = {};
    int64_t check_us = 0;
    bool needs_check = false;  // also before `check_us`

    [[nodiscard]] bool has_ended() const { return last_commit.has_value(); }
  };

  [[nodiscard]] bool is_active() const {
    return uploader_.has_value() && task_.cluster.status.started;
  }
  // REQUIRES: `lead_` is set.
  [[nodiscard]] ArchiveState& archive() { return lead_->archive; }
  [[nodiscard]] const ArchiveState& archive() const { return lead_->archive; }
  [[nodiscard]] bool has_to_finish() const;
  void follow_leadership();
  [[nodiscard]] storage::Lsn advance_hold();
  void note_upload_files();
  void release_snapshot_copy();
  void release_retired_snapshot();
  void start_log_job();
  void start_bulk_job();
  template <typename Work, typename Done>
  void run(Worker& worker, Work work, Done done, bool sets_outcome = true);
  void note_outcome(Worker& worker, const absl::Status& status);
  void survey();
  void survey_again();
  void take_survey(const ArchiveSurvey& found, storage::Lsn oldest);
  void pause_log_jobs();
  void start_borrowing(std::string_view reason);
  void upload_borrowed_log();
  void upload_log();
  [[nodiscard]] LogUpload next_upload(bool flush);
  void run_upload(LogUpload upload, storage::Lsn wanted);
  void take_progress(const LogProgress& progress, storage::Lsn wanted);
  void seek_snapshot();
  void upload_snapshot();
  void check_and_prune(bool sets_outcome = true);
  void note_other_histories();
  [[nodiscard]] storage::Position uploadable() const;
  [[nodiscard]] storage::Lsn goal() const {
    return lead_->last_commit.value_or(task_.log.commit().lsn);
  }
  [[nodiscard]] bool lacks_snapshot_for_hours() const;
  [[nodiscard]] bool is_empty() const;
  [[nodiscard]] uint64_t log_limit() const;
  [[nodiscard]] storage::ArchiveWriter writer() const;
  [[nodiscard]] OwnOrigin own_origin() const;
  [[nodiscard]] bool is_free(const Worker& worker) const {
    return !worker.busy && now_us() >= worker.next_us;
  }
  [[nodiscard]] bool stopping() const { return shut_down_.in_progress(); }
  [[nodiscard]] bool uploads_only_log() const { return stopping() || lead_->has_ended(); }
  [[nodiscard]] int64_t now_us() const { return task_.clock.monotonic_us(); }

  TaskContext& task_;
  Persistence& persistence_;
  const ShutDown& shut_down_;
  ArchiveHold hold_;
  Worker log_{Lane::kArchiveLog, 4'000'000}, bulk_{Lane::kArchiveBulk, 60'000'000};
  std::optional<LogUploader> uploader_;  // for the thread of `log_`; nullopt: there is no archive
  std::optional<HistoryWatch> history_watch_;  // set if `uploader_` is
  bool removed_downloads_ = false;
  std::optional<Leadership> lead_;
  uint64_t leaderships_ = 0;  // so far; tells the results of earlier ones apart
  const int64_t started_us_;
  int64_t tick_us_ = 0;
  std::optional<int64_t> stopping_since_us_;
  ArchiveFigures::Counts counts_;
};

}  // namespace kvorum::server
