#include "storage/restore/archive_point.h"

#include <algorithm>
#include <optional>

#include "base/text.h"
#include "storage/restore/moment_search.h"

namespace kvorum::storage {
namespace {

std::string list_of_histories(const ArchiveCatalog& catalog) {
  std::string text;
  for (const ArchiveHistory& history : catalog.histories) {
    text += base::concat("\n  --history ", history.id, ": ",
                         history.spans.empty() ? "no snapshot" : span_text(*history.spans.back()));
  }
  return text;
}

const ArchiveSpan* span_with(const ArchiveHistory& history, Lsn lsn) {
  const auto found = std::ranges::find_if(history.spans, [lsn](const ArchiveSpan* span) {
    return span->first().lsn <= lsn && lsn <= span->last().lsn;
  });
  return found == history.spans.end() ? nullptr : *found;
}

// A restored cluster's first snapshot has the time of the restored moment. But until the restore,
// the writes after that moment went to its parent. Null: several histories have the lsn.
const ArchiveHistory* history_at(const std::vector<const ArchiveHistory*>& line,
                                 const Point& point) {
  for (auto each = line.rbegin(); each != line.rend(); ++each) {
    const std::optional<ArchiveOrigin>& origin = (*each)->folder->origin();
    const auto has_lsn = [&](const auto* history) {
      return span_with(*history, *point.lsn) != nullptr;
    };
    if (point.lsn.has_value() && has_lsn(*each)) {
      // After a restore, the same lsns name other records.
      const bool twice =
          std::any_of(std::next(each), line.rend(), has_lsn) && *point.lsn > origin->last.lsn;
      return twice ? nullptr : *each;
    }
    if (point.unix_ms.has_value() && (*each == line.front() || *point.unix_ms >= origin->unix_ms)) {
      return *each;
    }
  }
  return line.back();
}

absl::StatusOr<const ArchiveHistory*> choose_history(const ArchiveAccess& access,
                                                     const ArchiveCatalog& catalog,
                                                     std::string_view id, const Point& point) {
  if (id.empty()) {
    const std::vector<const ArchiveHistory*> line = line_of_restores(catalog.histories);
    if (!line.empty()) {
      if (const ArchiveHistory* history = history_at(line, point)) return history;
      return absl::FailedPreconditionError(
          base::concat(access.store.shown(),
                       ": several histories have that lsn. Choose:", list_of_histories(catalog)));
    }
  }
  const auto named = histories_named(access, catalog, id);
  if (!named.ok()) return named.status();
  const auto exact = std::ranges::find(*named, id, &ArchiveHistory::id);
  if (exact != named->end()) return *exact;
  if (named->size() == 1) return named->front();
  return absl::FailedPreconditionError(base::concat(
      access.store.shown(), ": has the histories of several clusters, or of copies of one. Choose:",
      list_of_histories(catalog)));
}

absl::Status pass_span(const ArchiveAccess& access, const ArchiveSpan& span, uint64_t unix_ms,
                       MomentSearch& search, base::Progress& progress) {
  const auto has_both_sides = [unix_ms](const ArchiveObject* object) {
    return object->min_ms <= unix_ms && unix_ms < object->max_ms;
  };
  ObjectList wanted;
  std::ranges::copy_if(span.logs, std::back_inserter(wanted), has_both_sides);
  progress.begin("restore: looking for the moment", total_bytes(wanted));
  ObjectFetcher fetcher(access, wanted, progress);
  search.pass(span.first().lsn, span.first_ms());
  uint64_t last_ms = span.first_ms();
  for (const ArchiveObject* object : span.logs) {
    if (!has_both_sides(object)) {
      if (object->min_ms > unix_ms) search.pass(search.last().next(), object->min_ms);
      search.pass(object->to.lsn, last_ms = object->max_ms);
      continue;
    }
    absl::Status status = read_next_log(access, fetcher, *object, [&](const auto& record) {
      if (record.header.lsn > search.last()) {
        search.pass(record.header.lsn, last_ms = record.header.unix_ms());
      }
      return true;
    });
    if (status.ok()) continue;
    if (!absl::IsDataLoss(status)) return status;
    if (last_ms <= unix_ms) {
      return absl::DataLossError(
          base::concat(status.message(), last_whole_text(search.last(), last_ms)));
    }
    search.pass(object->to.lsn, last_ms = object->max_ms);  // damage after the moment does no harm
  }
  return absl::OkStatus();
}

// The newest record, unless the archive shows that there were more.
absl::StatusOr<ArchivePoint> point_at_end(const ArchiveAccess& access,
                                          const ArchiveHistory& history) {
  const ArchiveSpan* span = history.spans.back();
  if (history.lacks_end()) return missing_after(access, history, *span);
  return ArchivePoint{&history, span, span->last().lsn};
}

absl::StatusOr<ArchivePoint> point_at_time(const ArchiveAccess& access,
                                           const ArchiveHistory& history, uint64_t unix_ms,
                                           base::Progress& progress) {
  MomentSearch search(unix_ms);
  for (const ArchiveSpan* span : history.spans) {
    if (absl::Status status = pass_span(access, *span, unix_ms, search, progress); !status.ok()) {
      return status;
    }
  }
  const auto place = search.only_place(access.store.shown());
  if (!place.ok()) return place.status();
  if (place->next == Lsn{0}) return point_at_end(access, history);
  const ArchiveSpan* span = span_with(history, place->last);
  const bool in_gap = place->next != place->last.next();
  if (in_gap && unix_ms > place->last_ms) {
    return missing_after(access, history, *span);
  }
  return ArchivePoint{&history, span, place->last, true};
}

absl::StatusOr<ArchivePoint> point_at_lsn(const ArchiveAccess& access,
                                          const ArchiveHistory& history, Lsn lsn) {
  if (const ArchiveSpan* span = span_with(history, lsn)) return ArchivePoint{&history, span, lsn};
  const std::string& shown = access.store.shown();
  if (lsn > history.tip().lsn) {
    return absl::OutOfRangeError(base::concat(shown, ": the archive ends with lsn ",
                                              history.tip().lsn.value(), ", before ", lsn.value()));
  }
  for (auto span = history.spans.rbegin(); span != history.spans.rend(); ++span) {
    if ((*span)->last().lsn < lsn) return missing_after(access, history, **span);
  }
  const ArchiveSpan& oldest = *history.spans.front();
  return absl::NotFoundError(base::concat(shown, ": goes back to lsn ", oldest.first().lsn.value(),
                                          ", of ", time_text(oldest.first_ms()),
                                          ", and not to lsn ", lsn.value()));
}

}  // namespace

absl::StatusOr<ArchivePoint> find_archive_point(const ArchiveAccess& access,
                                                const ArchiveCatalog& catalog,
                                                std::string_view history, const Point& point,
                                                base::Progress& progress) {
  const auto chosen = choose_history(access, catalog, history, point);
  if (!chosen.ok()) return chosen.status();
  if ((*chosen)->spans.empty()) {
    return absl::DataLossError(base::concat(access.store.shown(), ": history ", (*chosen)->id,
                                            " has no snapshot, so none of it can be restored"));
  }
  if (point.lsn.has_value()) return point_at_lsn(access, **chosen, *point.lsn);
  if (point.unix_ms.has_value()) return point_at_time(access, **chosen, *point.unix_ms, progress);
  return point_at_end(access, **chosen);
}

absl::StatusOr<std::vector<const ArchiveHistory*>> histories_named(const ArchiveAccess& access,
                                                                   const ArchiveCatalog& catalog,
                                                                   std::string_view history) {
  std::vector<const ArchiveHistory*> named;
  for (const ArchiveHistory& each : catalog.histories) {
    if (each.id.starts_with(history)) named.push_back(&each);
  }
  if (!named.empty()) return named;
  return absl::NotFoundError(base::concat(access.store.shown(), ": has no history ", history,
                                          ", only:", list_of_histories(catalog)));
}

std::string span_text(const ArchiveSpan& span) {
  return base::concat(time_text(span.first_ms()), " (lsn ", span.first().lsn.value(), ") to ",
                      time_text(span.last_ms()), " (lsn ", span.last().lsn.value(), ")");
}

std::string last_whole_text(Lsn lsn, uint64_t unix_ms) {
  return base::concat("; what is before it can be restored: --until ", lsn.value(), ", of ",
                      time_text(unix_ms));
}

absl::Status missing_after(const ArchiveAccess& access, const ArchiveHistory& history,
                           const ArchiveSpan& span) {
  const Lsn last = span.last().lsn;
  std::string text = base::concat(access.store.shown(), ": the log after lsn ", last.value(),
                                  " is missing in history ", history.id);
  for (const UnfinishedObject& each : history.folder->unfinished()) {
    if (!each.object.is_snapshot() && each.object.from == span.last()) {
      text += base::concat(", ", each.name, " is incomplete");
    }
  }
  text += last_whole_text(last, span.last_ms());
  const auto next = std::ranges::find(history.spans, &span) + 1;
  if (next != history.spans.end()) {
    text += base::concat("; the next moment is --until ", (*next)->first().lsn.value(), ", of ",
                         time_text((*next)->first_ms()));
  }
  return absl::DataLossError(text);
}

}  // namespace kvorum::storage
