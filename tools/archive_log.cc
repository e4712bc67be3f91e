#include "tools/archive_log.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "storage/restore/archive_point.h"

namespace kvorum::tools {

ArchiveLog::ArchiveLog(storage::ArchiveAccess access, storage::ArchiveCatalog catalog)
    : access_(std::move(access)), catalog_(std::move(catalog)) {}

absl::StatusOr<std::unique_ptr<ArchiveLog>> ArchiveLog::open(ArchiveInput& input,
                                                             std::string_view history) {
  const auto access = input.access();
  if (!access.ok()) return access.status();
  auto catalog = storage::read_archive_catalog(*access);
  if (!catalog.ok()) return catalog.status();
  std::unique_ptr<ArchiveLog> log(new ArchiveLog(*access, *std::move(catalog)));
  const auto named = storage::histories_meant(*access, log->catalog_, history);
  if (!named.ok()) return named.status();
  log->histories_ = *named;
  return log;
}

void ArchiveLog::seek(const storage::ArchiveHistory& history, const LogWindow& window,
                      base::Progress& progress) {
  window_ = window;
  gaps_.clear();
  objects_.clear();
  of_runs_.clear();
  objects_read_ = 0;
  last_read_ = storage::Lsn{0};
  reader_ = nullptr;
  error_ = absl::OkStatus();
  choose_objects(history);
  progress.begin("reading the archive's log", storage::total_bytes(objects_));
  fetcher_ = std::make_unique<storage::ObjectFetcher>(access_, objects_, progress);
}

void ArchiveLog::choose_objects(const storage::ArchiveHistory& history) {
  storage::Lsn reached{0};
  uint64_t reached_ms = 0;
  // Every archive begins somewhere. That is a gap only for one who asks for something earlier.
  bool gap_counts = window_.since.lsn.has_value() || window_.since.unix_ms.has_value();
  for (const storage::ArchiveChain* chain : history.chains) {
    for (const storage::ArchiveObject* object : chain->objects) {
      const storage::Lsn from = object->from.lsn;
      if (std::exchange(gap_counts, true) && from > reached &&
          window_.overlaps(reached.next(), from, reached_ms, object->min_ms)) {
        gaps_.push_back(base::concat(
            access_.store.shown(), ": history ", history.id, " lacks the log of lsn ",
            reached.next().value(), " to ", from.value(), ", ",
            reached_ms == 0 ? std::string() : "from " + storage::time_text(reached_ms) + " ",
            "until ", storage::time_text(object->min_ms)));
      }
      const storage::Lsn end = object->is_snapshot() ? from : object->to.lsn;
      if (end <= reached) continue;
      if (!object->is_snapshot()) choose_if_in_window(*object);
      reached = end;
      reached_ms = object->max_ms;
    }
  }
  for (const storage::UnfinishedObject& each : history.folder->unfinished()) {
    const storage::ArchiveObject& object = each.object;
    if (object.end().lsn > reached &&
        window_.overlaps(reached.next(), object.end().lsn, reached_ms, object.max_ms)) {
      gaps_.push_back(base::concat(access_.shown(object), ": incomplete; it would have reached ",
                                   storage::time_text(object.max_ms)));
    }
  }
}

void ArchiveLog::choose_if_in_window(const storage::ArchiveObject& object) {
  if (!window_.overlaps(object.from.lsn.next(), object.to.lsn, object.min_ms, object.max_ms))
    return;
  if (!object.is_run()) return objects_.push_back(&object);
  storage::ArchiveObject rest = object;
  // A listing is no snapshot of the store, so a second one has to confirm a loss.
  for (int listing = 0; listing < 2; ++listing) {
    if (!error_.ok()) return;
    const auto listed = storage::list_run(access_.store, rest);
    error_ = listed.status();
    if (!listed.ok()) return;
    for (const storage::ArchiveObject& each : *listed) {
      choose_if_in_window(of_runs_.emplace_back(each));
      rest.from = each.to;
    }
    if (rest.from == rest.to) return;
  }
  objects_.push_back(&of_runs_.emplace_back(rest));  // open_object() reports the loss
}

absl::Status ArchiveLog::open_object() {
  const storage::ArchiveObject& object = *objects_[objects_read_++];
  if (object.is_run()) {
    fetcher_->skip_run();
    return storage::missing_in_run(access_.store, object, object.from.lsn);
  }
  auto reader = storage::open_next_log(access_, *fetcher_, object);
  if (!reader.ok()) return reader.status();
  reader_ = *std::move(reader);
  return absl::OkStatus();
}

absl::StatusOr<const storage::RecordView*> ArchiveLog::next() {
  if (!error_.ok()) return std::exchange(error_, absl::OkStatus());
  while (true) {
    if (reader_ == nullptr) {
      if (objects_read_ == objects_.size()) return nullptr;
      if (absl::Status status = open_object(); !status.ok()) return status;
    }
    absl::StatusOr<const storage::RecordView*> record = reader_->next();
    if (record.value_or(nullptr) == nullptr) {
      reader_ = nullptr;
      if (!record.ok()) return record;
    } else if ((*record)->header.lsn > last_read_ && window_.contains((*record)->header)) {
      last_read_ = (*record)->header.lsn;
      return record;
    }
  }
}

}  // namespace kvorum::tools
