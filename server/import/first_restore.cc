#include "server/import/first_restore.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/str_replace.h"
#include "base/text.h"
#include "server/engine/host/random_hex.h"
#include "server/engine/options/cluster_options.h"
#include "server/import/directory_claim.h"
#include "server/import/first_start.h"
#include "server/import/import.h"
#include "server/import/repeated_restore.h"
#include "storage/archive/archive.h"
#include "storage/log/directory_files.h"
#include "storage/log/import_directory.h"
#include "storage/log/segment.h"
#include "storage/restore/archive_restore.h"

namespace kvorum::server {
namespace {

// REQUIRES: the directory has no identity.
absl::Status discard_interrupted_restore(storage::FileSystem& files, const Options& options) {
  const std::string mark = storage::join_path(options.data_dir, storage::kImportingName);
  absl::Status status = files.open(mark, storage::OpenMode::kRead).status();
  if (!status.ok()) return absl::IsNotFound(status) ? absl::OkStatus() : status;
  storage::ImportDirectory directory(files, options.data_dir, /*first_start=*/true);
  status = directory.begin(options.data_dir_is_shared);
  return status.ok() ? directory.discard() : status;
}

absl::StatusOr<storage::ArchiveRestoreOptions> what_to_restore(Host& host, const Options& options) {
  storage::ArchiveRestoreOptions what;
  what.now_ms = static_cast<uint64_t>(host.wall_us() / 1000);
  what.history = history_to_restore(options);
  what.check_point = [&host, &options](const storage::ArchiveCatalog& catalog,
                                       const storage::ArchivePoint& point) {
    return check_not_repeated(host.file_system(), options, catalog, point);
  };
  what.advise_on_choice = advice_on_discarding;
  if (options.restore_until.empty()) return what;
  const absl::StatusOr<storage::Point> until = storage::parse_point(options.restore_until);
  if (!until.ok()) return until.status();
  // Left set, it would later cut off the restored cluster's own history at that time.
  if (until->unix_ms.value_or(0) > what.now_ms) {
    return absl::InvalidArgumentError(
        base::concat("restore-until is in the future, as it is ", storage::time_text(what.now_ms),
                     " now: to restore all that is archived, remove the option"));
  }
  what.until = *until;
  return what;
}

// REQUIRES: `directory` has begun.
absl::StatusOr<storage::RestoreReport> fill_restored_directory(Host& host, const Options& options,
                                                               storage::ArchiveStore& store,
                                                               storage::ImportDirectory& directory,
                                                               base::Progress& progress) {
  const auto what = what_to_restore(host, options);
  if (!what.ok()) return what.status();
  const storage::Incarnation incarnation = random_id(host);
  const storage::ArchiveAccess access{store, host.file_system(),
                                      storage::without_slashes(options.data_dir)};
  const auto restored = storage::restore_archive_files(access, *what, incarnation, progress);
  absl::Status status = restored.status();
  if (status.ok()) status = write_claim(access.files, options);
  if (status.ok()) status = directory.finish(restored->identity);
  if (!status.ok()) return status;
  return restored->report;
}

// A place that does not exist is no answer: its name may be mistyped, or its disk not mounted.
absl::StatusOr<bool> has_history(storage::ArchiveStore& store) {
  const auto names = store.list_folders();
  if (absl::IsNotFound(names.status())) {
    return absl::NotFoundError(
        base::concat(names.status().message(), "; to start empty, create it first"));
  }
  if (!names.ok()) return names.status();
  bool found = std::ranges::any_of(*names, [](const std::string& name) {
    return storage::parse_archive_folder_name(name).has_value();
  });
  if (found) return true;
  // A backup or a history's own folder was named by mistake. The restore says that.
  absl::Status status =
      store.list("", storage::ArchiveStore::Depth::kFolder,
                 [&](std::string_view name, uint64_t) { found |= name.ends_with(".kvs"); });
  if (status.ok() && !found) status = store.check_password();
  if (!status.ok()) return status;
  return found;
}

// As an import of nothing. Other nodes with restore-from join only a founder that brings data.
absl::Status start_empty(Host& host, const OptionTable& table, base::Progress& progress) {
  ImportReport report;
  return import_source(host.file_system(), {ImportSource::Kind::kManifest, {}},
                       first_import_options(host, table), progress, report);
}

// The library's advice names the flags of kvorum-wal.
std::string with_server_flags(std::string_view text) {
  return absl::StrReplaceAll(
      std::string(text), {{"--until ", "--restore-until "}, {"--history ", "--restore-history "}});
}

absl::Status cannot_restore(const absl::Status& status) {
  const std::string text = with_server_flags(base::view(status.message()));
  return {status.code(), base::concat("the archive cannot be restored: ", text)};
}

void log_restore_report(Host& host, const Options& options, const storage::RestoreReport& report) {
  const std::string reached = storage::time_text(report.unix_ms);
  for (const std::string& damage : report.passed_over) {
    host.log(LogLevel::kWarning,
             base::concat("the restore has skipped a damaged or incomplete object: ", damage));
  }
  if (!report.history_warning.empty()) {
    host.log(LogLevel::kWarning, with_server_flags(report.history_warning));
  }
  if (report.input_ends_early) {
    host.log(LogLevel::kWarning,
             base::concat("the archive reaches only ", reached, ", not ", options.restore_until,
                          ": any writes between these times are missing"));
  }
  host.log(LogLevel::kInfo,
           base::concat("restored ", report.keys, " keys of history ", report.history,
                        ", up to lsn ", report.position.lsn.value(), " of ", reached));
}

}  // namespace

absl::StatusOr<std::unique_ptr<storage::ArchiveStore>> prepare_first_restore(Host& host,
                                                                             const Options& options,
                                                                             bool founder) {
  if (options.restore_from.empty()) return nullptr;
  storage::FileSystem& files = host.file_system();
  const auto identity = storage::read_identity(files, storage::without_slashes(options.data_dir));
  if (!identity.ok() && !absl::IsNotFound(identity.status())) return identity.status();
  if (identity.ok() && storage::is_member(*identity)) {
    host.log(LogLevel::kInfo,
             base::concat("restore-from is ignored: ", options.data_dir, " already has data"));
    return nullptr;
  }
  if (lists_others(options) && !founder) {
    if (identity.ok()) return nullptr;
    if (absl::Status status = discard_interrupted_restore(files, options); !status.ok()) {
      return status;
    }
    return nullptr;
  }
  // With keys it could not follow its source, and would take writes instead.
  if (!options.replicaof.empty() && !base::equal_ignoring_case(options.replicaof[0], "no")) {
    return absl::FailedPreconditionError(
        "there are two sources of data, restore-from and replicaof: remove one of the options");
  }
  const auto location = storage::parse_archive_location(options.restore_from);
  if (!location.ok()) return location.status();
  return storage::open_archive_store(files, *location);
}

absl::Status restore_at_first_start(Host& host, const OptionTable& table,
                                    storage::ArchiveStore& store, base::Progress& progress) {
  const Options& options = table.values();
  store.retry_reads([&](std::string_view line) {
    progress.clear();
    host.log(LogLevel::kWarning, base::concat("the restore waits: ", line));
  });
  // With a moment or a history given, the operator expects data.
  if (options.restore_optional && options.restore_until.empty() &&
      options.restore_history.empty()) {
    const absl::StatusOr<bool> found = has_history(store);
    if (!found.ok()) return cannot_restore(found.status());
    if (!*found) {
      host.log(LogLevel::kWarning,
               base::concat("starting empty, as the archive has no history: ", store.shown()));
      return start_empty(host, table, progress);
    }
  }
  host.log(LogLevel::kInfo, base::concat("first start: restoring from ", store.shown()));
  storage::ImportDirectory directory(host.file_system(), options.data_dir, /*first_start=*/true);
  absl::Status status = directory.begin(options.data_dir_is_shared);
  if (status.ok()) {
    const auto report = fill_restored_directory(host, options, store, directory, progress);
    progress.clear();
    status = report.status();
    if (report.ok()) log_restore_report(host, options, *report);
  }
  if (status.ok()) return status;
  directory.discard().IgnoreError();  // the next start removes what stays
  return cannot_restore(status);
}

}  // namespace kvorum::server
