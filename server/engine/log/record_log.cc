#include "server/engine/log/record_log.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "storage/keyspace/users_key.h"
#include "storage/log/orphan_file.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;
using storage::Hlc;
using storage::Lsn;
using storage::Position;
using storage::RecordKind;
using storage::RecordView;

namespace {

// A scratch buffer that grew beyond this is given back after the record.
constexpr size_t kKeptScratchBytes = 1 << 20;
// What a record costs in memory until it is committed, besides its bytes and its inverse.
constexpr size_t kRecordOverheadBytes = 128;
// Room for more uncommitted records than this is given back when all are committed.
constexpr size_t kKeptUncommitted = 1 << 14;

bool removes(EffectKind kind) {
  switch (kind) {
    case EffectKind::kSet:
    case EffectKind::kSplice:
    case EffectKind::kChange:  // unless it takes the last element: change() sees that
    case EffectKind::kSetExpiry:
    case EffectKind::kCopy:
    case EffectKind::kMerge:
    case EffectKind::kRegionNote:
    case EffectKind::kForgetTombstones:
      return false;
    case EffectKind::kDelete:
    case EffectKind::kRename:
    case EffectKind::kMove:
    case EffectKind::kSwapDatabases:
    case EffectKind::kFlush:
      return true;
  }
  return true;
}

void clear_scratch(std::string& scratch) {
  scratch.clear();
  if (scratch.capacity() > kKeptScratchBytes) scratch.shrink_to_fit();
}

}  // namespace

RecordLog::RecordLog(Host& host, Events events) : host_(host), events_(std::move(events)) {}

void RecordLog::start(storage::Keyspace& keyspace, std::unique_ptr<storage::Wal> wal,
                      LogStart start) {
  CHECK(wal_ == nullptr);
  keyspace_ = &keyspace;
  wal_ = std::move(wal);
  disk_full_ = !wal_->begun();
  directory_ = std::move(start.directory);
  identity_ = start.identity;
  hard_state_ = saved_hard_state_ = job_hard_state_ = start.hard_state;
  last_ = start.last;
  last_hlc_ = start.last_hlc;
  applied_ = commit_ = start.applied;
  applied_hlc_ = commit_hlc_ = start.applied_hlc;
  time_ms_ = start.time_ms;
  recent_ = std::move(start.recent);
  clock_.observe(start.last_hlc);
  events_.keyspace_changed();
}

void RecordLog::save_hard_state(const storage::HardState& state) {
  hard_state_ = state;
  wal_->save_hard_state(state);
}

// --- Leading.

void RecordLog::lead(storage::Term term, uint64_t now_ms) {
  CHECK(!leading_);
  while (apply_some(SIZE_MAX)) {
  }
  term_ = term;
  uncommitted_bytes_ = uncommitted_record_bytes_ = 0;
  if (recent_.last().lsn > applied_.lsn) {
    base::LongLoop loop;
    recent_.for_each(applied_.lsn, recent_.last().lsn, [this, &loop](const RecordView& record) {
      loop.step();
      Uncommitted& each = uncommitted_.emplace_back();
      each.lsn = record.header.lsn;
      each.hlc = record.header.stamp.hlc;
      if (record.header.kind == RecordKind::kEffects) apply_effects(record, each.inverse);
      count(each, record.bytes.size());
      return true;
    });
  }
  if (!keep_recent_) recent_.reset(last_);
  newest_removal_ = newest_swap_ = last_.lsn;
  leading_ = true;
  ++epoch_;
  add(RecordKind::kNoop, {}, now_ms);
  events_.keyspace_changed();
}

bool RecordLog::change(const Effect& effect, uint64_t now_ms) {
  CHECK(leading_);
  if (!open_) open_record(now_ms);
  open_removes_ |= removes(effect.kind);
  open_swaps_ |= effect.kind == EffectKind::kSwapDatabases;
  storage::encode_effect(effect, record_);
  // Fill the inverse in its place in the queue: to move it there costs more than to fill it.
  const bool emptied = keyspace_->apply(effect, open_stamp_, uncommitted_.back().inverse);
  open_removes_ |= emptied;
  changes_.step();
  return emptied;
}

Position RecordLog::seal(storage::RecordSource source, const storage::RecordOutput* output) {
  CHECK(open_);
  if (tell_record_ends_) [[unlikely]]
    events_.record_ends(true);
  close_record(RecordKind::kEffects, source, output);
  if (std::exchange(open_removes_, false)) newest_removal_ = last_.lsn;
  if (std::exchange(open_swaps_, false)) newest_swap_ = last_.lsn;
  return last_;
}

