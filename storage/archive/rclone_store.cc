#include "storage/archive/rclone_store.h"

#include <algorithm>
#include <initializer_list>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "storage/archive/object_name.h"
#include "storage/archive/posix_program.h"
#include "storage/archive/rclone_messages.h"
#include "storage/disk/whole_file.h"
#include "storage/log/segment.h"

namespace kvorum::storage {
namespace {

// The location goes into the environment, as an alias. Among the arguments, every user of the
// machine could read its credentials.
constexpr std::string_view kAlias = "kvorum_archive_alias:";
constexpr std::string_view kAliasVariable = "RCLONE_CONFIG_KVORUM_ARCHIVE_ALIAS_";

constexpr int kRcloneNoDirectory = 3;
constexpr int kRcloneNoFile = 4;

constexpr size_t kCheckers = 32;

// As variables, because an rclone that lacks one of these flags would refuse it.
constexpr std::string_view kRcloneSettings[] = {
    // A temporary file would get a shortened name, which nobody prunes.
    "RCLONE_INPLACE=true",
    // Credentials may have rights on objects only.
    "RCLONE_GCS_NO_CHECK_BUCKET=true", "RCLONE_AZUREBLOB_NO_CHECK_CONTAINER=true",
    // The server would read a snapshot again, silently, for longer than --timeout. SSH checks the
    // transfer, and our own checksums the rest.
    "RCLONE_SFTP_DISABLE_HASHCHECK=true"};

bool is_whole_object(std::string_view name, uint64_t bytes) {
  const std::optional<ArchiveObject> object = parse_object_name({}, name);
  return object.has_value() && object->bytes == bytes;
}

std::string one_per_line(std::span<const std::string> names) {
  std::string lines;
  for (const std::string& name : names) lines += name + "\n";
  return lines;
}

absl::Status unless_not_found(const absl::Status& status) {
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

class RcloneStore final : public ArchiveStore {
 public:
  RcloneStore(FileSystem& files, ArchiveLocation location, RcloneOptions options)
      : files_(files), location_(std::move(location)), options_(std::move(options)) {}

  const std::string& shown() const override { return location_.shown; }
  bool downloads() const override { return true; }

  absl::Status put(const std::string& folder, const std::string& name,
                   std::string_view bytes) override {
    ProgramCall call;
    call.input = bytes;
    return upload(folder, name, bytes.size(), std::move(call));
  }

  absl::Status put_file(const std::string& folder, const std::string& name,
                        const std::string& path) override {
    const auto size = size_of_file(files_, path);
    if (!size.ok()) return size.status();
    ProgramCall call;
    call.input_path = path;
    return upload(folder, name, *size, std::move(call));
  }

  absl::StatusOr<std::vector<std::string>> list_folders() override {
    std::set<std::string> names;
    const absl::Status status = with_retries([&] {
      return read_lines({"lsf", "--dirs-only", "--dir-slash=false", kAlias},
                        [&names](std::string_view line) { names.emplace(line); });
    });
    if (!status.ok()) return status;
    seen_folders_.insert(names.begin(), names.end());
    return std::vector(names.begin(), names.end());
  }

  // After a failure, names come again.
  absl::Status list(const std::string& folder, Depth depth, Visit visit) override {
    return with_retries([&] {
      absl::Status status = list_once(folder, depth, visit);
      if (!absl::IsNotFound(status) || !seen_folders_.contains(folder))
        return unless_not_found(status);
      // Only its parent can confirm that it is gone. To call it empty would shorten a restore.
      const size_t slash = folder.rfind('/');
      bool listed = false;
      status = list_once(folder.substr(0, slash == folder.npos ? 0 : slash), Depth::kFolder,
                         [&](std::string_view name, uint64_t) {
                           listed |= name == folder.substr(slash + 1) + "/";
                         });
      return listed || absl::IsNotFound(status) ? listed_but_not_found(folder) : status;
    });
  }

  absl::StatusOr<std::string> fetch(const std::string& folder, std::span<const std::string> names,
                                    const std::string& scratch, Reach reach) override {
    Download download{folder, scratch, {names.begin(), names.end()}, reach, names.size()};
    if (names.size() == 1) {
      auto file = create_anew(files_, join_path(scratch, names[0]));
      if (!file.ok()) return absl::FailedPreconditionError(file.status().message());
      download.file = *std::move(file);
    }
    const absl::Status status = with_retries([&] { return download_rest(download); });
    if (!status.ok()) return status;
    return scratch;
  }

  void remove_folder(const std::string& folder) override {
    ProgramCall call;
    call.limit_ms = options_.call_ms;
    run({"rmdir", base::concat(kAlias, folder)}, std::move(call)).IgnoreError();
  }

  absl::Status remove(const std::string& folder, std::span<const std::string> names) override {
    if (names.empty()) return absl::OkStatus();
    const std::string lines = one_per_line(names);
    ProgramCall call;
    call.input = lines;
    call.limit_ms = options_.call_ms + names.size() * options_.object_ms;
    return unless_not_found(
        run({"delete", "--files-from-raw=-", "--no-traverse", base::concat(kAlias, folder)},
            std::move(call)));
  }

 private:
  struct Download {
    const std::string &folder, &scratch;
    std::vector<std::string> wanted;
    Reach reach;
    size_t most_at_once;
    std::unique_ptr<File> file = {};  // for a single object
    uint64_t bytes = 0;               // that have arrived, and are kept
  };

  absl::Status list_once(const std::string& folder, Depth depth, Visit visit) {
    return read_lines(
        {"lsf", depth == Depth::kTree ? "--recursive" : "--recursive=false", "--format=sp",
         "--separator=;", base::concat(kAlias, folder)},
        [&](std::string_view line) {
          const size_t end = line.find(';');
          if (end == line.npos) return;
          const std::string_view name = line.substr(end + 1);
          if (tell() && name.ends_with('/'))
            seen_folders_.insert(base::concat(folder, "/", name.substr(0, name.size() - 1)));
          visit(name, base::parse_integer<uint64_t>(line.substr(0, end)).value_or(0));
        });
  }

  absl::Status listed_but_not_found(std::string_view name) const {
    return absl::UnavailableError(
        base::concat(shown(), ": the store has listed ", name, ", but cannot find it"));
  }

  // Until the store has answered once, most errors are mistakes of the user, who should not wait.
  absl::Status with_retries(absl::FunctionRef<absl::Status()> attempt) {
    constexpr uint64_t kLongestPauseMs = 15'000;
    for (uint64_t since_ms = monotonic_ms(), pause_ms = 0;;) {
      const uint64_t kept_before = kept_bytes_;
      absl::Status status = attempt();
      const bool is_temporary =
          absl::IsDeadlineExceeded(status) || (absl::IsUnavailable(status) && is_reachable_);
      if (!tell() || !is_temporary) return status;
      if (kept_bytes_ != kept_before) {
        since_ms = monotonic_ms();
        pause_ms = 0;
      }
      const uint64_t waited_ms = monotonic_ms() - since_ms;
      if (waited_ms >= options_.retry_ms) return status;
      tell()(base::concat(status.message(), "; trying again for up to ",
                          (options_.retry_ms - waited_ms) / 1000, " s"));
      pause_ms = std::clamp(2 * pause_ms, options_.pause_ms, kLongestPauseMs);
      sleep_unless_cancelled(pause_ms, cancelled());
    }
  }

  // Not `rcat` or --no-check-dest: some backends write in place, so a repeated put that is
  // interrupted would destroy the whole object of the first one.
  absl::Status upload(const std::string& folder, const std::string& name, uint64_t size,
                      ProgramCall call) {
    // rclone counts bytes when it has read them, and may hold this many.
    constexpr uint64_t kBufferedBytes = 32 << 20;
    call.limit_ms = options_.call_ms + std::min(size, kBufferedBytes) / options_.bytes_per_ms;
    return run({"copyto", "--size-only", "--copy-links", "--s3-no-check-bucket", "/dev/stdin",
                base::concat(kAlias, folder, "/", name)},
               std::move(call));
  }

  absl::Status damaged(std::string_view doubt = "") const {
    return absl::DataLossError(base::concat(shown(), ": an encrypted object is damaged", doubt));
  }

  // rclone says the same of a broken connection as `crypt` of damage in an object's last block of
  // 64 KiB. Damage ends every attempt at the same byte, which a connection rarely does.
  absl::Status download_rest(Download& download) {
    constexpr size_t kAttempts = 3;
    std::vector<std::string>& wanted = download.wanted;
    // The first `absent` of the wanted objects were asked for, and have not come.
    for (size_t absent = 0, fruitless = 0; absent < wanted.size();) {
      const uint64_t before = download.bytes;
      const size_t count = std::min(wanted.size() - absent, download.most_at_once);
      absl::Status status = unless_not_found(
          download.file != nullptr ? download_one(download)
                                   : download_many(download, {&wanted[absent], count}));
      const size_t arrived = take_arrived(download);
      kept_bytes_ += download.bytes - before;
      // rclone 1.60 hangs if it has more names than checkers, and all of those fail.
      download.most_at_once = status.ok() ? 2 * count : kCheckers;
      if (status.ok()) absent += count - std::min(count, arrived);
      if (!status.ok() && !absl::IsOutOfRange(status)) return status;
      fruitless = status.ok() || download.bytes != before ? 0 : fruitless + 1;
      if (fruitless == kAttempts) return explain_early_end();
    }
    return wanted.empty() || !tell() ? absl::OkStatus() : confirm_absence(download);
  }

  absl::Status explain_early_end() {
    bool encrypted = false;
    absl::Status status = read_lines({"backend", "features", kAlias}, [&](std::string_view line) {
      encrypted |= line.find("Encrypted drive") != line.npos;
    });
    if (!status.ok()) return status;
    if (encrypted) return damaged(", or the connection always breaks at the same byte");
    return absl::UnavailableError(base::concat(shown(), ": the connection breaks again and again"));
  }

  size_t take_arrived(Download& download) {
    return std::erase_if(download.wanted, [&](const std::string& name) {
      const uint64_t bytes = size_of_file(files_, join_path(download.scratch, name)).value_or(0);
      if (!is_whole_object(name, bytes)) return false;
      if (download.file == nullptr) download.bytes += bytes;
      return true;
    });
  }

  // rclone takes some errors of a store for "not found", and reports none of those.
  absl::Status confirm_absence(const Download& download) {
    const std::set<std::string_view> wanted(download.wanted.begin(), download.wanted.end());
    std::string listed;
    absl::Status status =
        list(download.folder, Depth::kFolder, [&](std::string_view name, uint64_t bytes) {
          if (wanted.contains(name) && is_whole_object(name, bytes)) listed = name;
        });
    if (!status.ok() || listed.empty()) return status;
    return listed_but_not_found(listed);
  }

  // Through a pipe, so that a large snapshot can go on where it was interrupted.
  absl::Status download_one(Download& download) {
    ProgramCall call;
    call.limit_ms = options_.call_ms;
    call.output = [&](std::string_view bytes) {
      absl::Status status = download.file->write_at(download.bytes, {&bytes, 1});
      download.reach(download.bytes += bytes.size());
      return status;
    };
    const std::string line = one_per_line(download.wanted);
    call.input = line;
    return run({"cat", base::concat("--offset=", download.bytes), "--files-from-raw=-",
                "--no-traverse", base::concat(kAlias, download.folder)},
               std::move(call));
  }

  absl::Status download_many(Download& download, std::span<const std::string> names) {
    const std::string lines = one_per_line(names), &scratch = download.scratch;
    ProgramCall call;
    call.input = lines;
    // Nothing arrives until all names are looked up. A timeout makes the next batch small.
    call.limit_ms = names.size() > kCheckers ? options_.call_ms / 4 : options_.call_ms;
    // With "./", a path can be taken neither for a flag nor for a remote. Several streams would
    // give an unfinished file its whole size.
    return run({"copy", "--files-from-raw=-", "--no-traverse", "--no-check-dest",
                "--multi-thread-streams=0", base::concat("--transfers=", kCheckers),
                base::concat("--checkers=", kCheckers), base::concat(kAlias, download.folder),
                scratch.starts_with('/') ? scratch : "./" + scratch},
               std::move(call), [&](uint64_t bytes) { download.reach(download.bytes + bytes); });
  }

  absl::Status read_lines(std::initializer_list<std::string_view> words,
                          absl::FunctionRef<void(std::string_view)> visit) {
    std::string pending;
    ProgramCall call;
    call.limit_ms = options_.listing_ms;
    call.output = [&](std::string_view bytes) {
      pending += bytes;
      const size_t whole = pending.rfind('\n') + 1;
      for (const auto line : base::split({pending.data(), whole}, "\n")) visit(line);
      pending.erase(0, whole);
      return absl::OkStatus();
    };
    return run(words, std::move(call));
  }

  absl::Status run(
      std::initializer_list<std::string_view> words, ProgramCall call,
      Reach reach = [](uint64_t) {}) {
    call.arguments = {options_.program};
    for (const std::string_view word : words) call.arguments.emplace_back(word);
    // The caller repeats what fails, and has to learn of a dead store soon.
    call.arguments.insert(call.arguments.end(),
                          {"--ask-password=false", "--retries=1", "--low-level-retries=3",
                           "--contimeout=10s", "--timeout=30s"});
    call.arguments.insert(call.arguments.end(),
                          {"--use-json-log", "--stats=1s", "--stats-log-level=ERROR"});
    // The user's RCLONE_ variables could set these.
    call.arguments.insert(call.arguments.end(),
                          {"--dry-run=false", "--progress=false", "--interactive=false",
                           "--log-file=", "--syslog=false"});
    call.environment.assign(std::begin(kRcloneSettings), std::end(kRcloneSettings));
    call.environment.push_back(base::concat(kAliasVariable, "TYPE=alias"));
    call.environment.push_back(base::concat(kAliasVariable, "REMOTE=", location_.text));
    call.judge = [reach, last = RcloneCounts()](std::string_view line) mutable {
      const std::optional<RcloneCounts> counts = read_rclone_counts(line);
      if (!counts.has_value()) return ProgramCall::Line::kMessage;
      reach(counts->bytes);
      return std::exchange(last, *counts) == *counts ? ProgramCall::Line::kNoProgress
                                                     : ProgramCall::Line::kProgress;
    };
    const std::string_view command = *words.begin();
    call.waits = [&](uint64_t silent_ms) {
      if (!tell()) return;
      tell()(base::concat(shown(), ": waiting for a ", command == "lsf" ? "listing" : "download",
                          ", nothing has arrived for ", silent_ms / 1000, " s"));
    };
    const auto end = run_program(call, cancelled());
    if (!end.ok()) {
      return absl::Status(end.status().code(), base::concat(shown(), ": ", end.status().message()));
    }
    if (end->exit_code != 0) return explain(command, *end);
    is_reachable_ = true;
    return absl::OkStatus();
  }

  absl::Status explain(std::string_view command, const ProgramEnd& end) {
    if (end.exit_code == kRcloneNoDirectory || end.exit_code == kRcloneNoFile) {
      return absl::NotFoundError(base::concat(shown(), ": no such bucket or directory"));
    }
    const auto says = [&](const char* text) { return end.errors.find(text) != std::string::npos; };
    if (says("failed to authenticate decrypted block") || says("not an encrypted file")) {
      return damaged();
    }
    if ((command == "cat" || command == "copy") && says("unexpected EOF")) {
      return absl::OutOfRangeError("a download ended early");
    }
    RcloneFailure failure = read_rclone_failure(end.errors, location_.text);
    is_reachable_ |= failure.is_outage;
    if (failure.reason.empty()) {
      const std::string_view trial = command == "delete" ? "deletefile" : command;
      failure.reason =
          base::concat("try `rclone ", trial, "` on the remote",
                       command == "lsf" ? "" : " with a test file", " to see rclone's own message");
    }
    return absl::UnavailableError(base::concat(shown(), ": rclone ", command,
                                               " failed with exit code ", end.exit_code, ": ",
                                               failure.reason));
  }

  FileSystem& files_;
  const ArchiveLocation location_;
  const RcloneOptions options_;
  std::set<std::string> seen_folders_;
  bool is_reachable_ = false;  // a call has succeeded, or has failed by an outage
  uint64_t kept_bytes_ = 0;    // of all downloads
};

}  // namespace

std::unique_ptr<ArchiveStore> make_rclone_store(FileSystem& files, ArchiveLocation location,
                                                RcloneOptions options) {
  CHECK(location.remote);
  return std::make_unique<RcloneStore>(files, std::move(location), std::move(options));
}

}  // namespace kvorum::storage
