#include "storage/restore/archive_point.h"

#include <algorithm>
#include <deque>
#include <iterator>

#include "base/text.h"
#include "storage/log/identity.h"
#include "storage/restore/moment_search.h"

namespace kvorum::storage {
namespace {

std::string list_of_histories(const ArchiveCatalog& catalog) {
  std::string text;
  for (const ArchiveHistory& history : catalog.histories) {
    text += base::concat("\n  --history ", history.id, ": ",
                         history.spans.empty() ? "no snapshot" : span_text(*history.spans.back()));
    if (const auto& origin = history.folder->origin()) {
      text += base::concat(", restored from ", hex(origin->parent), " at ",
                           time_text(origin->restored_ms));
    }
  }
  return text;
}

const ArchiveSpan* span_with(const ArchiveHistory& history, Lsn lsn) {
  const auto found = std::ranges::find_if(history.spans, [lsn](const ArchiveSpan* span) {
    return span->first().lsn <= lsn && lsn <= span->last().lsn;
  });
  return found == history.spans.end() ? nullptr : *found;
}

absl::Status ask_for_history(const ArchiveAccess& access, const ArchiveCatalog& catalog,
                             std::string_view reason) {
  return absl::FailedPreconditionError(
      base::concat(access.store.shown(), ": ", reason, ". Choose:", list_of_histories(catalog)));
}

// `preferred` if it has the lsn, or if none has. Null: it names several records, as it may after a
// restore.
const ArchiveHistory* history_with(const ArchiveCatalog& catalog, const ArchiveHistory& preferred,
                                   Lsn lsn) {
  const ArchiveHistory* found = span_with(preferred, lsn) != nullptr ? &preferred : nullptr;
  for (const ArchiveHistory& each : catalog.histories) {
    if (span_with(each, lsn) == nullptr) continue;
    if (found == nullptr) found = &each;
    if (found == &each) continue;
    if (found->folder == each.folder ||
        writer_of(catalog.histories, *found, lsn) != writer_of(catalog.histories, each, lsn)) {
      return nullptr;
    }
  }
  return found != nullptr ? found : &preferred;
}

std::string why_none_is_in_use(const ArchiveCatalog& catalog, uint64_t unix_ms) {
  const ArchiveHistory* unrelated = unrelated_history(catalog.histories);
  if (unrelated == nullptr) {
    const RivalHistories rivals = find_rivals(catalog.histories, unix_ms);
    return base::concat("histories ", rivals.one->id, " and ", rivals.other->id,
                        " both went on after ", time_text(rivals.since_ms));
  }
  if (const auto& origin = unrelated->folder->origin()) {
    return base::concat("history ", unrelated->id, " was restored from ", hex(origin->parent),
                        ", which is not in the archive");
  }
  return base::concat("history ", unrelated->id,
                      " does not say which cluster it was restored from");
}

absl::StatusOr<const ArchiveHistory*> default_history(const ArchiveAccess& access,
                                                      const ArchiveCatalog& catalog,
                                                      const Point& point) {
  const uint64_t unix_ms = point.unix_ms.value_or(UINT64_MAX);
  const ArchiveHistory* history = history_in_use(catalog.histories, unix_ms);
  if (history == nullptr)
    return ask_for_history(access, catalog, why_none_is_in_use(catalog, unix_ms));
  if (point.lsn.has_value()) history = history_with(catalog, *history, *point.lsn);
  if (history == nullptr)
    return ask_for_history(access, catalog, "several histories have that lsn");
  if (catalog.histories.size() == 1 || unix_ms >= history->begun_ms()) return history;
  // The restored cluster may have served without `archive`, or the old one may still have served.
  const uint64_t restored_ms = history->restored_ms();
  if (unix_ms < restored_ms) return history;  // before all histories
  return ask_for_history(
      access, catalog,
      base::concat("history ", history->id, " was restored at ", time_text(restored_ms),
                   ", but is archived only from ", time_text(history->begun_ms())));
}

absl::StatusOr<const ArchiveHistory*> choose_history(const ArchiveAccess& access,
                                                     const ArchiveCatalog& catalog,
                                                     std::string_view id, const Point& point) {
  if (id.empty()) return default_history(access, catalog, point);
  const auto named = histories_meant(access, catalog, id);
  if (!named.ok()) return named.status();
  if (named->size() == 1) return named->front();
  return ask_for_history(access, catalog, base::concat("several histories begin with ", id));
}

absl::Status pass_span(const ArchiveAccess& access, const ArchiveSpan& span, uint64_t unix_ms,
                       MomentSearch& search, base::Progress& progress) {
  const auto has_both_sides = [unix_ms](const ArchiveObject* object) {
    return object->min_ms <= unix_ms && unix_ms < object->max_ms;
  };
  std::deque<ArchiveObject> of_runs;
  ObjectList logs, wanted;
  for (const ArchiveObject* object : span.logs) {
    logs.push_back(object);
    if (!object->is_run() || !has_both_sides(object)) continue;
    const auto listed = list_run(access.store, *object);
    if (!listed.ok()) return listed.status();
    if (listed->empty() || listed->back().to != object->to) continue;  // reading it names the gap
    logs.pop_back();
    for (const ArchiveObject& each : *listed) logs.push_back(&of_runs.emplace_back(each));
  }
  std::ranges::copy_if(logs, std::back_inserter(wanted), has_both_sides);
  progress.begin("restore: looking for the moment", total_bytes(wanted));
  ObjectFetcher fetcher(access, wanted, progress);
  search.pass(span.first().lsn, span.first_ms());
  uint64_t last_ms = span.first_ms();
  for (const ArchiveObject* object : logs) {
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

absl::StatusOr<std::vector<const ArchiveHistory*>> histories_meant(const ArchiveAccess& access,
                                                                   const ArchiveCatalog& catalog,
                                                                   std::string_view history) {
  const auto exact = std::ranges::find(catalog.histories, history, &ArchiveHistory::id);
  if (exact == catalog.histories.end()) return histories_named(access, catalog, history);
  return std::vector{&*exact};
}

std::string choice_text(const ArchiveCatalog& catalog, const ArchiveHistory& chosen) {
  const ArchiveHistory* other = nullptr;
  for (const ArchiveHistory& each : catalog.histories) {
    if (&each == &chosen || each.spans.empty()) continue;
    if (other == nullptr || each.spans.back()->last_ms() > other->spans.back()->last_ms())
      other = &each;
  }
  if (other == nullptr) return "";
  const std::string begun = chosen.begun_ms() == 0 ? ""
                                                   : ", of a restored cluster that began at " +
                                                         time_text(chosen.begun_ms());
  return base::concat(
      "the archive has several histories, and the restore took ", chosen.id, begun,
      ". If that is the wrong one, such as a test, restore again: the newest other is --history ",
      other->id, ", which ends at ", time_text(other->spans.back()->last_ms()));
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