void RecordLog::abandon() {
  CHECK(open_);
  keyspace_->take_back(std::move(uncommitted_.back().inverse));
  uncommitted_.pop_back();
  open_ = open_removes_ = open_swaps_ = false;
  clear_scratch(record_);
  if (tell_record_ends_) events_.record_ends(false);
  events_.keyspace_changed();
}

Position RecordLog::add(RecordKind kind, std::string_view payload, uint64_t now_ms) {
  CHECK(leading_ && !open_);
  open_record(now_ms);
  record_ += payload;
  close_record(kind, {}, nullptr);
  return last_;
}

void RecordLog::open_record(uint64_t now_ms) {
  open_ = true;
  const auto shifted = [now_ms](int64_t offset_ms) {
    return static_cast<uint64_t>(std::max<int64_t>(static_cast<int64_t>(now_ms) + offset_ms, 0));
  };
  open_stamp_ = {clock_.next(shifted(offsets_.stamp_ms)), identity_.node};
  time_ms_ = shifted(offsets_.time_ms);
  storage::begin_record(record_);
  Uncommitted& record = uncommitted_.emplace_back();
  record.lsn = next().lsn;
  record.hlc = open_stamp_.hlc;
}

void RecordLog::close_record(RecordKind kind, storage::RecordSource source,
                             const storage::RecordOutput* output) {
  open_ = false;
  last_ = next();
  storage::RecordHeader header{last_.lsn, last_.term, open_stamp_, kind, 0, source};
  if (tells_time_ && header.unix_ms() != time_ms_) header.time_ms = time_ms_;
  storage::seal_record(identity_.incarnation, header, record_, output);
  count(uncommitted_.back(), record_.size());
  last_hlc_ = open_stamp_.hlc;
  if (record_.size() > base::kStretchBytes) {
    queue_long(header, std::exchange(record_, {}));
  } else {
    wal_->append(header, record_);
    if (keep_recent_) recent_.append(header, record_);
  }
  clear_scratch(record_);
}

// Without copying: the log and the links to the followers share the bytes.
void RecordLog::queue_long(const storage::RecordHeader& header, std::string record) {
  const auto shared = std::make_shared<std::string>(std::move(record));
  wal_->append(header, shared);
  if (keep_recent_ || !leading_) recent_.append(header, shared);
}

void RecordLog::release_idle_buffers() {
  if (!started()) return;
  // Its blocks keep the allocator from giving back the pages that they lie in.
  keyspace_->release_pool();
  if (open_ || std::exchange(idle_at_, last_.lsn) != last_.lsn) return;
  record_.shrink_to_fit();
  wal_->release_buffers();
  uncommitted_.release_above(0);
}

Lsn RecordLog::lsn_of(Hlc hlc) const {
  // A busy key, such as a queue, was mostly changed by the newest record.
  if (!uncommitted_.empty() && uncommitted_.back().hlc == hlc) return uncommitted_.back().lsn;
  const size_t index =
      uncommitted_.partition_point([hlc](const Uncommitted& each) { return each.hlc < hlc; });
  CHECK(index < uncommitted_.size() && uncommitted_[index].hlc == hlc);
  return uncommitted_[index].lsn;
}

void RecordLog::stop_leading() {
  CHECK(leading_ && !open_);
  undo_above(commit_.lsn);
  leading_ = false;
  told_effects_ = last_.lsn;
  applied_ = commit_;
  applied_hlc_ = commit_hlc_;
  ++epoch_;
}

void RecordLog::undo_above(Lsn kept) {
  while (!uncommitted_.empty() && uncommitted_.back().lsn > kept) {
    discount(uncommitted_.back());
    keyspace_->undo(std::move(uncommitted_.back().inverse));
    uncommitted_.pop_back();
    ++undone_records_;
    epoch_of_last_undo_ = ++epoch_;
  }
  newest_removal_ = std::min(newest_removal_, kept);
  newest_swap_ = std::min(newest_swap_, kept);
  events_.keyspace_changed();
}

// --- Without a log.

void RecordLog::lead_unlogged(storage::Keyspace& keyspace, storage::NodeId node, Hlc hlc) {
  CHECK(!started() && !leading_);
  keyspace_ = &keyspace;
  identity_.node = node;
  last_hlc_ = commit_hlc_ = hlc;
  clock_.observe(hlc);
  leading_ = true;
}

