#include "server/engine/log/record_log.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/erasing_copy.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/log/record_applier.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;
using storage::Hlc;
using storage::Lsn;
using storage::Position;
using storage::RecordKind;
using storage::RecordView;

namespace {

// What a record costs in memory until it is committed, besides its bytes and its inverse.
constexpr size_t kRecordOverheadBytes = 128;
// Room for more uncommitted records than this is given back when all are committed.
constexpr size_t kKeptUncommitted = 1 << 14;

enum class Removed : uint8_t { kNothing, kItsKey, kAnyKey };

Removed removed_by(EffectKind kind) {
  switch (kind) {
    case EffectKind::kSet:
    case EffectKind::kSplice:
    case EffectKind::kChange:  // unless it takes the last element: change() sees that
    case EffectKind::kSetExpiry:
    case EffectKind::kCopy:
    case EffectKind::kMerge:
    case EffectKind::kRegionNote:
    case EffectKind::kForgetTombstones:
      return Removed::kNothing;
    case EffectKind::kDelete:
    case EffectKind::kRename:
    case EffectKind::kMove:
      return Removed::kItsKey;
    case EffectKind::kSwapDatabases:
    case EffectKind::kFlush:
      return Removed::kAnyKey;
  }
  return Removed::kAnyKey;
}

}  // namespace

RecordLog::RecordLog(DiskWriter& disk, RecordApplier& applier, Events events)
    : disk_(disk), applier_(applier), events_(std::move(events)) {}

void RecordLog::start(storage::Keyspace& keyspace, LogStart start) {
  CHECK(!started());
  keyspace_ = &keyspace;
  wal_ = &disk_.wal();
  node_ = disk_.identity().node;
  last_ = start.last;
  last_hlc_ = start.last_hlc;
  applied_ = commit_ = start.applied;
  applied_hlc_ = commit_hlc_ = start.applied_hlc;
  time_ms_ = start.time_ms;
  from_backup_ = start.from_backup;
  recent_ = std::move(start.recent);
  builder_.observe(start.last_hlc);
  events_.keyspace_changed();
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
      if (record.header.kind == RecordKind::kEffects)
        applier_.apply(record, commit_.lsn, *keyspace_, each.inverse);
      count(each, record.bytes.size());
      return true;
    });
  }
  if (!keep_recent_) recent_.reset(last_);
  newest_swap_ = last_.lsn;
  removals_.add_all_keys(last_.lsn);
  leading_ = true;
  ++generation_;
  add(RecordKind::kNoop, {}, now_ms);
  events_.keyspace_changed();
}

bool RecordLog::change(const Effect& effect, uint64_t now_ms) {
  CHECK(leading_);
  if (!open_) open_record(now_ms);
  open_swaps_ |= effect.kind == EffectKind::kSwapDatabases;
  storage::encode_effect(effect, builder_.bytes());
  // Fill the inverse in its place in the queue: to move it there costs more than to fill it.
  const bool emptied = keyspace_->apply(effect, builder_.stamp(), uncommitted_.back().inverse);
  const Removed removed = emptied ? Removed::kItsKey : removed_by(effect.kind);
  if (started()) {  // an import commits nothing
    if (removed == Removed::kItsKey) removals_.add(effect.database, effect.key, next().lsn);
    if (removed == Removed::kAnyKey) removals_.add_all_keys(next().lsn);
  }
  changes_.step();
  return emptied;
}

Position RecordLog::seal(storage::RecordSource source, const storage::RecordOutput* output) {
  CHECK(open_);
  if (tell_record_ends_) [[unlikely]]
    events_.record_ends(true);
  if (effects_reader_) [[unlikely]]
    effects_reader_(std::string_view(builder_.bytes()).substr(storage::kRecordHeaderBytes));
  close_record(RecordKind::kEffects, source, output);
  if (std::exchange(open_swaps_, false)) newest_swap_ = last_.lsn;
  return last_;
}

