#include "tools/restore.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/text.h"
#include "storage/disk/old_formats.h"
#include "storage/disk/whole_file.h"
#include "storage/log/identity.h"
#include "storage/log/restored_membership.h"
#include "storage/log/segment.h"
#include "storage/log/trust.h"
#include "storage/restore/archive_restore.h"
#include "storage/restore/moment_search.h"
#include "storage/snapshot/snapshot_file.h"
#include "storage/snapshot/snapshot_reader.h"
#include "tools/archive_input.h"
#include "tools/live_directory.h"
#include "tools/log_cursor.h"

namespace kvorum::tools {
namespace {

using storage::MomentSearch;

constexpr std::string_view kBirthName = "birth";
constexpr size_t kCopyBytes = size_t{1} << 20;

const storage::Position& cut_of(const storage::SnapshotReader& snapshot) {
  return snapshot.info().position;
}

class Restore {
 public:
  Restore(storage::FileSystem& files, const RestoreOptions& options, base::Progress& progress)
      : files_(files), options_(options), progress_(progress), replay_(report_, progress) {}

  // Loads the data as of the point into memory.
  static absl::StatusOr<std::unique_ptr<Restore>> read(storage::FileSystem& files,
                                                       const RestoreOptions& options,
                                                       base::Progress& progress);
  absl::Status identify();
  // REQUIRES for both: made by read().
  absl::StatusOr<RestoreReport> write_directory();
  absl::StatusOr<RestoredData> take_data();

 private:
  absl::Status load();
  absl::StatusOr<std::vector<std::string>> snapshot_files() const;
  absl::Status open_snapshots();
  // Finds the record that is meant, where the point is a time.
  absl::Status find_moment();
  absl::Status pass_log(MomentSearch& search);
  // Passes the snapshots before this lsn whose records are not in the log.
  void pass_snapshots(storage::Lsn before, MomentSearch& search);
  absl::Status choose_place(const MomentSearch& search);
  // Loads the newest sound snapshot at or before the point.
  absl::Status begin_with_snapshot();
  absl::Status load_snapshot();
  // For --rejoin: the commit that the whole log knows of.
  absl::Status find_commit();
  absl::StatusOr<std::unique_ptr<LogCursor>> open_log() const;
  absl::Status apply_log();
  bool wanted(const storage::RecordView& record) const;
  absl::Status check_end(const storage::RecoveredLog& log) const;
  absl::Status copy_birth();
  absl::Status keep_membership_options();

