#include "server/import/repeated_restore.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/text.h"
#include "storage/archive/archive.h"
#include "storage/log/directory_files.h"

namespace kvorum::server {
namespace {

using storage::ArchiveHistory;

// The catalog of the archive that this cluster writes to. Empty if restore-from names it too.
absl::StatusOr<storage::ArchiveCatalog> read_own_archive(storage::FileSystem& files,
                                                         const Options& options) {
  if (options.archive.empty() || options.archive == options.restore_from)
    return storage::ArchiveCatalog();
  const auto location = storage::parse_archive_location(options.archive);
  if (!location.ok()) return location.status();
  const auto store = storage::open_archive_store(files, *location);
  auto catalog =
      storage::read_archive_catalog({*store, files, storage::without_slashes(options.data_dir)});
  if (catalog.ok()) return catalog;
  if (absl::IsNotFound(catalog.status())) return storage::ArchiveCatalog();
  return absl::Status(catalog.status().code(),
                      base::concat("the store of the option archive may have newer data, and "
                                   "cannot be read: ",
                                   catalog.status().message()));
}

// True if a restore with these options may have begun `history`, and it has more than `point`.
bool continues_restore(const Options& options, const std::vector<ArchiveHistory>& all,
                       const ArchiveHistory& history, const storage::ArchivePoint& point) {
  const auto& origin = history.folder->origin();
  if (!origin.has_value() || history.spans.empty() || history.tip().lsn <= origin->last.lsn)
    return false;
  // The end of a history moves if its cluster has run for a while after the restore.
  if (options.restore_until.empty()) return origin->parent == point.history->folder->incarnation();
  return origin->last.lsn == point.lsn && storage::writer_of(all, history, point.lsn) ==
                                              storage::writer_of(all, *point.history, point.lsn);
}

}  // namespace

std::string history_to_restore(const Options& options) {
  return options.restore_history.substr(0, options.restore_history.find(':'));
}

std::string advice_on_discarding(const storage::ArchiveCatalog& catalog) {
  std::string advice;
  for (const ArchiveHistory& parent : catalog.histories) {
    std::string discarded;
    for (const ArchiveHistory& each : catalog.histories) {
      const auto& origin = each.folder->origin();
      if (origin.has_value() && origin->parent == parent.folder->incarnation())
        discarded += base::concat(":", each.id);
    }
    if (discarded.empty()) continue;
    advice += base::concat("\nTo take history ", parent.id,
                           " and leave out what was restored from it, set restore-history to ",
                           parent.id, discarded);
  }
  return advice;
}

absl::Status check_not_repeated(storage::FileSystem& files, const Options& options,
                                const storage::ArchiveCatalog& catalog,
                                const storage::ArchivePoint& point) {
  const auto own = read_own_archive(files, options);
  if (!own.ok()) return own.status();
  std::vector<ArchiveHistory> all = catalog.histories;
  for (const ArchiveHistory& each : own->histories) {
    if (!std::ranges::contains(all, each.id, &ArchiveHistory::id)) all.push_back(each);
  }
  // Without these options, the restore has already chosen the history in use among the catalog's.
  const bool chosen = !options.restore_until.empty() || !options.restore_history.empty();
  std::vector<std::string> discarded = absl::StrSplit(options.restore_history, ':');
  discarded.erase(discarded.begin());
  std::string choice = point.history->id, newer;
  bool is_elsewhere = false;
  for (size_t i = chosen ? 0 : catalog.histories.size(); i < all.size(); ++i) {
    if (!continues_restore(options, all, all[i], point)) continue;
    choice += base::concat(":", all[i].id);
    if (std::ranges::contains(discarded, all[i].id)) continue;
    newer += base::concat(newer.empty() ? "" : ", and ", "history ", all[i].id, " goes on to ",
                          storage::time_text(all[i].spans.back()->last_ms()));
    is_elsewhere |= i >= catalog.histories.size();
  }
  if (newer.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(base::concat(
      "this restore was done before, and ", newer, ". To restore the newest data, ",
      is_elsewhere ? "set restore-from to the value of archive, and " : "",
      "remove restore-until and restore-history. To go back and leave that data out, set "
      "restore-history to ",
      choice));
}

}  // namespace kvorum::server
