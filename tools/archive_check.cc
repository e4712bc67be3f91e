#include "tools/archive_check.h"

#include <algorithm>
#include <string>

#include "base/text.h"
#include "storage/archive/archive.h"
#include "storage/archive/snapshot_object.h"
#include "storage/restore/archive_point.h"

namespace kvorum::tools {
namespace {

class HistoryCheck {
 public:
  HistoryCheck(const storage::ArchiveAccess& access, const storage::ArchiveHistory& history,
               const std::function<void(std::string_view)>& line, base::Progress& progress)
      : access_(access), history_(history), line_(line), progress_(progress) {}

  absl::Status run() {
    for (const storage::ArchiveChain* chain : history_.chains) {
      objects_.insert(objects_.end(), chain->objects.begin(), chain->objects.end());
    }
    progress_.begin("verify: history " + history_.id, storage::total_bytes(objects_));
    storage::ObjectFetcher fetcher(access_, objects_, progress_);
    for (const storage::ArchiveObject* object : objects_) {
      absl::Status status =
          object->is_snapshot() ? check_snapshot(fetcher, *object) : check_log(fetcher, *object);
      if (status.ok()) continue;
      if (!absl::IsDataLoss(status)) return status;
      if (whole_ == storage::Lsn{0}) {
        note_fault(base::view(status.message()));
      } else {
        note_fault(base::concat(status.message(), storage::last_whole_text(whole_, whole_ms_)));
      }
    }
    check_gaps();
    if (!first_fault_.ok()) return first_fault_;
    for (const storage::ArchiveSpan* span : history_.spans) {
      line_(base::concat("history ", history_.id, ": ok from ", storage::span_text(*span)));
    }
    return absl::OkStatus();
  }

 private:
  absl::Status check_snapshot(storage::ObjectFetcher& fetcher,
                              const storage::ArchiveObject& object) {
    const auto path = fetcher.next();
    if (!path.ok()) return path.status();
    absl::Status status = storage::open_snapshot_object(access_.files, *path, object).status();
    if (status.ok()) {
      const auto reach = [&](uint64_t bytes, uint64_t /*total*/) { fetcher.reach(bytes); };
      status = storage::verify_snapshot(access_.files, *path, reach).status();
    }
    if (status.ok() && object.from.lsn > whole_) {
      whole_ = object.from.lsn;
      whole_ms_ = object.max_ms;
    }
    return access_.naming(object, *path, status);
  }

  absl::Status check_log(storage::ObjectFetcher& fetcher, const storage::ArchiveObject& object) {
    // A snapshot whose cut is inside an object comes after it in the list.
    const bool continues = whole_ > storage::Lsn{0} && object.from.lsn <= whole_;
    return storage::read_next_log(access_, fetcher, object, [&](const storage::RecordView& record) {
      const storage::Lsn lsn = record.header.lsn;
      if (continues && lsn > whole_) {
        whole_ = lsn;
        whole_ms_ = record.header.unix_ms();
      }
      return true;
    });
  }

  // After an outage an archive goes on with a snapshot. Log in a gap shows that objects were lost.
  void check_gaps() {
    if (history_.spans.empty()) {
      return note_fault(
          base::concat(access_.store.shown(), ": history ", history_.id, " has no snapshot"));
    }
    for (size_t i = 0; i < history_.spans.size(); ++i) {
      const storage::ArchiveSpan& span = *history_.spans[i];
      const auto is_in_gap = [&](const storage::ArchiveObject& object) {
        return !object.is_snapshot() && span.last().may_precede(object.from) &&
               object.from.may_precede(history_.spans[i + 1]->first());
      };
      const bool is_last = i + 1 == history_.spans.size();
      if (is_last ? history_.lacks_end()
                  : std::ranges::any_of(history_.folder->objects(), is_in_gap)) {
        note_fault(base::view(storage::missing_after(access_, history_, span).message()));
      }
    }
  }

  void note_fault(std::string_view text) {
    line_(text);
    first_fault_.Update(absl::DataLossError(std::string(text)));
  }

  const storage::ArchiveAccess& access_;
  const storage::ArchiveHistory& history_;
  const std::function<void(std::string_view)>& line_;
  base::Progress& progress_;
  storage::ObjectList objects_;
  storage::Lsn whole_{0};  // the newest record that the objects checked so far can restore
  uint64_t whole_ms_ = 0;
  absl::Status first_fault_;
};

}  // namespace

absl::Status verify_archive(const storage::ArchiveAccess& access, std::string_view history,
                            const std::function<void(std::string_view)>& line,
                            base::Progress& progress) {
  const auto catalog = storage::read_archive_catalog(access);
  if (!catalog.ok()) return catalog.status();
  const auto histories = storage::histories_named(access, *catalog, history);
  if (!histories.ok()) return histories.status();
  absl::Status result;
  for (const storage::ArchiveHistory* each : *histories) {
    absl::Status status = HistoryCheck(access, *each, line, progress).run();
    if (!status.ok() && !absl::IsDataLoss(status)) return status;
    result.Update(status);
  }
  for (const storage::ArchiveFolder& folder : catalog->folders) {
    for (const storage::UnfinishedObject& each : folder.unfinished()) {
      line(base::concat(access.shown(each.object), ": an incomplete upload, not used"));
    }
  }
  return result;
}

}  // namespace kvorum::tools