void RecordLog::keep_unlogged() {
  CHECK(!started() && open_);
  uncommitted_.pop_back();
  last_hlc_ = commit_hlc_ = open_stamp_.hlc;
  open_ = open_removes_ = open_swaps_ = false;
  clear_scratch(record_);
}

// --- Following.

void RecordLog::accept(std::span<const RecordView> records) {
  if (records.empty()) return;
  CHECK(!leading_);
  for (const RecordView& record : records) {
    if (record.bytes.size() > base::kStretchBytes) {
      queue_long(record.header, base::copy_of_long(record.bytes));
    } else {
      wal_->append(record.header, record.bytes);
      recent_.append(record.header, record.bytes);
    }
  }
  const storage::RecordHeader& newest = records.back().header;
  last_ = Position{newest.term, newest.lsn};
  last_hlc_ = newest.stamp.hlc;
  clock_.observe(last_hlc_);
}

Hlc RecordLog::hlc_at(Position position) const {
  if (position.lsn == applied_.lsn) return applied_hlc_;
  return recent_.header_of(position.lsn).stamp.hlc;
}

std::optional<Hlc> RecordLog::hlc_of(Lsn lsn) const {
  if (lsn <= recent_.base().lsn || lsn > recent_.last().lsn) return std::nullopt;
  return recent_.header_of(lsn).stamp.hlc;
}

void RecordLog::truncate(Position kept) {
  CHECK(!leading_ && kept.lsn >= commit_.lsn && kept.lsn <= last_.lsn);
  if (kept.lsn == last_.lsn) return;
  const Lsn first = kept.lsn.next();
  const Position first_dropped{recent_.header_of(first).term, first};
  last_hlc_ = hlc_at(kept);
  orphaned_records_ += last_.lsn.value() - kept.lsn.value();
  last_ = kept;
  told_effects_ = std::min(told_effects_, kept.lsn);
  ++saving_;
  save_orphans(
      {first_dropped, std::make_shared<std::string>(recent_.truncate(kept.lsn)), tail_mergeable_});
  wal_->truncate(kept, last_hlc_);
}

// Meanwhile the log writes nothing: the records are safe in their file before the log drops them.
void RecordLog::save_orphans(Orphans orphans) {
  cut_mergeable_ = orphans.mergeable;
  auto path = std::make_shared<absl::StatusOr<std::string>>();
  host_.run(
      Lane::kBackground,
      [this, orphans, path] {
        *path = storage::write_orphan_file(host_.file_system(), directory_, identity_,
                                           orphans.first, *orphans.bytes, orphans.mergeable);
      },
      [this, orphans, path] { orphans_written(orphans, *path); });
}

void RecordLog::orphans_written(const Orphans& orphans, const absl::StatusOr<std::string>& path) {
  const std::string which = base::concat(
      "records from lsn ", orphans.first.lsn.value(), " of term ", orphans.first.term.value(),
      " on are not known to be committed, the leader has others in "
      "their place: ");
  if (absl::IsResourceExhausted(path.status())) {
    if (unsaved_.empty()) {
      host_.log(LogLevel::kError,
                base::concat(which, "this node waits for room to keep them in a file: ",
                             path.status().message()));
    }
    unsaved_.push_back(orphans);
    return;
  }
  if (!path.ok()) {
    // End the process, as after a failed write. The log on disk still has the records, so the next
    // start tries again.
    host_.log(LogLevel::kError, base::concat(which, "they cannot be kept in a file"));
    failed_ = true;
    return events_.fatal(path.status());
  }
  --saving_;
  host_.log(LogLevel::kWarning, base::concat(which, "they are kept in ", *path));
  events_.orphans_saved(*path);
  start_write();
}

void RecordLog::install(storage::Keyspace& keyspace, Position cut, Hlc hlc, bool keep_log) {
  CHECK(!leading_);
  if (!keep_log && last_.lsn > commit_.lsn && commit_.lsn >= recent_.base().lsn) {
    const Lsn first = commit_.lsn.next();
    const Position first_dropped{recent_.header_of(first).term, first};
    orphaned_records_ += last_.lsn.value() - commit_.lsn.value();
    ++saving_;
    save_orphans({first_dropped, std::make_shared<std::string>(recent_.truncate(commit_.lsn)),
                  tail_mergeable_});
  }
  keyspace_ = &keyspace;
  if (cut.lsn > applied_.lsn) {
    applied_ = cut;
    applied_hlc_ = hlc;
  }
  if (!keep_log) {
    wal_->restart_at(cut, hlc);
    recent_.reset(cut);
    last_ = cut;
    last_hlc_ = hlc;
    clock_.observe(hlc);
  }
  if (cut.lsn > commit_.lsn) {
    commit_ = cut;
    commit_hlc_ = hlc;
    wal_->set_commit(told_commit_ = cut.lsn);
  }
  events_.keyspace_changed();
}