void RecordLog::abandon() {
  CHECK(open_);
  keyspace_->take_back(std::move(uncommitted_.back().inverse));
  uncommitted_.pop_back();
  removals_.add_all_keys(last_.lsn);  // its own may never be committed
  open_ = open_swaps_ = false;
  builder_.clear();
  if (tell_record_ends_) events_.record_ends(false);
  events_.keyspace_changed();
}

Position RecordLog::add(RecordKind kind, std::string_view payload, uint64_t now_ms) {
  CHECK(leading_ && !open_);
  open_record(now_ms);
  builder_.bytes() += payload;
  close_record(kind, {}, nullptr);
  return last_;
}

void RecordLog::open_record(uint64_t now_ms) {
  open_ = true;
  builder_.begin(node_, now_ms);
  time_ms_ = builder_.time_ms();
  Uncommitted& record = uncommitted_.emplace_back();
  record.lsn = next().lsn;
  record.hlc = builder_.stamp().hlc;
}

void RecordLog::close_record(RecordKind kind, storage::RecordSource source,
                             const storage::RecordOutput* output) {
  open_ = false;
  last_ = next();
  storage::RecordHeader header{last_.lsn, last_.term, builder_.stamp(), kind, 0, source};
  builder_.finish(disk_.identity().incarnation, header, output);
  count(uncommitted_.back(), builder_.size());
  last_hlc_ = builder_.stamp().hlc;
  if (builder_.size() >= kLongRecordBytes) {
    queue_long(header, std::exchange(builder_.bytes(), {}));
  } else {
    wal_->append(header, builder_.bytes());
    if (keep_recent_) recent_.append(header, builder_.bytes());
  }
  builder_.clear();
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
  builder_.bytes().shrink_to_fit();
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
  applier_.told_until(last_.lsn);
  applied_ = commit_;
  applied_hlc_ = commit_hlc_;
  ++generation_;
}

void RecordLog::undo_above(Lsn kept) {
  while (!uncommitted_.empty() && uncommitted_.back().lsn > kept) {
    discount(uncommitted_.back());
    keyspace_->undo(std::move(uncommitted_.back().inverse));
    uncommitted_.pop_back();
    ++undone_records_;
    generation_of_last_undo_ = ++generation_;
  }
  removals_.add_all_keys(kept);
  newest_swap_ = std::min(newest_swap_, kept);
  events_.keyspace_changed();
}

// --- Without a log.

void RecordLog::lead_unlogged(storage::Keyspace& keyspace, storage::NodeId node, Hlc hlc) {
  CHECK(!started() && !leading_);
  keyspace_ = &keyspace;
  node_ = node;
  last_hlc_ = commit_hlc_ = hlc;
  builder_.observe(hlc);
  leading_ = true;
}

void RecordLog::keep_unlogged() {
  CHECK(!started() && open_);
  uncommitted_.pop_back();
  last_hlc_ = commit_hlc_ = builder_.stamp().hlc;
  open_ = open_swaps_ = false;
  builder_.clear();
}

// --- Following.

void RecordLog::accept(std::span<const RecordView> records) {
  if (records.empty()) return;
  CHECK(!leading_);
  for (const RecordView& record : records) {
    if (record.bytes.size() >= kLongRecordBytes) {
      queue_long(record.header, base::copy_and_erase(record.bytes));
    } else {
      wal_->append(record.header, record.bytes);
      recent_.append(record.header, record.bytes);
    }
  }
  const storage::RecordHeader& newest = records.back().header;
  last_ = Position{newest.term, newest.lsn};
  last_hlc_ = newest.stamp.hlc;
  builder_.observe(last_hlc_);
}

void RecordLog::accept_own_noop(storage::Term term, uint64_t now_ms) {
  builder_.begin(node_, now_ms);
  storage::RecordHeader header{last_.lsn.next(), term, builder_.stamp(), RecordKind::kNoop};
  builder_.finish(disk_.identity().incarnation, header, nullptr);
  std::string_view bytes = builder_.bytes();
  RecordView record;
  CHECK(storage::decode_record(disk_.identity().incarnation, bytes, record) ==
        storage::RecordError::kNone);
  accept({&record, 1});
  builder_.clear();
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
  last_hlc_ = hlc_at(kept);
  orphan_above(kept.lsn);
  last_ = kept;
  ++truncations_;
  applier_.log_cut(kept.lsn);
  wal_->truncate(kept, last_hlc_);
}

