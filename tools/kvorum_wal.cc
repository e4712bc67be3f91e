// kvorum-wal: shows, verifies, compares and restores what data directories and archives hold,
// without changing them.
#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <memory>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "base/build.h"
#include "base/progress.h"
#include "base/text.h"
#include "server/import/import.h"
#include "server/import/import_source.h"
#include "storage/disk/posix_file_system.h"
#include "storage/log/directory_files.h"
#include "storage/log/orphan_file.h"
#include "storage/log/segment.h"
#include "storage/restore/archive_point.h"
#include "tools/archive_check.h"
#include "tools/archive_input.h"
#include "tools/archive_stats.h"
#include "tools/arguments.h"
#include "tools/change_search.h"
#include "tools/connection_string.h"
#include "tools/directory_check.h"
#include "tools/export.h"
#include "tools/help.h"
#include "tools/import_output.h"
#include "tools/json.h"
#include "tools/live_directory.h"
#include "tools/log_diff.h"
#include "tools/log_walk.h"
#include "tools/print.h"
#include "tools/recover/recover.h"
#include "tools/recover/report.h"
#include "tools/restore.h"
#include "tools/segment_dump.h"
#include "tools/stats.h"

namespace kvorum::tools {
namespace {

constexpr int kGood = 0;
constexpr int kDamaged = 1;
constexpr int kUnusable = 2;

void print_warning(std::string_view text) {
  std::fprintf(stderr, "kvorum-wal: %.*s\n", static_cast<int>(text.size()), text.data());
}

std::string json_error(const absl::Status& status) {
  return JsonObject().text("error", base::view(status.message())).str();
}

bool is_snapshot(const std::string& path) { return base::ends_with_ignoring_case(path, ".kvs"); }

bool is_directory(const std::string& path) {
  std::error_code error;
  return std::filesystem::is_directory(path, error);
}

int64_t unix_now_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

storage::Incarnation random_incarnation() {
  std::random_device random;
  storage::Incarnation incarnation;
  for (uint8_t& byte : incarnation) byte = static_cast<uint8_t>(random());
  return incarnation;
}

class Tool {
 public:
  explicit Tool(Arguments arguments)
      : arguments_(std::move(arguments)),
        progress_(base::has_place_for_bar(arguments_.command == "dump" ||
                                          arguments_.command == "recover")) {}

  int run();

 private:
  // Prints an error to standard error. Returns the exit status.
  int report(const absl::Status& status);
  // The same, and with --json also prints an object with the error: for commands that have no other
  // object to put it into.
  int finish(const absl::Status& status);
  void warn(std::string_view text);
  [[nodiscard]] absl::Status refuse_misplaced_remotes() const;
  // dump and stats with a filter.
  int search();
  absl::Status search_path(const std::string& path, LogVisitor& visitor);
  LogWalk log_walk(LogVisitor& visitor);
  int dump(const std::string& path);
  int dump_directory(const std::string& directory);
  absl::Status dump_log_file(const std::string& path);
  // Null: `path` is no archive, which is an error with --history.
  absl::StatusOr<std::unique_ptr<ArchiveInput>> open_archive(const std::string& path);
  int verify(const std::string& path);
  int print_verdict(const std::string& path, const std::vector<std::string>& lines,
                    const absl::Status& status);
  absl::Status verify_file(const std::string& path,
                           const std::function<void(std::string_view)>& line);
  absl::StatusOr<SegmentSummary> walk(const std::string& path, LogVisitor& visitor);
  int stats();
  absl::Status print_archive_stats(ArchiveInput& archive);
  int diff();
  [[nodiscard]] RestoreOptions restore_options(const std::string& from) const;
  void warn_about_input(const RestoreReport& input);
  int restore_or_export();
  int recover();
  int import();