void RecordLog::replace_keyspace(storage::Keyspace& keyspace, Position cut, Hlc hlc) {
  CHECK(!leading_ && cut.lsn >= recent_.base().lsn && cut.lsn <= commit_.lsn);
  keyspace_ = &keyspace;
  applied_ = cut;
  applied_hlc_ = hlc;
  events_.keyspace_changed();
}

void RecordLog::commit_to(Position commit) {
  if (commit.lsn <= commit_.lsn) return;
  commit_ = commit;
  // On a full disk this log may have lost records that are committed.
  const Lsn held = std::min(commit.lsn, last_.lsn);
  if (held > told_commit_) wal_->set_commit(told_commit_ = held);
  if (leading_) forget_committed();
}

void RecordLog::count(Uncommitted& record, size_t record_bytes) {
  record.record_bytes = record_bytes;
  record.bytes = record_bytes + record.inverse.memory_bytes() + kRecordOverheadBytes;
  uncommitted_record_bytes_ += record_bytes;
  uncommitted_bytes_ += record.bytes;
}

void RecordLog::discount(const Uncommitted& record) {
  uncommitted_record_bytes_ -= record.record_bytes;
  uncommitted_bytes_ -= record.bytes;
}

void RecordLog::forget_committed() {
  while (!uncommitted_.empty() && uncommitted_.front().lsn <= commit_.lsn) {
    discount(uncommitted_.front());
    commit_hlc_ = uncommitted_.front().hlc;
    keyspace_->commit(uncommitted_.front().inverse);
    uncommitted_.pop_front();
  }
  uncommitted_.release_above(kKeptUncommitted);
}

bool RecordLog::apply_some(size_t budget) {
  constexpr uint64_t kDueFieldsPerTurn = 2048;
  if (leading_) return false;
  const Lsn end = std::min(commit_.lsn, recent_.last().lsn);
  if (end <= applied_.lsn) return false;
  const uint64_t most_fields = budget == SIZE_MAX ? UINT64_MAX : kDueFieldsPerTurn;
  recent_.for_each_group(applied_.lsn, end, [&](std::span<const RecordView> records) {
    keyspace_->prefetch(records);
    for (const RecordView& record : records) {
      if (due_fields_in_turn_ >= most_fields) return false;
      const uint64_t before = keyspace_->due_fields_taken();
      apply(record);
      due_fields_in_turn_ += keyspace_->due_fields_taken() - before;
    }
    budget -= std::min(budget, records.size());
    if (records.size() > 1) base::keep_alive();
    return budget > 0;
  });
  commit_hlc_ = std::max(commit_hlc_, applied_hlc_);
  events_.keyspace_changed();
  return applied_.lsn < end;
}

void RecordLog::apply_effects(const RecordView& record, storage::Inverse& inverse) {
  const storage::RecordHeader& header = record.header;
  if (header.source.stream != 0 || !storage::output_of(record).messages.empty()) {
    events_.command_applied(record);
  }
  if (tell_records_) events_.applying_record(record);
  if (!tell_effects_ || header.lsn <= told_effects_) {
    keyspace_->apply_record(record.payload, header.stamp, inverse);
    return;
  }
  told_effects_ = header.lsn;
  const Position gate = header.lsn <= commit_.lsn ? Position{} : Position{header.term, header.lsn};
  std::string_view payload = record.payload;
  Effect effect;
  bool has_users = false;
  for (base::LongLoop loop; !payload.empty(); loop.step(1 + effect.value.size() / 16)) {
    CHECK(storage::decode_effect(payload, effect));
    events_.applying(effect, header.unix_ms(), gate);
    if (keyspace_->apply(effect, header.stamp, inverse)) events_.emptied(effect, gate);
    has_users |= effect.database == storage::kSystemDatabase && effect.key == storage::kUsersKey;
  }
  if (has_users) events_.users_changed();
}

