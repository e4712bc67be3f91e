#include "server/engine/persistence/loader.h"

#include <algorithm>
#include <utility>

#include "base/buffers.h"
#include "base/erasing_copy.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/persistence/earlier_terms.h"
#include "server/engine/persistence/region_fsync.h"
#include "storage/keyspace/inverse.h"
#include "storage/keyspace/witness_keys.h"
#include "storage/snapshot/snapshot_file.h"
#include "storage/snapshot/snapshot_format.h"
#include "storage/snapshot/snapshot_loader.h"
#include "storage/snapshot/snapshot_reader.h"

namespace kvorum::server {

namespace {

constexpr size_t kSliceBytes = 512 * 1024;
constexpr int64_t kShowIntervalUs = 500'000;

}  // namespace

struct Loader::Slot {
  void note_read(const absl::StatusOr<bool>& has_more) {
    status = has_more.status();
    more = has_more.value_or(false);
  }

  storage::SnapshotBlock block;
  storage::RecoverySlice slice;
  bool more = false;
  absl::Status status;
};

Loader::~Loader() = default;

Loader::Loader(Host& host, storage::Keyspace& keyspace, Settings settings, Done done)
    : host_(host),
      keyspace_(&keyspace),
      settings_(std::move(settings)),
      done_(std::move(done)),
      slots_(2) {}

void Loader::start() {
  started_us_ = shown_us_ = host_.monotonic_us();
  progress_.loading = true;
  progress_.started_ms = host_.wall_us() / 1000;
  load_snapshot();
}

void Loader::load_snapshot() {
  run_blocking([this](Slot& slot) { slot.status = open_snapshot(); },
               [this](Slot&) {
                 if (absl::Status status = check_restored(); !status.ok()) return finish(status);
                 if (snapshot_ == nullptr) return begin_log();
                 if (absl::Status status = check_snapshot(); !status.ok()) return finish(status);
                 snapshot_loader_ = std::make_unique<storage::SnapshotLoader>(
                     *keyspace_, *snapshot_, settings_.witness);
                 read_block();
               });
}

bool Loader::put_snapshot_aside(const absl::Status& status) {
  const bool loading_snapshot = log_ == nullptr && !result_.snapshots.empty();
  // A restored directory has nothing else to begin with.
  const bool may = settings_.member && !settings_.identity.restored;
  if (!may || !loading_snapshot || !absl::IsDataLoss(status)) return false;
  const std::string path = result_.snapshots.back().path;
  host_.log(LogLevel::kError,
            base::concat("ALARM: ", status.message(), "; the snapshot is put aside as ", path,
                         ".damaged, what it held comes from the other nodes"));
  result_.snapshots.clear();
  ++attempt_;  // ignore a block that is being read
  run_blocking(
      [this, path](Slot& slot) {
        storage::FileSystem& files = host_.file_system();
        slot.status = files.rename(path, path + ".damaged");
        if (slot.status.ok()) slot.status = files.sync_directory(settings_.directory);
      },
      [this](Slot&) {
        snapshot_loader_ = nullptr;
        snapshot_ = nullptr;
        keyspace_ = &settings_.reset();
        load_snapshot();
      });
  return true;
}

void Loader::run_blocking(std::function<void(Slot&)> work, std::function<void(Slot&)> next) {
  Slot& slot = slots_[turn_++ % slots_.size()];
  slot.status = absl::OkStatus();
  host_.run(
      Lane::kBackground, [work = std::move(work), &slot] { work(slot); },
      [this, next = std::move(next), &slot, attempt = attempt_] {
        if (attempt != attempt_) return;
        if (!slot.status.ok()) return finish(slot.status);
        next(slot);
      });
}

absl::Status Loader::open_snapshot() {
  storage::FileSystem& files = host_.file_system();
  auto spare = storage::find_spare_snapshot(files, settings_.directory);
  if (!spare.ok()) return spare.status();
  result_.spare = *std::move(spare);
  const auto moments = read_kept_moments(files, settings_.directory);
  if (!moments.ok()) return moments.status();
  result_.kept_moments = *moments;
  const auto names = storage::list_snapshots(files, settings_.directory);
  if (!names.ok()) return names.status();
  for (const storage::SnapshotName& name : *names) {
    PublishedSnapshot& snapshot =
        result_.snapshots.emplace_back(PublishedSnapshot{.path = name.path, .lsn = name.lsn});
    auto reader = storage::SnapshotReader::open(files, name.path);
    if (!reader.ok()) return reader.status();
    snapshot.wall_ms = (*reader)->info().wall_ms;
    snapshot.bytes = (*reader)->file_bytes();
    snapshot.names_members = !(*reader)->info().membership.empty();
    snapshot_ = *std::move(reader);
  }
  return absl::OkStatus();
}

absl::Status Loader::check_restored() const {
  if (!settings_.identity.restored) return absl::OkStatus();
  if (snapshot_ == nullptr) {
    return absl::DataLossError(
        base::concat(settings_.directory, ": a restored directory, and its snapshot is missing"));
  }
  // The newest snapshot is loaded. That of a standalone node's backup, or of a restore, names no
  // members. A later one was here before it: with that, this node would not be a member.
  const auto own = std::ranges::find(result_.snapshots, false, &PublishedSnapshot::names_members);
  if (own == result_.snapshots.end() || own->lsn == result_.snapshots.back().lsn) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(base::concat(
      "a backup was copied over other data: it is not clear whether ", own->path, " or ",
      snapshot_->path(), " is meant. Move all files away, and copy the backup again"));
}

absl::Status Loader::check_snapshot() const {
  const storage::SnapshotInfo& info = snapshot_->info();
  if (info.incarnation == settings_.identity.incarnation &&
      info.hash_seed == settings_.identity.hash_seed) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      base::concat(snapshot_->path(), " belongs to another data directory"));
}

