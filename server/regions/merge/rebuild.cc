#include "server/regions/merge/rebuild.h"

#include <algorithm>
#include <string>

namespace kvorum::server {

using storage::Hlc;
using storage::RegionId;

Rebuild::Rebuild(TaskContext& task, const Ledger& ledger, ChangeHistory& history)
    : task_(task), ledger_(ledger), history_(history) {
  history_.reset(ledger.mark().settled);
}

Hlc Rebuild::fed_horizon() const {
  const storage::VersionVector logged = ledger_.vector();
  Hlc horizon = ledger_.arrived_until();
  for (const auto& [origin, source] : sources_) {
    if (source.fed < logged[origin]) horizon = std::min(horizon, source.fed);
  }
  return horizon;
}

Rebuild::State Rebuild::step(size_t max_bytes, TimeSlice& time) {
  const storage::VersionVector logged = ledger_.vector();
  for (const auto& [origin, stamp] : logged) {
    if (sources_.contains(origin)) continue;
    const storage::Checkpoint& floor = ledger_.mark().floor;
    sources_[origin] = {
        std::make_unique<BacklogCursor>(task_.host, task_.log, ledger_.self(), floor),
        floor.vector[origin]};
  }
  while (true) {
    const Hlc horizon = fed_horizon();
    if (!history_.fold(horizon, 0, time)) return State::kWorks;
    std::pair<const RegionId, Source>* oldest = nullptr;
    for (auto& each : sources_) {
      if (each.second.fed >= logged[each.first]) continue;
      if (oldest == nullptr || each.second.fed < oldest->second.fed) oldest = &each;
    }
    if (oldest == nullptr) return State::kDone;
    if (time.over(0)) return State::kWorks;
    if (oldest->second.fed > horizon && history_.memory_bytes() > max_bytes) return State::kWaits;
    const BacklogCursor::Stop stop = read(oldest->first, oldest->second, time);
    if (too_late_) return State::kTooLate;
    if (stop == BacklogCursor::Stop::kWaits) return State::kWaits;
    status_ = oldest->second.cursor->status();
    if (stop == BacklogCursor::Stop::kAtEnd && oldest->second.fed < logged[oldest->first]) {
      status_ = absl::DataLossError("the log lacks records that its vector names");
    }
    if (!status_.ok()) return State::kFailed;
  }
}

BacklogCursor::Stop Rebuild::read(RegionId origin, Source& source, TimeSlice& time) {
  constexpr size_t kBytesAtOnce = size_t{128} << 10;
  const Hlc newest = ledger_.vector()[origin];
  const size_t bytes = history_.memory_bytes();
  return source.cursor->read(
      task_.log.last().lsn,
      [&](const storage::RegionRecord& record) {
        time.over(1 + record.items.size() / 256);
        if (record.origin != origin) return;
        source.fed = record.stamp;
        if (record.stamp > ledger_.mark().settled) feed(record);
      },
      [&] {
        return time.over() || source.fed >= newest ||
               history_.memory_bytes() > bytes + kBytesAtOnce;
      });
}

void Rebuild::feed(const storage::RegionRecord& record) {
  const storage::RegionStamp stamp{record.stamp, record.origin};
  storage::Item item;
  base::LongLoop loop;
  for (std::string_view items = record.items; storage::take_item(items, item); loop.step()) {
    if (item.kind != storage::ItemKind::kChange) continue;
    too_late_ |= record.stamp <= history_.cutoff();
    if (too_late_) return;
    ChangeHistory::Key& key = history_.key(item.change.effect.database, item.change.effect.key);
    if (item.change.kind == storage::ChangeKind::kOverwrite) {
      history_.add_overwrite(key, stamp, item.change);
    } else {
      history_.add(key, stamp, record.time_ms,
                   ChangeHistory::to_keep(item.change, base::copy_of_long(item.bytes), nullptr));
    }
  }
}

}  // namespace kvorum::server
