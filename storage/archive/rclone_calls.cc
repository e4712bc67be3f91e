#include "storage/archive/rclone_calls.h"

#include <optional>

#include "base/text.h"
#include "storage/archive/rclone_messages.h"

namespace kvorum::storage {
namespace {

constexpr std::string_view kAliasVariable = "RCLONE_CONFIG_KVORUM_ARCHIVE_ALIAS_";

constexpr int kRcloneNoDirectory = 3;
constexpr int kRcloneNoFile = 4;

// As variables, because an rclone that lacks one of these flags would refuse it.
constexpr std::string_view kRcloneSettings[] = {
    // A temporary file would get a shortened name, which nobody prunes.
    "RCLONE_INPLACE=true",
    // Credentials may have rights on objects only.
    "RCLONE_GCS_NO_CHECK_BUCKET=true", "RCLONE_AZUREBLOB_NO_CHECK_CONTAINER=true",
    // The server would read a snapshot again, silently, for longer than --timeout. SSH checks the
    // transfer, and our own checksums the rest.
    "RCLONE_SFTP_DISABLE_HASHCHECK=true"};

// Set for other uses of rclone, they would hide objects from a listing, and shorten a restore.
constexpr std::string_view kRcloneFilters[] = {
    "RCLONE_EXCLUDE",   "RCLONE_INCLUDE",    "RCLONE_FILTER",   "RCLONE_FILES_",
    "RCLONE_DIRS_ONLY", "RCLONE_DIR_SLASH",  "RCLONE_ABSOLUTE", "RCLONE_CSV",
    "RCLONE_MIN_AGE",   "RCLONE_MAX_AGE",    "RCLONE_MIN_SIZE", "RCLONE_MAX_SIZE",
    "RCLONE_MAX_DEPTH", "RCLONE_HASH_FILTER"};

}  // namespace

std::string one_per_line(std::span<const std::string> names) {
  std::string lines;
  for (const std::string& name : names) lines += name + "\n";
  return lines;
}

absl::Status RcloneCalls::damaged(std::string_view doubt) const {
  return absl::DataLossError(base::concat(shown(), ": an encrypted object is damaged", doubt));
}

absl::StatusOr<bool> RcloneCalls::is_encrypted() {
  bool encrypted = false;
  absl::Status status = read_lines(
      {"backend", "features", kRcloneAlias},
      [&](std::string_view line) { encrypted |= line.find("Encrypted drive") != line.npos; });
  if (!status.ok()) return status;
  return encrypted;
}

// A wrong password also encrypts the path differently, so nothing at all is found there.
absl::StatusOr<bool> RcloneCalls::has_only_undecryptable_names() const {
  bool decrypted = false, skipped = false;
  ProgramCall call;
  call.limit_ms = options_.listing_ms;
  // rclone 1.60 tells of a skipped name only at this level.
  call.environment = {"RCLONE_LOG_LEVEL=DEBUG", "RCLONE_VERBOSE=0", "RCLONE_QUIET=false"};
  call.output = [&decrypted](std::string_view) {
    decrypted = true;
    return absl::OkStatus();
  };
  call.judge = [&skipped](std::string_view line) {
    const auto says = [line](std::string_view text) { return line.find(text) != line.npos; };
    skipped |= says("undecryptable");
    // These lines quote the configuration, which must not be searched for an error's reason.
    const bool is_debug = says(R"("level":"debug")") || says("DEBUG : ");
    return is_debug ? ProgramCall::Line::kNoProgress : ProgramCall::Line::kMessage;
  };
  RcloneCalls root(root_of_remote(location_), options_, cancelled_, tell_);
  absl::Status status = unless_not_found(root.run({"lsf", kRcloneAlias}, std::move(call)));
  if (!status.ok()) return status;
  return skipped && !decrypted;
}

absl::Status RcloneCalls::read_lines(Words words, absl::FunctionRef<void(std::string_view)> visit) {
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

absl::Status RcloneCalls::run(Words words, ProgramCall call, ArchiveStore::Reach reach) {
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
  call.withheld = kRcloneFilters;
  for (const std::string_view setting : kRcloneSettings) call.environment.emplace_back(setting);
  call.environment.push_back(base::concat(kAliasVariable, "TYPE=alias"));
  call.environment.push_back(base::concat(kAliasVariable, "REMOTE=", location_.text));
  call.judge = [reach, other = std::move(call.judge),
                last = RcloneCounts()](std::string_view line) mutable {
    const std::optional<RcloneCounts> counts = read_rclone_counts(line);
    if (!counts.has_value()) return other ? other(line) : ProgramCall::Line::kMessage;
    reach(counts->bytes);
    return std::exchange(last, *counts) == *counts ? ProgramCall::Line::kNoProgress
                                                   : ProgramCall::Line::kProgress;
  };
  const std::string_view command = *words.begin();
  call.waits = [&](uint64_t silent_ms) {
    if (!tell_) return;
    tell_(base::concat(shown(), ": waiting for a ", command == "lsf" ? "listing" : "download",
                       ", nothing has arrived for ", silent_ms / 1000, " s"));
  };
  const auto end = run_program(call, cancelled_);
  if (!end.ok()) {
    return absl::Status(end.status().code(), base::concat(shown(), ": ", end.status().message()));
  }
  if (end->exit_code != 0) return explain(command, *end);
  is_reachable_ = true;
  return absl::OkStatus();
}

absl::Status RcloneCalls::explain(std::string_view command, const ProgramEnd& end) {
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

}  // namespace kvorum::storage
