#include "server/regions/links/record_sender.h"

#include <algorithm>
#include <utility>

#include "base/buffers.h"

namespace kvorum::server {

using storage::Hlc;

void RecordSender::start(link::Start start) {
  start_ = std::move(start);
  awaited_ = {};
  said_behind_.reset();
  logged_there_.forget_awaited();
  shown_there_.forget_awaited();
  cursor_ = nullptr;
  // It may have been under way for long, while newer records of theirs came by another path.
  if (start_.has[to_] < ledger_.progress().logged[to_]) start_.has.raise(ledger_.known_of(to_));
  storage::VersionVector has = start_.has;
  has.raise(to_, Hlc::max());
  const storage::Checkpoint* const from = ledger_.checkpoint_for(has);
  if (start_.has[ledger_.self()] > ledger_.newest_own()) {
    fault_ = Fault::kWeLostRecords;
  } else if (from == nullptr) {
    fault_ = Fault::kTheyLostRecords;
  } else {
    cursor_ = std::make_unique<BacklogCursor>(task_.host, task_.log, ledger_.self(), *from);
    passed_ = from->vector;
    checked_ |= knows_all_they_have_of_ours();
  }
}

void RecordSender::acknowledged(const link::Status& status) {
  taken_bytes_ = status.taken_bytes;
  committed_ = status.committed;
  shown_ = status.shown;
  start_.has.raise(status.committed);
  confirm();
}

void RecordSender::confirm() {
  logged_there_.follow(committed_);
  shown_there_.follow(shown_);
}

void RecordSender::await_ack() {
  storage::VersionVector logged, shown;
  for (const auto& [origin, stamp] : passed_) {
    if (origin == to_) continue;
    logged.raise(origin, stamp);
    shown.raise(origin, origin == ledger_.self()
                            ? stamp
                            : std::min(stamp, ledger_.progress().shown[origin]));
  }
  logged_there_.add(cursor_->position(), std::move(logged));
  shown_there_.add(cursor_->position(), std::move(shown));
  confirm();
}

bool RecordSender::step(bool only_checks, TimeSlice& time) {
  constexpr size_t kMessageBytes = size_t{256} << 10;
  constexpr uint64_t kBytesBetweenPlaces = uint64_t{8} << 20;
  if (!started() || fault_ != Fault::kNone) return false;
  const storage::Lsn before = cursor_->position(), commit = task_.log.commit().lsn;
  // They have all that is before their newest record of this region, so a check sends nothing.
  const auto is_done = [&] { return only_checks && knows_all_they_have_of_ours(); };
  const auto has_room = [&] {
    return sent_bytes_ < taken_bytes_ + link::kWindowBytes && !is_done();
  };
  BacklogCursor::Stop stop = BacklogCursor::Stop::kEnough;
  // One step even if the time is over, or another link could starve this one.
  for (bool first = true; stop == BacklogCursor::Stop::kEnough && fault_ == Fault::kNone &&
                          has_room() && (first || !time.over(0));
       first = false) {
    stop = cursor_->read(
        commit, [this](const storage::RegionRecord& record) { pass(record); },
        [&] { return entries_.size() >= kMessageBytes || time.over() || is_done(); });
    if (fault_ == Fault::kNone) flush(!only_checks && cursor_->position() < commit);
  }
  if (stop == BacklogCursor::Stop::kFailed) fault_ = Fault::kUnreadable;
  if (fault_ != Fault::kNone) return false;
  if (only_checks) flush(/*behind=*/false);
  if (unnoted_bytes_ > kBytesBetweenPlaces) {
    unnoted_bytes_ = 0;
    ledger_.note_passed(cursor_->position(), passed_);
  }
  const bool awaits = logged_there_.any_awaited() || shown_there_.any_awaited();
  if (cursor_->position() != before || (!awaits && confirmed().shown < before)) await_ack();
  return stop == BacklogCursor::Stop::kEnough && has_room();
}

void RecordSender::pass(const storage::RegionRecord& record) {
  passed_.raise(record.origin, record.stamp);
  unnoted_bytes_ += record.bytes.size();
  checked_ = checked_ || knows_all_they_have_of_ours();
  if (record.origin == to_ || fault_ != Fault::kNone) return;
  const Hlc has = start_.has[record.origin];
  if (record.stamp <= has) return;
  if (record.previous != has) {
    fault_ = record.origin == ledger_.self() ? Fault::kWeLostRecords : Fault::kForked;
    forked_ = record.origin;
    return;
  }
  start_.has.raise(record.origin, record.stamp);
  if (std::find(start_.direct.begin(), start_.direct.end(), record.origin) != start_.direct.end()) {
    return awaited_.raise(record.origin, record.stamp);
  }
  if (awaited_.begin() != awaited_.end()) {
    entries_ += link::Records::kWait;
    std::exchange(awaited_, {}).append_to(entries_);
  }
  entries_ += link::Records::kRecord;
  base::append_long(entries_, record.bytes);
  newest_ = std::max(newest_, record.stamp);
}

void RecordSender::flush(bool behind) {
  constexpr size_t kKeptBytes = size_t{1} << 20;
  if (std::exchange(said_behind_, behind) == behind && entries_.empty()) return;
  channel_.send(link::encode(link::Records{start_.epoch, newest_, behind, entries_}));
  sent_bytes_ += entries_.size();
  base::clear_for_reuse(entries_, kKeptBytes);
}

}  // namespace kvorum::server
