#include "server/import/first_start.h"

#include <cstdint>
#include <string>
#include <string_view>

#include "base/text.h"
#include "server/engine/host/random_hex.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/persistence/dump_file.h"
#include "server/import/directory_claim.h"
#include "server/import/import.h"
#include "server/import/import_source.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"

namespace kvorum::server {
namespace {

class FirstStart {
 public:
  FirstStart(Host& host, const OptionTable& table, absl::FunctionRef<absl::Status()> may_begin)
      : host_(host),
        may_begin_(may_begin),
        files_(host.file_system()),
        table_(table),
        options_(table.values()),
        data_dir_(storage::without_slashes(options_.data_dir)) {}

  absl::Status run(base::Progress& progress);

 private:
  absl::Status look(bool data_dir_exists);
  absl::Status look_in(const std::string& directory);
  std::string other_data_directory();
  [[nodiscard]] bool found_any() const {
    return !found_.dump.empty() || !found_.append_only.empty();
  }
  [[nodiscard]] const std::string& file_that_counts() const;
  [[nodiscard]] absl::Status ask_which_kind() const;
  absl::Status refuse(const std::string& path, std::string_view why);
  absl::Status import(const std::string& path, base::Progress& progress);
  void warn_unread(const std::string& path, std::string_view why);
  void warn_of_other_names();