void Loader::read_block() {
  run_blocking([this](Slot& slot) { slot.note_read(snapshot_->read_block(slot.block)); },
               [this](Slot& slot) { block_read(slot); });
}

void Loader::block_read(Slot& slot) {
  if (!slot.more) {
    if (absl::Status status = snapshot_loader_->finish(); !status.ok()) return finish(status);
    snapshot_bytes_ = snapshot_->file_bytes();
    return begin_log();
  }
  read_block();  // into the other slot, while this one is added
  if (absl::Status status = snapshot_loader_->add(slot.block); !status.ok()) return finish(status);
  const storage::SnapshotLoader::Progress loaded = snapshot_loader_->progress();
  progress_.loaded_bytes = loaded.bytes;
  progress_.total_bytes = loaded.total_bytes;
  update_progress();
}

void Loader::begin_log() {
  std::vector<storage::Position> term_ends;
  if (snapshot_ != nullptr) {
    const storage::SnapshotInfo& info = snapshot_->info();
    result_.applied = info.position;
    result_.applied_hlc = info.hlc;
    result_.time_ms = info.wall_ms;
    take_membership(info.position.lsn, info.membership);
    term_ends = info.term_ends;
  }
  result_.terms = replication::TermIndex(result_.applied);
  result_.terms.remember(term_ends);
  result_.recent.reset(result_.applied);
  if (settings_.identity.restored) return begin_restored_log();
  run_blocking([this](Slot& slot) { slot.status = open_log(); }, [this](Slot&) { read_slice(); });
}

void Loader::begin_restored_log() {
  run_blocking(
      [this](Slot& slot) {
        auto log = storage::restored_log(host_.file_system(), settings_.directory, result_.applied,
                                         result_.applied_hlc);
        slot.status = log.status();
        if (log.ok()) result_.log = *std::move(log);
      },
      [this](Slot&) { finish(absl::OkStatus()); });
}

absl::Status Loader::open_log() {
  const auto mark = storage::read_end_mark(host_.file_system(), settings_.directory,
                                           settings_.identity.instance, settings_.kernel_boot);
  if (!mark.ok()) return mark.status();
  storage::RecoveryOptions options;
  options.mark = result_.mark = *mark;
  options.directory = settings_.directory;
  options.identity = settings_.identity;
  options.member = settings_.member;
  options.sector_bytes = settings_.sector_bytes;
  if (snapshot_ != nullptr) {
    options.cut = snapshot_->info().position;
    options.cut_hlc = snapshot_->info().hlc;
  }
  // Host::log may be called on the background thread.
  options.log = [this](std::string_view message) { host_.log(LogLevel::kWarning, message); };
  auto reader = storage::RecoveryReader::open(host_.file_system(), std::move(options));
  if (!reader.ok()) return reader.status();
  log_ = *std::move(reader);
  return absl::OkStatus();
}

void Loader::read_slice() {
  run_blocking([this](Slot& slot) { slot.note_read(log_->read_some(kSliceBytes, slot.slice)); },
               [this](Slot& slot) { slice_read(slot); });
}

void Loader::slice_read(Slot& slot) {
  const storage::RecoveryProgress read = log_->progress();
  progress_.loaded_bytes = snapshot_bytes_ + read.bytes_read;
  progress_.total_bytes = snapshot_bytes_ + read.bytes_total;
  if (!slot.more) {
    result_.log = log_->result();
    apply_committed(result_.log.commit);
    if (holds_region(*keyspace_)) return read_earlier_terms();
    return finish(absl::OkStatus());
  }
  // Reads into the other slot while this one is applied. A witness has room for only one long
  // record, so it reads on afterwards.
  if (!settings_.witness) read_slice();
  // Applying the earlier records first frees them before this slice is copied.
  apply_committed(slot.slice.commit());
  for (const storage::RecordView& record : slot.slice.records()) take_record(record);
  apply_committed(slot.slice.commit());
  if (settings_.witness) read_slice();
  update_progress();
}

