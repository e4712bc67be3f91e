#include "tools/restore.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/text.h"
#include "storage/disk/whole_file.h"
#include "storage/keyspace/inverse.h"
#include "storage/keyspace/keyspace.h"
#include "storage/keyspace/users_key.h"
#include "storage/log/identity.h"
#include "storage/log/restored_membership.h"
#include "storage/log/segment.h"
#include "storage/log/trust.h"
#include "storage/log/users_mark.h"
#include "storage/snapshot/snapshot_file.h"
#include "storage/snapshot/snapshot_loader.h"
#include "storage/snapshot/snapshot_output.h"
#include "storage/snapshot/snapshot_reader.h"
#include "tools/live_directory.h"
#include "tools/log_cursor.h"
#include "tools/moment_search.h"

namespace kvorum::tools {
namespace {

constexpr std::string_view kBirthName = "birth";
constexpr size_t kCopyBytes = size_t{1} << 20;
constexpr size_t kReclaimEntries = 4096;

const storage::Position& cut_of(const storage::SnapshotReader& snapshot) {
  return snapshot.info().position;
}

// A line of the error that lists the places to choose from.
std::string choice(const MomentSearch::Place& place) {
  std::string text = "\n  before all that is there";
  if (place.last_ms > 0) {
    text = base::concat("\n  --until ", place.last.value(), ": of ", time_text(place.last_ms));
  }
  if (place.next > storage::Lsn{0}) {
    text += base::concat(", the next record is of ", time_text(place.next_ms));
  }
  return text;
}

class Restore {
 public:
  Restore(storage::FileSystem& files, const RestoreOptions& options, base::Progress& progress)
      : files_(files), options_(options), progress_(progress) {}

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
  absl::Status choose_place(const std::vector<MomentSearch::Place>& places);
  // Loads the newest sound snapshot at or before the point.
  absl::Status begin_with_snapshot();
  absl::Status load_snapshot();
  // For --rejoin: the commit that the whole log knows of.
  absl::Status find_commit();
  absl::StatusOr<std::unique_ptr<LogCursor>> open_log() const;
  absl::Status apply_log();
  bool wanted(const storage::RecordView& record) const;
  void apply(const storage::RecordView& record);
  absl::Status check_end(const storage::RecoveredLog& log) const;
  absl::Status write_snapshot();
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
  std::unique_ptr<storage::Keyspace> keyspace_;
  storage::Lsn committed_ = storage::Lsn::max();
  storage::Lsn until_ = storage::Lsn::max();  // the newest record that is wanted
  storage::Lsn after_moment_{0};              // the first record after the time wanted; 0: none
  storage::Hlc hlc_{0};
  std::string membership_;  // in force at the point
  RestoreReport report_;
};

absl::Status Restore::identify() {
  const auto identity = identity_of(files_, options_.from);
  if (!identity.ok()) return identity.status();
  identity_ = *identity;
  if (!is_member(identity_)) {
    return absl::FailedPreconditionError(
        base::concat(options_.from, ": never a member of a cluster; there is nothing in it"));
  }
  const std::string birth = storage::join_path(options_.from, kBirthName);
  alone_ = absl::IsNotFound(files_.open(birth, storage::OpenMode::kRead).status());
  if (alone_ && options_.rejoin) {
    return absl::FailedPreconditionError(base::concat(
        options_.from, ": of a node alone; there is no cluster that it could come back to"));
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
  return RestoredData{std::move(keyspace_), report_};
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
        base::concat(options_.from, ": nothing happened until ", options_.until.text()));
  }
  return absl::OkStatus();
}

absl::StatusOr<RestoreReport> Restore::write_directory() {
  if (absl::Status status = write_snapshot(); !status.ok()) return status;
  if (storage::find_users(*keyspace_) != nullptr) {
    if (absl::Status status = storage::put_users_mark(files_, options_.to); !status.ok())
      return status;
  }
  if (options_.rejoin) {
    if (absl::Status status = copy_birth(); !status.ok()) return status;
  } else {
    if (absl::Status status = keep_membership_options(); !status.ok()) return status;
    identity_.incarnation = options_.incarnation;
  }
  const absl::Status status = finish_restored_directory(files_, options_.to, identity_);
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
  return choose_place(search.places());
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

absl::Status Restore::choose_place(const std::vector<MomentSearch::Place>& places) {
  const std::string moment = options_.until.text();
  if (places.size() > 1) {
    std::string text =
        base::concat(options_.from, ": a clock was wrong, and the log comes to ", moment,
                     " more than once. Choose (kvorum-wal dump shows what was written):");
    for (const MomentSearch::Place& place : places) text += choice(place);
    if (places.size() == MomentSearch::kMostPlaces) text += "\n  and perhaps others";
    return absl::OutOfRangeError(text);
  }
  const MomentSearch::Place& place = places.front();
  after_moment_ = place.next;
  if (place.next == storage::Lsn{0}) return absl::OkStatus();  // everything
  until_ = place.last;
  if (place.last_ms == 0) {  // nothing, or the first record of a cluster, which says no time
    return absl::NotFoundError(base::concat(options_.from, ": goes back to lsn ",
                                            place.next.value(), ", of ", time_text(place.next_ms),
                                            ", and not to ", moment));
  }
  if (identity_.restored || place.next == place.last.next()) return absl::OkStatus();
  return absl::DataLossError(base::concat(
      options_.from, ": what was written between lsn ", place.last.value(), " and ",
      place.next.value(), " is damaged or missing, and ", moment, " is there; give --until ",
      place.last.value(), " or --until ", place.next.value()));
}

// A damaged snapshot is no loss as long as there is one before it and the log since then.
absl::Status Restore::begin_with_snapshot() {
  while (true) {
    const auto behind =
        std::find_if(snapshots_.begin(), snapshots_.end(),
                     [this](const auto& each) { return cut_of(*each).lsn > until_; });
    base_ = behind == snapshots_.begin() ? nullptr : std::prev(behind)->get();
    const absl::Status status = load_snapshot();
    if (base_ == nullptr || !absl::IsDataLoss(status)) return status;
    report_.passed_over.emplace_back(base::view(status.message()));
    snapshots_.erase(std::prev(behind));
  }
}

absl::Status Restore::load_snapshot() {
  keyspace_ = std::make_unique<storage::Keyspace>(identity_.hash_seed);
  if (base_ == nullptr) {
    if (!identity_.restored) return absl::OkStatus();
    return absl::NotFoundError(
        base::concat(options_.from, ": a backup that was taken after ", options_.until.text()));
  }
  const storage::SnapshotInfo& info = base_->info();
  storage::SnapshotLoader loader(*keyspace_, *base_);
  progress_.begin("restore: the snapshot", base_->file_bytes());
  storage::SnapshotBlock block;
  while (true) {
    const auto more = base_->read_block(block);
    if (!more.ok()) return more.status();
    if (!*more) break;
    if (absl::Status status = loader.add(block); !status.ok()) return status;
    progress_.reach(block.end_offset);
  }
  if (absl::Status status = loader.finish(); !status.ok()) return status;
  report_.position = info.position;
  report_.unix_ms = info.wall_ms;
  report_.base = info.position.lsn;
  report_.commit = info.position.lsn;
  hlc_ = info.hlc;
  membership_ = info.membership;
  return absl::OkStatus();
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
    apply(**record);
    progress_.reach((*log)->progress().bytes_read);
  }
  return absl::OkStatus();
}

void Restore::apply(const storage::RecordView& record) {
  const storage::RecordHeader& header = record.header;
  if (header.kind == storage::RecordKind::kEffects) {
    storage::Inverse inverse;
    keyspace_->apply_record(record.payload, header.stamp, inverse);
  } else if (header.kind == storage::RecordKind::kMembership) {
    membership_ = record.payload;
  }
  keyspace_->reclaim(kReclaimEntries);
  report_.position = {header.term, header.lsn};
  report_.unix_ms = header.unix_ms();
  ++report_.records;
  hlc_ = header.stamp.hlc;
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

absl::Status Restore::write_snapshot() {
  storage::SnapshotInfo info;
  info.incarnation = options_.rejoin ? identity_.incarnation : options_.incarnation;
  info.node = identity_.node;
  info.position = report_.position;
  info.hlc = hlc_;
  info.wall_ms = report_.unix_ms;
  // A new cluster gets its members when it is founded.
  if (options_.rejoin) info.membership = membership_;
  const auto output = storage::write_whole_snapshot(files_, options_.to, *keyspace_,
                                                    std::move(info), "restore: writing", progress_);
  if (!output.ok()) return output.status();
  report_.keys = output->keys;
  report_.bytes = output->bytes;
  return absl::OkStatus();
}

// In older versions no command changes these options, so a restore takes them from the files.
absl::Status Restore::keep_membership_options() {
  if (identity_.version < storage::kMembershipOptionsVersion) return absl::OkStatus();
  absl::StatusOr<std::string> membership = alone_ ? std::string() : membership_;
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

}  // namespace

absl::StatusOr<RestoreReport> restore(storage::FileSystem& files, const RestoreOptions& options,
                                      base::Progress& progress) {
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
  const auto loaded = Restore::read(files, options, progress);
  return loaded.ok() ? (*loaded)->take_data() : loaded.status();
}

}  // namespace kvorum::tools