  const Arguments arguments_;
  base::Progress progress_;
  const std::unique_ptr<storage::FileSystem> files_ =
      storage::make_posix_file_system(print_warning);
};

int Tool::report(const absl::Status& status) {
  progress_.clear();
  if (status.ok()) return kGood;
  const std::string message(status.message());
  std::fprintf(stderr, "kvorum-wal: %s\n", message.c_str());
  return absl::IsDataLoss(status) ? kDamaged : kUnusable;
}

int Tool::finish(const absl::Status& status) {
  const int result = report(status);
  if (arguments_.json && !status.ok()) print_line(json_error(status));
  return result;
}

void Tool::warn(std::string_view text) {
  progress_.clear();
  print_warning(base::concat("warning: ", text));
}

// Taken for a file name, a connection string would appear in messages with its secret.
absl::Status Tool::refuse_misplaced_remotes() const {
  const std::string& command = arguments_.command;
  const client::ServerOptions& server = arguments_.server;
  std::vector<std::string> words = arguments_.snapshots;
  words.insert(words.end(), {arguments_.to, server.password_file, server.ca_file,
                             server.certificate_file, server.key_file});
  if (command == "import") words = arguments_.paths;
  if (command == "export" || command == "recover") words.push_back(arguments_.paths[1]);
  for (const std::string& word : words) {
    if (!may_have_secret(word) || is_directory(word) || files_->id_of(word).ok()) continue;
    return absl::InvalidArgumentError(
        base::concat(without_secret(word), ": ", command,
                     " takes no remote or URL in this place; begin a path with ./"));
  }
  return absl::OkStatus();
}

int Tool::run() {
  const std::string& command = arguments_.command;
  if (const absl::Status status = refuse_misplaced_remotes(); !status.ok()) return finish(status);
  if ((command == "dump" || command == "stats") && !arguments_.filter().is_everything()) {
    return search();
  }
  if (command == "recover") return recover();
  if (command == "stats") return stats();
  if (command == "diff") return diff();
  if (command == "restore" || command == "export") return restore_or_export();
  if (command == "import") return import();
  int result = kGood;
  for (const std::string& path : arguments_.paths) {
    result = std::max(result, command == "dump" ? dump(path) : verify(path));
  }
  return result;
}

int Tool::search() {
  using Listing = ChangeSearch::Listing;
  const bool lists = arguments_.command == "dump";
  const Listing listing = arguments_.json ? Listing::kJson : Listing::kText;
  int result = kGood;
  for (const std::string& path : arguments_.paths) {
    // An lsn means something only with its log, and each shard has its own.
    const std::string shown = without_secret(path);
    if (arguments_.paths.size() > 1) {
      print_line(arguments_.json ? JsonObject().text("path", shown).str() : "path " + shown);
    }
    ChangeSearch search(arguments_.filter(), lists ? listing : Listing::kNone);
    absl::Status status = search_path(path, search);
    if (status.ok()) status = search.check_window(static_cast<uint64_t>(unix_now_ms()));
    const int outcome = finish(status);
    result = std::max(result, outcome);
    if (outcome == kUnusable) continue;
    if (!lists) print_line(arguments_.json ? search.json().str() : search.text());
    if (lists && search.found_nothing()) print_warning(base::concat(shown, ": ", search.text()));
  }
  return result;
}

absl::Status Tool::search_path(const std::string& path, LogVisitor& visitor) {
  const auto archive = open_archive(path);
  if (!archive.ok()) return archive.status();
  if (*archive != nullptr) return walk_archive(**archive, arguments_.history, log_walk(visitor));
  if (is_directory(path)) return walk_directory(*files_, path, log_walk(visitor));
  if (is_snapshot(path)) return absl::InvalidArgumentError(path + ": a snapshot has no changes");
  return walk(path, visitor).status();
}

LogWalk Tool::log_walk(LogVisitor& visitor) {
  return {arguments_.filter().window, visitor, progress_,
          [this](std::string_view text) { warn(text); }};
}

int Tool::dump(const std::string& path) {
  const auto archive = open_archive(path);
  if (!archive.ok()) return finish(archive.status());
  if (*archive != nullptr) {
    const auto printer = make_printer(arguments_.json);
    return finish(walk_archive(**archive, arguments_.history, log_walk(*printer)));
  }
  if (is_directory(path)) return dump_directory(path);
  if (!is_snapshot(path)) return finish(dump_log_file(path));
  return finish(absl::InvalidArgumentError(
      base::concat(path, ": a snapshot; dump shows segments, verify checks both")));
}

// The segments, then what was orphaned.
int Tool::dump_directory(const std::string& directory) {
  const auto names = files_->list(directory);
  if (!names.ok()) return finish(names.status());
  std::vector<std::string> chosen;
  for (const std::string& name : *names) {
    if (storage::parse_segment_file_name(name).has_value()) chosen.push_back(name);
  }
  for (const std::string& name : *names) {
    if (storage::is_orphan_file_name(name)) chosen.push_back(name);
  }
  int result = kGood;
  for (const std::string& name : chosen) {
    const std::string path = storage::join_path(directory, name);
    const absl::Status status = dump_log_file(path);
    if (!status.ok() && is_gone(*files_, path)) {
      print_warning(base::concat("warning: ", path,
                                 " was retired meanwhile; its records may be missing here"));
    } else {
      result = std::max(result, finish(status));
    }
  }
  if (!chosen.empty()) return result;
  return finish(absl::NotFoundError(base::concat(directory, ": no segments")));
}

absl::Status Tool::dump_log_file(const std::string& path) {
  print_line(arguments_.json ? JsonObject().text("file", path).str() : "file " + path);
  return walk(path, *make_printer(arguments_.json)).status();
}

absl::StatusOr<SegmentSummary> Tool::walk(const std::string& path, LogVisitor& visitor) {
  const std::string_view name = std::string_view(path).substr(path.find_last_of('/') + 1);
  return storage::is_orphan_file_name(name) ? walk_orphan_file(*files_, path, visitor, progress_)
                                            : walk_segment(*files_, path, visitor, progress_);
}

absl::StatusOr<std::unique_ptr<ArchiveInput>> Tool::open_archive(const std::string& path) {
  auto archive = ArchiveInput::open(*files_, path);
  if (!archive.ok() || *archive != nullptr || arguments_.history.empty()) return archive;
  return absl::FailedPreconditionError(
      base::concat(path, ": not an archive, so --history does not apply"));
}

int Tool::verify(const std::string& path) {
  std::vector<std::string> lines;
  const auto line = [&lines](std::string_view text) { lines.emplace_back(text); };
  const auto archive = open_archive(path);
  if (!archive.ok()) return finish(archive.status());
  const LogWindow window = arguments_.filter().window;
  if (*archive != nullptr) {
    const auto access = (*archive)->access();
    const absl::Status status =
        access.ok() ? verify_archive(*access, arguments_.history, line, progress_, window)
                    : access.status();
    return print_verdict((*archive)->store().shown(), lines, status);
  }
  if (!window.is_everything()) {
    return finish(absl::FailedPreconditionError(
        base::concat(path, ": not an archive, so verify takes no --since, --until or --before")));
  }
  const absl::Status status = read_until_stable(*files_, {path}, [&](std::string& warnings) {
    lines.clear();
    return is_directory(path) ? verify_directory(*files_, path, line, warnings, progress_)
                              : verify_file(path, line);
  });
  if (absl::IsAborted(status)) lines.clear();
  return print_verdict(path, lines, status);
}

int Tool::print_verdict(const std::string& path, const std::vector<std::string>& lines,
                        const absl::Status& status) {
  progress_.clear();
  JsonList found;
  for (const std::string& text : lines) {
    if (arguments_.json) {
      found.text(text);
    } else {
      print_line(text);
    }
  }
  if (arguments_.json) {
    JsonObject object;
    object.text("path", path).flag("sound", status.ok()).json("found", found);
    if (!status.ok()) object.text("error", base::view(status.message()));
    print_line(object.str());
  }
  return report(status);
}

absl::Status Tool::verify_file(const std::string& path,
                               const std::function<void(std::string_view)>& line) {
  if (is_snapshot(path)) {
    const auto snapshot = verify_snapshot(*files_, path, progress_);
    if (!snapshot.ok()) return snapshot.status();
    line(base::concat(path, ": ok, up to lsn ", snapshot->info.position.lsn.value(), ", ",
                      snapshot->info.client_keys(), " keys, term ",
                      snapshot->info.position.term.value()));
    return absl::OkStatus();
  }
  LogVisitor nobody;
  const auto segment = walk(path, nobody);
  if (!segment.ok()) return segment.status();
  line(base::concat(path, ": ok, ", segment->frames, " frames, ", segment->records,
                    " records, valid up to offset ", segment->end, " of ", segment->file_bytes,
                    " (", segment->tail, ")"));
  return absl::OkStatus();
}

absl::Status Tool::print_archive_stats(ArchiveInput& archive) {
  if (arguments_.paths.size() > 1) {
    return absl::InvalidArgumentError("stats takes an archive only by itself");
  }
  const auto access = archive.access();
  if (!access.ok()) return access.status();
  const auto catalog = storage::read_archive_catalog(*access);
  if (!catalog.ok()) return catalog.status();
  const auto histories = storage::histories_named(*access, *catalog, arguments_.history);
  if (!histories.ok()) return histories.status();
  print_line(arguments_.json ? archive_stats_json(*histories).str()
                             : archive_stats_text(*histories));
  return absl::OkStatus();
}

int Tool::stats() {
  for (const std::string& path : arguments_.paths) {
    const auto archive = open_archive(path);
    if (!archive.ok()) return finish(archive.status());
    if (*archive != nullptr) return finish(print_archive_stats(**archive));
  }
  Stats stats;
  std::string errors;
  int result = kGood;
  for (const std::string& path : arguments_.paths) {
    const absl::Status status = stats.add(*files_, path, is_directory(path), progress_);
    result = std::max(result, report(status));
    if (!status.ok()) errors += base::concat(errors.empty() ? "" : "; ", status.message());
  }
  if (arguments_.json) {
    JsonObject object = result == kUnusable ? JsonObject() : stats.json();
    if (!errors.empty()) object.text("error", errors);
    print_line(object.str());
  } else if (result != kUnusable) {
    print_line(stats.text());
  }
  return result;
}

int Tool::diff() {
  const auto found = diff_logs(*files_, {arguments_.paths[0], arguments_.paths[1]}, progress_,
                               {arguments_.history, arguments_.filter().window});
  if (!found.ok()) return finish(found.status());
  for (const std::string& gap : found->gaps) warn(gap);
  print_line(arguments_.json ? found->json() : found->text());
  return found->impossible() ? kDamaged : kGood;
}

RestoreOptions Tool::restore_options(const std::string& from) const {
  RestoreOptions options;
  options.from = from;
  options.snapshots = arguments_.snapshots;
  options.history = arguments_.history;
  options.until = arguments_.until;
  options.rejoin = arguments_.rejoin;
  options.incarnation = random_incarnation();
  options.now_ms = static_cast<uint64_t>(unix_now_ms());
  return options;
}

void Tool::warn_about_input(const RestoreReport& input) {
  progress_.clear();
  for (const std::string& warning : {input.history_warning, input.lost_end}) {
    if (!warning.empty()) warn(warning);
  }
  if (input.input_ends_early) {
    warn(base::concat("the input reaches only ", storage::time_text(input.unix_ms), ", not ",
                      arguments_.until.text(), ": any writes between these times are missing"));
  }
  for (const std::string& damage : input.passed_over) print_warning("passed over: " + damage);
}

int Tool::recover() {
  std::signal(SIGPIPE, SIG_IGN);  // a closed connection is opened again
  client::ServerOptions server = arguments_.server;
  server.address = arguments_.paths[1];
  ClusterClient cluster(server, std::chrono::seconds(arguments_.timeout_s),
                        [this](std::string_view text) {
                          progress_.clear();
                          print_warning(text);
                        });
  // First, so that a wrong password does not cost a long download.
  if (const absl::Status status = cluster.open(); !status.ok()) return finish(status);
  const auto data = restore_data(*files_, restore_options(arguments_.paths[0]), progress_);
  if (!data.ok()) return finish(data.status());
  warn_about_input(data->report);
  const bool from_node =
      files_->id_of(storage::join_path(arguments_.paths[0], storage::kIdentityName)).ok();
  if (from_node && !arguments_.dry_run) cluster.keep(data->report.position.lsn.value());
  const RecoverOptions options{.keys = arguments_.keys,
                               .replace = arguments_.replace,
                               .keep_expired = arguments_.keep_expired,
                               .dry_run = arguments_.dry_run};
  const auto show = [&](const RecoveredKey& key) {
    print_recovered_key(key, options.dry_run, arguments_.json);
  };
  RecoverCounts counts;
  const absl::Status status = recover_keys(*data, options, cluster, show, progress_, counts);
  progress_.clear();
  print_recovery_sums(data->report, options, counts, status, arguments_.json);
  std::fflush(stdout);  // the error comes last
  return report(status);
}

int Tool::restore_or_export() {
  const bool exports = arguments_.command == "export";
  RestoreOptions options = restore_options(exports ? arguments_.paths[0] : arguments_.from);
  options.to = exports ? arguments_.paths[1] : arguments_.to;
  const auto reader =
      arguments_.valkey ? storage::RdbReaderKind::kValkey : storage::RdbReaderKind::kRedis;
  const auto done = exports ? export_rdb(*files_, options, reader, progress_, arguments_.keys)
                            : restore(*files_, options, progress_);
  if (!done.ok()) return finish(done.status());
  warn_about_input(*done);
  JsonList passed_over;
  for (const std::string& damage : done->passed_over) passed_over.text(damage);
  const uint64_t lsn = done->position.lsn.value();
  if (arguments_.json) {
    JsonObject object;
    object.text(exports ? "file" : "directory", options.to).number("lsn", lsn);
    object.number("term", done->position.term.value()).number("unix_ms", done->unix_ms);
    object.number("snapshot_lsn", done->base.value()).number("records", done->records);
    object.number("keys", done->keys).number("bytes", done->bytes);
    object.number("commit", done->commit.value()).json("passed_over", passed_over);
    if (!done->history.empty()) object.text("history", done->history);
    print_line(object.str());
    return kGood;
  }
  print_line(base::concat(options.to, exports ? ": exported" : ": restored", " up to lsn ", lsn,
                          " of term ", done->position.term.value(), ", of ",
                          storage::time_text(done->unix_ms), ": ", done->keys, " keys, from ",
                          done->base.value() == 0
                              ? std::string("the log's beginning")
                              : base::concat("the snapshot of lsn ", done->base.value()),
                          " and ", done->records, " records"));
  if (!done->history.empty()) print_line("the history was " + done->history);
  if (done->commit < done->position.lsn) {
    print_line(base::concat("the log marks records as committed only up to lsn ",
                            done->commit.value(),
                            "; later writes may never have been acknowledged"));
  }
  return kGood;
}

int Tool::import() {
  server::ImportOptions options;
  if (arguments_.paths.size() > 1) options.to = arguments_.paths[1];
  CHECK(options.settings
            .set(*server::OptionTable::find("databases"), std::to_string(storage::kMaxDatabases))
            .ok());
  options.dry_run = arguments_.dry_run;
  options.skip_unsupported = arguments_.skip_unsupported;
  options.keep_expired = arguments_.keep_expired;
  options.now_ms = unix_now_ms();
  options.incarnation = random_incarnation();
  std::random_device random;
  options.hash_seed = uint64_t{random()} << 32 | random();
  server::ImportReport report;
  const auto source = server::source_at(*files_, arguments_.paths[0]);
  const absl::Status status =
      source.ok() ? server::import_source(*files_, *source, options, progress_, report)
                  : source.status();
  progress_.clear();
  if (arguments_.json) {
    print_line(import_json(report, status));
  } else if (const std::string text = import_text(report); !text.empty()) {
    print_line(text);
    if (report.snapshot_bytes != 0) {
      print_line(base::concat(options.to, ": ", report.keys(), " keys imported"));
    }
  }
  return this->report(status);
}

int main_with(const std::vector<std::string>& words) {
  const auto arguments = parse_arguments(words);
  if (!arguments.ok()) {
    const bool json = std::find(words.begin(), words.end(), "--json") != words.end();
    if (json) print_line(json_error(arguments.status()));
    const std::string message(arguments.status().message());
    std::fprintf(stderr, "kvorum-wal: %s\n%s", message.c_str(), usage_text().c_str());
    return kUnusable;
  }
  if (arguments->version) {
    print_line(
        base::concat("kvorum-wal ", base::built_release(), " commit ", base::built_commit()));
    return kGood;
  }
  if (!arguments->help) return Tool(*arguments).run();
  std::fputs(help_text(arguments->command).c_str(), stdout);
  return kGood;
}

}  // namespace
}  // namespace kvorum::tools

int main(int argc, char** argv) {
  return kvorum::tools::main_with(std::vector<std::string>(argv + 1, argv + argc));
}