void Loader::read_earlier_terms() {
  storage::LogPlan plan{settings_.directory,
                        settings_.identity.incarnation,
                        settings_.identity.instance,
                        result_.log.last,
                        {}};
  for (const storage::RecoveredLog::Segment& segment : result_.log.segments) {
    plan.segments.push_back({segment.number, segment.first_lsn, segment.end});
  }
  run_blocking(
      [this, plan = std::move(plan)](Slot&) {
        const absl::Status status = add_earlier_terms(host_.file_system(), plan, result_.terms);
        if (status.ok()) return;
        host_.log(LogLevel::kError,
                  base::concat("ALARM: the log before the snapshot cannot be read, and other "
                               "regions may need it: ",
                               status.message()));
      },
      [this](Slot&) { finish(absl::OkStatus()); });
}

void Loader::take_membership(storage::Lsn lsn, std::string_view encoded) {
  replication::Membership membership;
  if (!replication::decode_membership(encoded, membership)) return;
  keyspace_->keep_tombstones(membership.merges(), result_.applied_hlc);
  result_.memberships.emplace_back(lsn, std::move(membership));
}

void Loader::take_record(const storage::RecordView& record) {
  const storage::Position position{record.header.term, record.header.lsn};
  if (record.header.kind == storage::RecordKind::kMembership) {
    take_membership(position.lsn, record.payload);
  }
  result_.terms.append(position);
  if (record.bytes.size() < base::kLeastErasedBytes) {
    result_.recent.append(record.header, record.bytes);
  } else {
    result_.recent.append(record.header,
                          std::make_shared<std::string>(base::copy_and_erase(record.bytes)));
  }
  result_.time_ms = record.header.unix_ms();
}

void Loader::apply_committed(storage::Lsn commit) {
  const storage::Lsn end = std::min(commit, result_.recent.last().lsn);
  if (end <= result_.applied.lsn) return;
  result_.recent.for_each_group(result_.applied.lsn, end,
                                [this](std::span<const storage::RecordView> records) {
                                  keyspace_->prefetch(records);
                                  for (const storage::RecordView& record : records) apply(record);
                                  return true;
                                });
  result_.recent.trim(0, result_.applied.lsn);
  if (settings_.witness) result_.recent.trim_long(0, result_.applied.lsn);
  // No client is served yet, and the log refills a flushed database faster than spare time frees
  // it.
  while (keyspace_->reclaim(1000)) base::keep_alive();
}

void Loader::apply(const storage::RecordView& record) {
  if (record.header.kind == storage::RecordKind::kEffects) {
    if (settings_.witness) {
      storage::apply_at_witness(*keyspace_, record.payload, record.header.stamp);
    } else {
      keyspace_->apply_committed(record.payload, record.header.stamp);
    }
  }
  result_.applied = storage::Position{record.header.term, record.header.lsn};
  result_.applied_hlc = record.header.stamp.hlc;
}

void Loader::update_progress() {
  const int64_t now_us = host_.monotonic_us();
  const double elapsed_s = static_cast<double>(std::max<int64_t>(now_us - started_us_, 1)) / 1e6;
  progress_.bytes_per_second = static_cast<double>(progress_.loaded_bytes) / elapsed_s;
  progress_.seconds_left =
      progress_.bytes_per_second > 0
          ? static_cast<double>(progress_.total_bytes - progress_.loaded_bytes) /
                progress_.bytes_per_second
          : 0;
  progress_.loaded_keys = keyspace_->keys_of_clients();
  if (now_us - shown_us_ < kShowIntervalUs) return;
  shown_us_ = now_us;
  host_.show_loading(progress_);
}

void Loader::finish(const absl::Status& status) {
  if (!progress_.loading) return;  // an earlier slice has failed already
  if (!status.ok() && put_snapshot_aside(status)) return;
  update_progress();
  progress_.loading = false;
  if (status.ok()) {
    progress_.loaded_bytes = progress_.total_bytes;
    host_.show_loading(progress_);
    // The background thread has no more work for this: free files and buffers.
    snapshot_loader_ = nullptr;
    snapshot_ = nullptr;
    log_ = nullptr;
    for (Slot& slot : slots_) base::clear_and_free(slot);
  }
  done_(status, std::move(result_));
}

}  // namespace kvorum::server
