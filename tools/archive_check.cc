#include "tools/archive_check.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "storage/archive/archive.h"
#include "storage/archive/snapshot_object.h"
#include "storage/restore/archive_point.h"

namespace kvorum::tools {
namespace {

// True if `object` is gone from `folder` in the way that pruning removes it: a later snapshot is
// there, and no earlier one leads to it.
bool was_pruned(const storage::ArchiveObject& object, const storage::ArchiveFolder& folder) {
  const auto& all = folder.objects();
  const auto first = std::ranges::lower_bound(all, object.from, {}, &storage::ArchiveObject::from);
  const auto end = std::ranges::upper_bound(all, object.from, {}, &storage::ArchiveObject::from);
  if (std::find(first, end, object) != end) return false;
  const storage::Lsn last = object.is_snapshot() ? object.from.lsn : object.to.lsn;
  bool replaced = false;
  for (const storage::ArchiveChain& chain : folder.chains()) {
    for (const storage::ArchiveSpan& span : chain.spans) {
      if (span.first().lsn <= object.from.lsn && object.from.lsn <= span.last().lsn) return false;
      replaced = replaced || span.first().lsn >= last;
    }
  }
  return replaced;
}

// From the newest snapshot that is not after the window's beginning, up to the window's end.
storage::ObjectList objects_needed(const storage::ArchiveHistory& history,
                                   const LogWindow& window) {
  const auto begins_by = [](const storage::ArchiveObject& object, const storage::Point& point) {
    const storage::Lsn first = object.is_snapshot() ? object.from.lsn : object.from.lsn.next();
    return LogWindow{{}, point}.overlaps(first, first, object.min_ms, object.min_ms);
  };
  storage::ObjectList objects;
  for (const storage::ArchiveChain* chain : history.chains) {
    objects.insert(objects.end(), chain->objects.begin(), chain->objects.end());
  }
  const bool has_beginning = window.since.lsn.has_value() || window.since.unix_ms.has_value();
  storage::Lsn base{0};
  for (const storage::ArchiveObject* object : objects) {
    if (has_beginning && object->is_snapshot() && begins_by(*object, window.since) &&
        begins_by(*object, window.until))
      base = std::max(base, object->from.lsn);
  }
  std::erase_if(objects, [&](const storage::ArchiveObject* object) {
    const bool too_old = object->is_snapshot() ? object->from.lsn < base : object->to.lsn <= base;
    return too_old || !begins_by(*object, window.until);
  });
  return objects;
}

class HistoryCheck {
 public:
  HistoryCheck(const storage::ArchiveAccess& access, const storage::ArchiveHistory& history,
               const LogWindow& window, const std::function<void(std::string_view)>& line,
               base::Progress& progress)
      : access_(access),
        history_(history),
        window_(window),
        line_(line),
        progress_(progress),
        objects_(objects_needed(history, window)) {}

  [[nodiscard]] bool has_objects() const { return !objects_.empty(); }

  absl::Status run() {
    progress_.begin("verify: history " + history_.id, storage::total_bytes(objects_));
    storage::ObjectFetcher fetcher(access_, objects_, progress_);
    for (const storage::ArchiveObject* object : objects_) {
      absl::Status status =
          object->is_snapshot() ? check_snapshot(fetcher, *object) : check_log(fetcher, *object);
      if (status.ok()) continue;
      if (!absl::IsDataLoss(status) && !absl::IsNotFound(status)) return status;
      const std::string hint =
          whole_.lsn == storage::Lsn{0} ? "" : storage::last_whole_text(whole_.lsn, whole_.unix_ms);
      unreadable_.emplace_back(object, base::concat(status.message(), hint));
    }
    if (absl::Status status = report_faults(); !status.ok()) return status;
    if (!window_.is_everything()) {
      line_(base::concat("history ", history_.id, ": ok for the moments asked for, ",
                         objects_.size(), " objects read"));
      return absl::OkStatus();
    }
    for (const storage::ArchiveSpan* span : history_.spans) {
      line_(base::concat("history ", history_.id, ": ok from ", storage::span_text(*span)));
    }
    return absl::OkStatus();
  }

 private:
  struct Moment {
    storage::Lsn lsn{0};
    uint64_t unix_ms = 0;
  };

  // The leader may have pruned during the check or the listing, so a second listing must confirm
  // each fault.
  absl::Status report_faults() {
    const std::vector<std::string> gaps = find_gaps(history_);
    if (unreadable_.empty() && gaps.empty()) return absl::OkStatus();
    const auto folder = storage::read_archive_folder(access_, history_.folder->incarnation(),
                                                     storage::ListedHours::kAll);
    if (!folder.ok()) return folder.status();
    size_t pruned = 0;
    for (const auto& [object, text] : unreadable_) {
      if (was_pruned(*object, *folder)) {
        ++pruned;
      } else {
        note_fault(text);
      }
    }
    if (pruned != 0) {
      line_(base::concat("history ", history_.id, ": ", pruned,
                         " of its oldest objects were pruned during the check"));
    }
    const std::vector<storage::ArchiveHistory> now = storage::find_histories(*folder);
    const auto has_gaps = [this](const storage::ArchiveHistory& each) {
      return !find_gaps(each).empty();
    };
    if (now.empty() || std::ranges::any_of(now, has_gaps)) {
      for (const std::string& text : gaps) note_fault(text);
    }
    return first_fault_;
  }