  storage::FileSystem& files_;
  const RestoreOptions& options_;
  base::Progress& progress_;
  storage::Identity identity_;
  bool alone_ = false;  // `from` is of a node that has no cluster
  std::vector<std::unique_ptr<storage::SnapshotReader>> snapshots_;  // oldest first
  size_t passed_snapshots_ = 0;                                      // by the search for a moment
  storage::SnapshotReader* base_ = nullptr;  // null: from the log's first record on
  storage::Lsn committed_ = storage::Lsn::max();
  storage::Lsn until_ = storage::Lsn::max();  // the newest record that is wanted
  storage::Lsn after_moment_{0};              // the first record after the time wanted; 0: none
  RestoreReport report_;
  storage::Replay replay_;
};

absl::Status Restore::identify() {
  const auto identity = identity_of(files_, options_.from);
  if (!identity.ok()) return identity.status();
  identity_ = *identity;
  if (!is_member(identity_)) {
    return absl::FailedPreconditionError(
        base::concat(options_.from, ": has no data, as its node never joined a cluster"));
  }
  const std::string birth = storage::join_path(options_.from, kBirthName);
  alone_ = absl::IsNotFound(files_.open(birth, storage::OpenMode::kRead).status());
  if (alone_ && options_.rejoin) {
    return absl::FailedPreconditionError(
        base::concat(options_.from, ": belongs to a standalone node, so --rejoin does not apply"));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Restore>> Restore::read(storage::FileSystem& files,
                                                       const RestoreOptions& options,
                                                       base::Progress& progress) {
  std::unique_ptr<Restore> restore;
  std::vector<std::string> paths = options.snapshots;
  paths.insert(paths.begin(), options.from);
  const absl::Status status = read_until_stable(files, paths, [&](std::string& warnings) {
    restore = std::make_unique<Restore>(files, options, progress);
    absl::Status loaded = restore->load();
    warnings += restore->report_.lost_end;
    for (const std::string& damage : restore->report_.passed_over) warnings += damage;
    return loaded;
  });
  if (!status.ok()) return status;
  return restore;
}

absl::StatusOr<RestoredData> Restore::take_data() {
  if (!report_.lost_end.empty()) {
    return absl::DataLossError(base::concat(report_.lost_end, "; for what is left, give --until ",
                                            report_.position.lsn.value()));
  }
  RestoredData data = replay_.take_data();
  data.version = identity_.version;
  return data;
}

absl::Status Restore::load() {
  if (absl::Status status = identify(); !status.ok()) return status;
  if (absl::Status status = open_snapshots(); !status.ok()) return status;
  if (absl::Status status = find_moment(); !status.ok()) return status;
  if (absl::Status status = begin_with_snapshot(); !status.ok()) return status;
  if (!identity_.restored) {
    if (absl::Status status = find_commit(); !status.ok()) return status;
    if (absl::Status status = apply_log(); !status.ok()) return status;
  } else if (options_.until.lsn.value_or(report_.position.lsn) != report_.position.lsn) {
    return absl::OutOfRangeError(base::concat(options_.from, ": a backup of lsn ",
                                              report_.position.lsn.value(), ", without a log"));
  }
  report_.input_ends_early = report_.unix_ms < options_.until.unix_ms.value_or(0) &&
                             report_.position.lsn.next() != after_moment_;
  // A node alone commits what it writes.
  if (alone_) report_.commit = report_.position.lsn;
  if (report_.position.lsn == storage::Lsn{0}) {
    return absl::NotFoundError(
        base::concat(options_.from, ": has no record up to ", options_.until.text()));
  }
  return absl::OkStatus();
}

absl::StatusOr<RestoreReport> Restore::write_directory() {
  // Only a restore from an archive notes its origin. Here that key would change the digest, which
  // scripts may compare with that of the source.
  if (!options_.rejoin) identity_.incarnation = options_.incarnation;
  absl::Status status =
      replay_.write(files_, options_.to, identity_.incarnation, identity_.node, options_.rejoin);
  if (status.ok()) status = options_.rejoin ? copy_birth() : keep_membership_options();
  if (status.ok()) status = finish_restored_directory(files_, options_.to, identity_);
  if (!status.ok()) return status;
  return report_;
}

absl::StatusOr<std::vector<std::string>> Restore::snapshot_files() const {
  std::vector<std::string> paths;
  std::vector<std::string> directories = {options_.from};
  for (const std::string& given : options_.snapshots) {
    if (files_.list(given).ok()) {
      directories.push_back(given);
    } else {
      paths.push_back(given);
    }
  }
  for (const std::string& directory : directories) {
    const auto names = list_snapshots(files_, directory);
    if (!names.ok()) return names.status();
    for (const storage::SnapshotName& name : *names) paths.push_back(name.path);
  }
  return paths;
}

absl::Status Restore::open_snapshots() {
  const auto paths = snapshot_files();
  if (!paths.ok()) return paths.status();
  for (const std::string& path : *paths) {
    auto reader = storage::SnapshotReader::open(files_, path);
    if (absl::IsDataLoss(reader.status())) {
      report_.passed_over.emplace_back(base::view(reader.status().message()));
      continue;
    }
    if (!reader.ok()) return reader.status();
    const storage::SnapshotInfo& info = (*reader)->info();
    if (info.incarnation != identity_.incarnation || info.hash_seed != identity_.hash_seed) {
      return absl::FailedPreconditionError(
          base::concat(path, ": a snapshot of another cluster than ", options_.from));
    }
    snapshots_.push_back(*std::move(reader));
  }
  std::sort(snapshots_.begin(), snapshots_.end(),
            [](const auto& a, const auto& b) { return cut_of(*a).lsn < cut_of(*b).lsn; });
  return absl::OkStatus();
}

// Searches the whole log, not only what follows the nearest snapshot: the clock may have been wrong
// when that was taken.
absl::Status Restore::find_moment() {
  until_ = options_.until.lsn.value_or(storage::Lsn::max());
  if (!options_.until.unix_ms.has_value()) return absl::OkStatus();
  MomentSearch search(*options_.until.unix_ms);
  if (!identity_.restored) {
    if (absl::Status status = pass_log(search); !status.ok()) return status;
  }
  pass_snapshots(storage::Lsn::max(), search);
  return choose_place(search);
}

absl::Status Restore::pass_log(MomentSearch& search) {
  LogCursor::From from;
  from.damage_ends = true;
  while (true) {
    const auto log = LogCursor::open(files_, options_.from, from);
    if (!log.ok()) return log.status();
    progress_.begin("restore: looking for the moment", (*log)->progress().bytes_total);
    while (true) {
      const auto record = (*log)->next();
      if (!record.ok()) return record.status();
      if (*record == nullptr) break;
      pass_snapshots((*record)->header.lsn, search);
      search.pass((*record)->header.lsn, (*record)->header.unix_ms());
      progress_.reach((*log)->progress().bytes_read);
    }
    // After damage the search goes on from the next snapshot, where the log can be read again.
    pass_snapshots(search.last().next(), search);
    if (!(*log)->log().damaged || passed_snapshots_ == snapshots_.size()) return absl::OkStatus();
    const storage::SnapshotInfo& next = snapshots_[passed_snapshots_]->info();
    pass_snapshots(next.position.lsn.next(), search);
    from = {.oldest = false, .behind = next.position, .hlc = next.hlc, .damage_ends = true};
  }
}

void Restore::pass_snapshots(storage::Lsn before, MomentSearch& search) {
  for (; passed_snapshots_ < snapshots_.size(); ++passed_snapshots_) {
    const storage::SnapshotInfo& info = snapshots_[passed_snapshots_]->info();
    if (info.position.lsn >= before) return;
    if (info.position.lsn > search.last()) search.pass(info.position.lsn, info.wall_ms);
  }
}

absl::Status Restore::choose_place(const MomentSearch& search) {
  const auto found = search.only_place(options_.from);
  if (!found.ok()) return found.status();
  const MomentSearch::Place& place = *found;
  after_moment_ = place.next;
  if (place.next == storage::Lsn{0}) return absl::OkStatus();  // everything
  until_ = place.last;
  if (identity_.restored || place.next == place.last.next()) return absl::OkStatus();
  return absl::DataLossError(base::concat(
      options_.from, ": what was written between lsn ", place.last.value(), " and ",
      place.next.value(), " is damaged or missing, and ", options_.until.text(),
      " is there; give --until ", place.last.value(), " or --until ", place.next.value()));
}

// A damaged snapshot is no loss as long as there is one before it and the log since then.
absl::Status Restore::begin_with_snapshot() {
  while (true) {
    const auto behind =
        std::find_if(snapshots_.begin(), snapshots_.end(),
                     [this](const auto& each) { return cut_of(*each).lsn > until_; });
    base_ = behind == snapshots_.begin() ? nullptr : std::prev(behind)->get();
    absl::Status status = load_snapshot();
    if (base_ == nullptr || !absl::IsDataLoss(status)) return status;
    report_.passed_over.emplace_back(base::view(status.message()));
    snapshots_.erase(std::prev(behind));
  }
}

absl::Status Restore::load_snapshot() {
  if (base_ != nullptr) return replay_.begin_with(*base_);
  replay_.begin_empty(identity_.hash_seed);
  if (!identity_.restored) return absl::OkStatus();
  return absl::NotFoundError(
      base::concat(options_.from, ": a backup that was taken after ", options_.until.text()));
}

absl::StatusOr<std::unique_ptr<LogCursor>> Restore::open_log() const {
  LogCursor::From from;
  from.oldest = false;
  if (base_ != nullptr) {
    from.behind = base_->info().position;
    from.hlc = base_->info().hlc;
  }
  from.damage_ends = true;  // damage after the point does no harm
  return LogCursor::open(files_, options_.from, from);
}

absl::Status Restore::find_commit() {
  if (!options_.rejoin) return absl::OkStatus();
  const auto log = open_log();
  if (!log.ok()) return log.status();
  progress_.begin("restore: looking for the commit", (*log)->progress().bytes_total);
  while (true) {
    const auto record = (*log)->next();
    if (!record.ok()) return record.status();
    if (*record == nullptr) break;
    progress_.reach((*log)->progress().bytes_read);
  }
  committed_ = std::max((*log)->log().commit, report_.position.lsn);
  return absl::OkStatus();
}

bool Restore::wanted(const storage::RecordView& record) const {
  return record.header.lsn <= std::min(committed_, until_);
}

absl::Status Restore::apply_log() {
  const auto mark = storage::read_end_mark(files_, options_.from, identity_.instance, {});
  if (!mark.ok()) return mark.status();
  const auto log = open_log();
  if (!log.ok()) return log.status();
  progress_.begin("restore: the log", (*log)->progress().bytes_total);
  while (report_.position.lsn != until_) {  // damage after it does not matter
    const auto record = (*log)->next();
    if (!record.ok()) return record.status();
    report_.commit = std::max(report_.commit, (*log)->commit());
    if (*record == nullptr) {
      const storage::TrustVerdict verdict = storage::judge_directory(
          {options_.from, identity_, (*log)->log(), *mark, base_ != nullptr});
      if (verdict.trust == storage::Trust::kRefused) report_.lost_end = verdict.reason;
      return check_end((*log)->log());
    }
    if (!wanted(**record)) return absl::OkStatus();
    replay_.apply(**record);
    progress_.reach((*log)->progress().bytes_read);
  }
  return absl::OkStatus();
}

// The log has ended before the point.
absl::Status Restore::check_end(const storage::RecoveredLog& log) const {
  if (log.damaged && report_.position.lsn < committed_) {
    if (report_.position.lsn > storage::Lsn{0}) {
      return absl::DataLossError(base::concat(log.damage, "; what is before it can be restored: ",
                                              "--until ", report_.position.lsn.value()));
    }
    return absl::NotFoundError(base::concat(
        log.damage, "; and there is no snapshot of ", options_.until.text(), " or before",
        snapshots_.empty()
            ? std::string()
            : base::concat(", the oldest is of lsn ", cut_of(*snapshots_.front()).lsn.value())));
  }
  if (options_.until.lsn.has_value() && report_.position.lsn < *options_.until.lsn) {
    return absl::OutOfRangeError(base::concat(
        options_.from, options_.rejoin ? ": what is known to be committed" : ": the log",
        " ends with lsn ", report_.position.lsn.value(), ", before ", options_.until.lsn->value()));
  }
  return absl::OkStatus();
}

// In older versions no command changes these options, so a restore takes them from the files.
absl::Status Restore::keep_membership_options() {
  if (identity_.version < storage::kMembershipOptionsVersion) return absl::OkStatus();
  absl::StatusOr<std::string> membership = alone_ ? std::string() : replay_.membership();
  // The input may itself be restored, and have no membership of its own yet.
  if (membership->empty()) membership = storage::load_restored_membership(files_, options_.from);
  if (!membership.ok() || membership->empty()) return membership.status();
  return storage::save_restored_membership(files_, options_.to, *membership);
}

// `birth` is the same on every node of the cluster.
absl::Status Restore::copy_birth() {
  const auto birth =
      storage::read_file_start(files_, storage::join_path(options_.from, kBirthName), kCopyBytes);
  if (!birth.ok()) return birth.status();
  const auto to = storage::create_anew(files_, storage::join_path(options_.to, kBirthName));
  if (!to.ok()) return to.status();
  return storage::write_and_sync(**to, *birth);
}

// Null: the input is no archive.
absl::StatusOr<std::unique_ptr<ArchiveInput>> archive_to_restore(storage::FileSystem& files,
                                                                 const RestoreOptions& options) {
  auto archive = ArchiveInput::open(files, options.from);
  if (!archive.ok()) return archive;
  if (*archive == nullptr && !options.history.empty()) {
    return absl::FailedPreconditionError(
        base::concat(options.from, ": not an archive, so --history does not apply"));
  }
  if (*archive != nullptr && (options.rejoin || !options.snapshots.empty())) {
    return absl::FailedPreconditionError(base::concat(
        (*archive)->store().shown(), ": an archive, so --rejoin and --snapshot do not apply"));
  }
  return archive;
}

}  // namespace

absl::StatusOr<RestoreReport> restore(storage::FileSystem& files, const RestoreOptions& options,
                                      base::Progress& progress) {
  const auto archive = archive_to_restore(files, options);
  if (!archive.ok()) return archive.status();
  if (*archive != nullptr) {
    return storage::restore_archive((*archive)->store(), files,
                                    {options.history, options.until, options.now_ms}, options.to,
                                    options.incarnation, progress);
  }
  // Refuse a wrong input before `to` is made.
  absl::Status status = Restore(files, options, progress).identify();
  if (status.ok()) status = storage::begin_restored_directory(files, options.to);
  if (!status.ok()) return status;
  const auto loaded = Restore::read(files, options, progress);
  auto report = loaded.ok() ? (*loaded)->write_directory() : loaded.status();
  progress.clear();
  if (!report.ok()) storage::remove_restored_directory(files, options.to).IgnoreError();
  return report;
}

absl::StatusOr<RestoredData> restore_data(storage::FileSystem& files, const RestoreOptions& options,
                                          base::Progress& progress) {
  const auto archive = archive_to_restore(files, options);
  if (!archive.ok()) return archive.status();
  if (*archive != nullptr) {
    const auto access = (*archive)->access();
    if (!access.ok()) return access.status();
    return storage::restore_archive_data(*access, {options.history, options.until}, progress);
  }
  const auto loaded = Restore::read(files, options, progress);
  return loaded.ok() ? (*loaded)->take_data() : loaded.status();
}

}  // namespace kvorum::tools