void RecordLog::orphan_above(Lsn kept) {
  const Position first{recent_.header_of(kept.next()).term, kept.next()};
  orphaned_records_ += last_.lsn.value() - kept.value();
  disk_.keep_orphans(first, recent_.truncate(kept));
}

void RecordLog::install(storage::Keyspace& keyspace, Position cut, Hlc hlc, bool keep_log) {
  CHECK(!leading_);
  if (!keep_log && last_.lsn > commit_.lsn && commit_.lsn >= recent_.base().lsn) {
    orphan_above(commit_.lsn);
  }
  keyspace_ = &keyspace;
  if (cut.lsn > applied_.lsn) {
    applied_ = cut;
    applied_hlc_ = hlc;
  }
  if (!keep_log) {
    ++truncations_;
    wal_->restart_at(cut, hlc);
    recent_.reset(cut);
    last_ = cut;
    last_hlc_ = hlc;
    builder_.observe(hlc);
  }
  if (cut.lsn > commit_.lsn) {
    commit_ = cut;
    wal_->set_commit(told_commit_ = cut.lsn);
  }
  // Also if the cut was known to be committed: a follower's commit_hlc_ moves only as it applies.
  commit_hlc_ = std::max(commit_hlc_, hlc);
  events_.keyspace_changed();
}

void RecordLog::replace_keyspace(storage::Keyspace& keyspace, Position cut, Hlc hlc) {
  CHECK(!leading_ && cut.lsn >= recent_.base().lsn && cut.lsn <= commit_.lsn);
  keyspace_ = &keyspace;
  applied_ = cut;
  applied_hlc_ = hlc;
  commit_hlc_ = std::max(commit_hlc_, hlc);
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

size_t RecordLog::waiting_bytes() const {
  return std::max(uncommitted_bytes_, leading_ ? wal_->queued_bytes() : 0);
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
  removals_.forget_until(commit_.lsn);
}

bool RecordLog::apply_some(size_t budget, absl::FunctionRef<bool()> must_wait, Lsn until) {
  constexpr uint64_t kDueFieldsPerTurn = 2048;
  if (leading_) return false;
  const Lsn end = std::min({commit_.lsn, recent_.last().lsn, until});
  if (end <= applied_.lsn) return false;
  const uint64_t most_fields = budget == SIZE_MAX ? UINT64_MAX : kDueFieldsPerTurn;
  recent_.for_each_group(applied_.lsn, end, [&](std::span<const RecordView> records) {
    if (must_wait()) return false;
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

void RecordLog::apply(const RecordView& record) {
  if (record.header.kind == RecordKind::kEffects) {
    storage::Inverse inverse;
    applier_.apply(record, commit_.lsn, *keyspace_, inverse);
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

void RecordLog::lose_tail(Position kept, const absl::Status& reason) {
  if (last_.lsn <= kept.lsn) return;
  CHECK(!open_);
  if (leading_) undo_above(std::max(kept.lsn, commit_.lsn));
  if (kept.lsn >= recent_.base().lsn && recent_.last().lsn > kept.lsn) {
    recent_.truncate(kept.lsn);
  } else if (kept.lsn < recent_.base().lsn) {
    recent_.reset(kept);
  }
  last_ = kept;
  ++truncations_;
  applier_.log_cut(kept.lsn);
  const bool held = recent_.last() == kept && kept.lsn > recent_.base().lsn;
  last_hlc_ = held                   ? recent_.header_of(kept.lsn).stamp.hlc
              : uncommitted_.empty() ? commit_hlc_
                                     : uncommitted_.back().hlc;
  events_.tail_lost(kept, reason);
}

bool RecordLog::idle() const { return disk_.quiet() && commit_ == last_; }

}  // namespace kvorum::server