  absl::Status check_snapshot(storage::ObjectFetcher& fetcher,
                              const storage::ArchiveObject& object) {
    const auto path = fetcher.next();
    if (!path.ok()) return path.status();
    absl::Status status = storage::open_snapshot_object(access_.files, *path, object).status();
    if (status.ok()) {
      const auto reach = [&](uint64_t bytes, uint64_t total) {
        fetcher.reach(1000 * bytes / total * object.bytes / 1000);  // it may be compressed
      };
      status = storage::verify_snapshot(access_.files, *path, reach).status();
    }
    if (status.ok() && object.from.lsn > whole_.lsn) {
      // The log object that contains the cut comes before the snapshot in the list.
      whole_ = read_.lsn > object.from.lsn ? read_ : Moment{object.from.lsn, object.max_ms};
    }
    return access_.with_object_path(object, *path, status);
  }

  absl::Status check_log(storage::ObjectFetcher& fetcher, const storage::ArchiveObject& object) {
    const bool continues = whole_.lsn > storage::Lsn{0} && object.from.lsn <= whole_.lsn;
    return storage::read_next_log(access_, fetcher, object, [&](const storage::RecordView& record) {
      const Moment moment{record.header.lsn, record.header.unix_ms()};
      if (moment.lsn > read_.lsn) read_ = moment;
      if (continues && moment.lsn > whole_.lsn) whole_ = moment;
      return true;
    });
  }

  // After an outage an archive goes on with a snapshot. Log in a gap shows that objects were lost.
  std::vector<std::string> find_gaps(const storage::ArchiveHistory& history) const {
    if (history.spans.empty()) {
      return {base::concat(access_.store.shown(), ": history ", history.id, " has no snapshot")};
    }
    std::vector<std::string> gaps;
    for (size_t i = 0; i < history.spans.size(); ++i) {
      const storage::ArchiveSpan& span = *history.spans[i];
      const auto is_in_gap = [&](const storage::ArchiveObject& object) {
        return !object.is_snapshot() && span.last().may_precede(object.from) &&
               object.from.may_precede(history.spans[i + 1]->first());
      };
      const bool is_last = i + 1 == history.spans.size();
      const storage::ArchiveSpan* next = is_last ? nullptr : history.spans[i + 1];
      if (!window_.is_everything() &&
          !window_.overlaps(span.last().lsn.next(),
                            next == nullptr ? storage::Lsn::max() : next->first().lsn.previous(),
                            span.last_ms(), next == nullptr ? UINT64_MAX : next->first_ms())) {
        continue;
      }
      if (is_last ? history.lacks_end()
                  : std::ranges::any_of(history.folder->objects(), is_in_gap)) {
        gaps.emplace_back(base::view(storage::missing_after(access_, history, span).message()));
      }
    }
    return gaps;
  }

  void note_fault(std::string_view text) {
    line_(text);
    first_fault_.Update(absl::DataLossError(std::string(text)));
  }

  const storage::ArchiveAccess& access_;
  const storage::ArchiveHistory& history_;
  const LogWindow& window_;
  const std::function<void(std::string_view)>& line_;
  base::Progress& progress_;
  const storage::ObjectList objects_;
  std::vector<std::pair<const storage::ArchiveObject*, std::string>> unreadable_;  // and why
  Moment whole_;  // the newest record that the objects checked so far can restore
  Moment read_;   // the newest sound record in their log
  absl::Status first_fault_;
};

}  // namespace

absl::Status verify_archive(const storage::ArchiveAccess& access, std::string_view history,
                            const std::function<void(std::string_view)>& line,
                            base::Progress& progress, const LogWindow& window) {
  const auto catalog = storage::read_archive_catalog(access, storage::ListedHours::kAll);
  if (!catalog.ok()) return catalog.status();
  const auto histories = storage::histories_named(access, *catalog, history);
  if (!histories.ok()) return histories.status();
  absl::Status result;
  bool checked = false;
  for (const storage::ArchiveHistory* each : *histories) {
    HistoryCheck check(access, *each, window, line, progress);
    if (!check.has_objects()) continue;
    checked = true;
    absl::Status status = check.run();
    if (!status.ok() && !absl::IsDataLoss(status)) return status;
    result.Update(status);
  }
  if (!checked) {
    return absl::NotFoundError(
        base::concat(access.store.shown(), ": has nothing up to ", window.until.text()));
  }
  for (const storage::ArchiveFolder& folder : catalog->folders) {
    for (const storage::UnfinishedObject& each : folder.unfinished()) {
      line(base::concat(access.shown(each.object), ": an incomplete upload, not used"));
    }
  }
  return result;
}

}  // namespace kvorum::tools