void RecordLog::apply(const RecordView& record) {
  if (record.header.kind == RecordKind::kEffects) {
    storage::Inverse inverse;
    apply_effects(record, inverse);
    keyspace_->commit(inverse);
  }
  applied_ = Position{record.header.term, record.header.lsn};
  applied_hlc_ = record.header.stamp.hlc;
  time_ms_ = record.header.unix_ms();
  if (record.header.kind == RecordKind::kDigest) {
    events_.digest_reached(record.header.lsn, keyspace_->digest());
  }
}

// --- The disk.

void RecordLog::start_write() {
  if (wal_ == nullptr || job_ != nullptr || closed_ != nullptr || failed_ || disk_full_ ||
      saving_ > 0) {
    return;
  }
  run_job(wal_->take_job(monotonic_ms()));
}

void RecordLog::run_job(std::unique_ptr<storage::WriteJob> job) {
  if (job == nullptr) return;
  job_ = std::move(job);
  job_hard_state_ = hard_state_;
  job_started_us_ = host_.monotonic_us();
  host_.run(
      Lane::kWal, [job = job_.get()] { job->run(); }, [this] { write_finished(); });
}

void RecordLog::run_sync(std::unique_ptr<storage::SyncJob> job) {
  if (job == nullptr) return;
  sync_job_ = std::move(job);
  sync_started_us_ = host_.monotonic_us();
  host_.run(
      Lane::kSync, [job = sync_job_.get()] { job->run(); },
      [this] {
        wal_->finish(std::move(sync_job_));
        start_write();
      });
}

void RecordLog::write_finished() {
  const storage::WriteResult result = wal_->finish(std::move(job_));
  if (!result.status.ok() && !absl::IsResourceExhausted(result.status)) {
    // Nobody knows what reached the disk: never write or sync again.
    failed_ = true;
    events_.fatal(result.status);
    return;
  }
  run_sync(wal_->take_sync_job());
  disk_full_ = !result.status.ok();
  if (!disk_full_) saved_hard_state_ = job_hard_state_;
  if (disk_full_ && last_.lsn > result.written.lsn) lose_tail(result.written, result.status);
  events_.persisted(std::min(result.durable, last_), saved_hard_state_);
  if (closed_ != nullptr) {
    continue_closing();
  } else {
    start_write();
  }
}

void RecordLog::lose_tail(Position kept, const absl::Status& reason) {
  CHECK(!open_);
  if (leading_) undo_above(std::max(kept.lsn, commit_.lsn));
  if (kept.lsn >= recent_.base().lsn && recent_.last().lsn > kept.lsn) {
    recent_.truncate(kept.lsn);
  } else if (kept.lsn < recent_.base().lsn) {
    recent_.reset(kept);
  }
  last_ = kept;
  told_effects_ = std::min(told_effects_, kept.lsn);
  const bool held = recent_.last() == kept && kept.lsn > recent_.base().lsn;
  last_hlc_ = held                   ? recent_.header_of(kept.lsn).stamp.hlc
              : uncommitted_.empty() ? commit_hlc_
                                     : uncommitted_.back().hlc;
  events_.tail_lost(kept, reason);
}

void RecordLog::close_cleanly(std::function<void(const absl::Status&)> done) {
  CHECK(quiet());
  closed_ = std::move(done);
  continue_closing();
}

void RecordLog::continue_closing() {
  if (disk_full_) {
    closed_(absl::ResourceExhaustedError("the disk is full: the log could not be marked as ended"));
  } else if (wal_->queued_bytes() > 0) {  // a node alone has deleted what expired
    marked_ = false;
    run_job(wal_->take_job(monotonic_ms()));
  } else if (!std::exchange(marked_, true)) {
    run_job(wal_->take_stop_job(monotonic_ms()));
  } else {
    closed_(absl::OkStatus());
  }
}

void RecordLog::probe() {
  for (Orphans& orphans : std::exchange(unsaved_, {})) save_orphans(std::move(orphans));
  if (job_ != nullptr || closed_ != nullptr || failed_ || saving_ > 0) return;
  wal_->save_hard_state(hard_state_);
  run_job(wal_->take_job(monotonic_ms()));
}

uint64_t RecordLog::monotonic_ms() const {
  return static_cast<uint64_t>(host_.monotonic_us()) / 1000;
}

bool RecordLog::idle() const { return quiet() && commit_ == last_; }

}  // namespace kvorum::server