  Host& host_;
  const absl::FunctionRef<absl::Status()> may_begin_;
  storage::FileSystem& files_;
  const OptionTable& table_;
  const Options& options_;
  const std::string data_dir_;
  std::string directory_;  // where Redis's files were looked for
  bool guessed_ = false;   // no option has named that directory
  RedisFiles found_;
};

absl::Status FirstStart::run(base::Progress& progress) {
  absl::Status identity =
      files_.open(storage::join_path(data_dir_, storage::kIdentityName), storage::OpenMode::kRead)
          .status();
  // If one of these errors passed, the node might start empty beside files that were not seen.
  if (!identity.ok() && !absl::IsNotFound(identity)) return identity;
  absl::Status listed = files_.list(data_dir_).status();
  if (!listed.ok() && !absl::IsNotFound(listed)) return listed;
  absl::Status looked = look(/*data_dir_exists=*/listed.ok());
  const std::string other_data = other_data_directory();
  if (!other_data.empty()) {
    host_.log(LogLevel::kWarning, base::concat("kvorum's data is not read: ", other_data));
  }
  if (identity.ok()) {
    if (!found_.dump.empty() &&
        find_dump_owner({files_, directory_, options_.dbfilename}) == DumpOwner::kThisServer) {
      host_.log(LogLevel::kInfo, base::concat("the data comes from the log; to restore ",
                                              found_.dump, ", use kvorum-wal import"));
      found_.dump.clear();
    }
    for (const std::string& path : {found_.dump, found_.append_only}) {
      warn_unread(path, base::concat("only a first start imports, and ", data_dir_,
                                     " already has kvorum's data"));
    }
    return absl::OkStatus();
  }
  if (!looked.ok()) return looked;
  if (!other_data.empty()) {
    return absl::FailedPreconditionError(
        base::concat("not starting anew in ", data_dir_, ": kvorum's data is in ", other_data,
                     "; go on with --data-dir ", other_data, ", or move that data away"));
  }
  if (!found_any()) {
    // A Redis that is still running may not have saved yet.
    if (options_.data_dir_is_shared || !options_.import_dir.empty() || guessed_) {
      if (absl::Status status = may_begin_(); !status.ok()) return status;
    }
    warn_of_other_names();
    return absl::OkStatus();
  }
  const std::string& path = file_that_counts();
  const std::string& other = &path == &found_.dump ? found_.append_only : found_.dump;
  // With keys it could not follow its source, and would take writes instead.
  if (!options_.replicaof.empty() && !base::equal_ignoring_case(options_.replicaof[0], "no")) {
    return refuse(path.empty() ? other : path, "with replicaof the data comes from the source");
  }
  // Each node might bring other data, and a node that was wiped would bring back old data.
  if (lists_others(options_)) {
    return refuse(path.empty() ? other : path,
                  "a node with peers imports nothing: run kvorum-wal import for one node, and keep "
                  "Redis's files away from the others");
  }
  if (options_.appendonly.empty() && !other.empty()) return ask_which_kind();
  const std::string_view why = &path == &found_.dump
                                   ? "it is imported only with appendonly yes"
                                   : "with appendonly yes only append-only files are imported";
  if (path.empty()) return refuse(other, why);
  if (!options_.restore_from.empty()) {
    return absl::FailedPreconditionError(
        base::concat("there are two sources of data, restore-from and ", path,
                     ": remove the option, or move Redis's files away"));
  }
  if (absl::Status status = may_begin_(); !status.ok()) return status;
  warn_unread(other, why);
  return import(path, progress);
}

absl::Status FirstStart::look(bool data_dir_exists) {
  if (!options_.import_dir.empty()) {
    const std::string directory = storage::without_slashes(options_.import_dir);
    const absl::Status status = files_.list(directory).status();
    return status.ok() ? look_in(directory) : status;
  }
  absl::Status status = data_dir_exists ? look_in(data_dir_) : absl::OkStatus();
  // Without options Redis keeps its files in the working directory, and kvorum below it.
  const Option& data_dir = *OptionTable::find("data-dir");
  guessed_ = status.ok() && !found_any() && table_.is_default(data_dir) &&
             !table_.has_origin(data_dir) && files_.list(".").ok();
  return guessed_ ? look_in(".") : status;
}

// Where this server has data from a start with other options; empty: nowhere. Starting anew would
// serve Redis's old files again, or nothing. `dir ./` changes nothing for Redis, but moves the data
// directory from ./data to the working directory. And `import-dir` may have been the server's
// `dir`.
std::string FirstStart::other_data_directory() {
  std::string other;
  if (!options_.import_dir.empty() && has_claimed(files_, options_, options_.import_dir)) {
    other = storage::without_slashes(options_.import_dir);
  } else if (options_.data_dir_is_shared) {
    other = storage::join_path(data_dir_, "data");
  } else if (guessed_) {
    other = ".";
  }
  if (other.empty() || other == data_dir_) return {};
  const std::string identity = storage::join_path(other, storage::kIdentityName);
  return files_.open(identity, storage::OpenMode::kRead).ok() ? other : std::string();
}

absl::Status FirstStart::look_in(const std::string& directory) {
  directory_ = directory;
  const auto found = find_redis_files(
      files_, directory, {options_.dbfilename, options_.appenddirname, options_.appendfilename});
  if (found.ok()) found_ = *found;
  return found.status();
}

// Redis's rule. Where appendonly is not said, whichever kind is there counts.
const std::string& FirstStart::file_that_counts() const {
  const bool append_only =
      options_.appendonly.empty() ? found_.dump.empty() : options_.appendonly == "yes";
  return append_only ? found_.append_only : found_.dump;
}

// Redis may have been given appendonly by CONFIG SET, so either kind may be the outdated one.
absl::Status FirstStart::ask_which_kind() const {
  return absl::FailedPreconditionError(
      base::concat("there are two sources of data, ", found_.dump, " and ", found_.append_only,
                   ": set appendonly to no for the first, or to yes for the second"));
}

// Only a first start imports, so starting empty could not be made good by a restart. But a file
// that happens to lie in the working directory stops nobody.
absl::Status FirstStart::refuse(const std::string& path, std::string_view why) {
  if (guessed_) {
    warn_unread(path, why);
    return may_begin_();
  }
  return absl::FailedPreconditionError(base::concat("not starting empty beside ", path, ": ", why,
                                                    "; to start empty, move it away"));
}

absl::Status FirstStart::import(const std::string& path, base::Progress& progress) {
  ImportOptions import = first_import_options(host_, table_);
  import.to_is_shared |= directory_ == data_dir_;
  host_.log(LogLevel::kInfo, base::concat("first start: importing ", path));
  const absl::StatusOr<ImportSource> source =
      path == found_.dump ? ImportSource{ImportSource::Kind::kUnknown, {path}}
                          : append_only_source(files_, path);
  ImportReport report;
  const absl::Status status =
      source.ok() ? import_source(files_, *source, import, progress, report) : source.status();
  progress.clear();
  for (const std::string& line : report.unsupported_lines()) {
    host_.log(LogLevel::kError, base::concat("the import does not support this: ", line));
  }
  if (!status.ok()) {
    std::string message = base::concat("Redis's data cannot be imported: ", status.message());
    if (message.ends_with(kSkipHint)) {
      message += base::concat(": kvorum-wal import --skip-unsupported ", path, " ", data_dir_);
    }
    return {status.code(), message};
  }
  if (report.facts.module_parts > 0) report.warn(path + ": data of modules was left out");
  if (report.facts.aof_base && path == found_.dump) {
    report.warn(path + ": the base of an append-only file, without the later writes");
  }
  for (const std::string& warning : report.warnings) {
    host_.log(LogLevel::kWarning, base::concat("note on the import: ", warning));
  }
  host_.log(LogLevel::kInfo,
            base::concat("imported ", report.keys(), " keys and ", report.libraries, " libraries; ",
                         report.expired_keys(), " keys had expired"));
  return absl::OkStatus();
}

void FirstStart::warn_unread(const std::string& path, std::string_view why) {
  if (path.empty()) return;
  host_.log(LogLevel::kWarning, base::concat("Redis's data is not read: ", path, ": ", why));
}

// They may belong to another server that shares the directory, or an option is missing.
void FirstStart::warn_of_other_names() {
  if (directory_.empty()) return;
  const auto names = files_.list(directory_);
  if (!names.ok()) return;
  for (const std::string& name : *names) {
    const std::string path = storage::join_path(directory_, name);
    const bool of_redis = base::ends_with_ignoring_case(name, ".rdb") ||
                          base::ends_with_ignoring_case(name, ".aof") ||
                          name == options_.appenddirname || name == RedisFileNames().aof_directory;
    if (!of_redis) continue;
    warn_unread(path,
                base::concat("dbfilename, appenddirname and appendfilename name other files; to "
                             "import it, correct these options, and discard kvorum's data in ",
                             data_dir_,
                             " (docs/migrate/importing.md, Importing again). Keep Redis's files"));
  }
}

}  // namespace

ImportOptions first_import_options(Host& host, const OptionTable& table) {
  ImportOptions import;
  import.to = storage::without_slashes(table.values().data_dir);
  import.to_is_shared = table.values().data_dir_is_shared;
  import.first_start = true;
  import.settings = table;
  import.now_ms = static_cast<uint64_t>(host.wall_us()) / 1000;
  import.incarnation = random_id(host);
  import.hash_seed = host.random();
  return import;
}

absl::Status import_at_first_start(Host& host, const OptionTable& options, base::Progress& progress,
                                   absl::FunctionRef<absl::Status()> may_begin) {
  return FirstStart(host, options, may_begin).run(progress);
}

}  // namespace kvorum::server
