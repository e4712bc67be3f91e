#include "storage/archive/rclone_store.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "storage/archive/posix_program.h"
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

// rclone's messages may quote credentials from its options, its configuration or a URL. So they are
// never passed on: the first row that is found in them, in lower case, gives the reason.
constexpr std::array<std::pair<std::string_view, std::string_view>, 18> kRcloneReasons = {{
    {"didn't find section in config", "the remote is not in rclone's configuration"},
    {"didn't find backend", "rclone does not know this kind of store"},
    {"nosuchbucket", "the bucket does not exist"},
    {"invalidaccesskeyid", "the credentials are refused"},
    {"signaturedoesnotmatch", "the credentials are refused"},
    {"unable to authenticate", "the credentials are refused"},
    {"requesttimetooskewed", "the clock is too far from the store's"},
    {"accessdenied", "access is denied"},
    {"forbidden", "access is denied"},
    {"permission denied", "access is denied"},
    {"no space left", "there is no space left"},
    {"quota", "a quota is exceeded"},
    {"connection refused", "the connection is refused"},
    {"no such host", "the host name is unknown"},
    {"loadcustomcabundle", "this rclone cannot use AWS_CA_BUNDLE: set RCLONE_CA_CERT instead"},
    {"x509", "the store's certificate is not trusted"},
    {"i/o timeout", "the store does not answer"},
    {"timeout awaiting", "the store does not answer"},
}};

std::string_view rclone_reason(const std::string& errors) {
  const std::string text = base::lower(errors);
  for (const auto& [words, reason] : kRcloneReasons) {
    if (text.find(words) != std::string::npos) return reason;
  }
  return "run `rclone lsf` on the remote to see rclone's own message";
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
    std::vector<std::string> names;
    const absl::Status status =
        read_lines({"lsf", "--dirs-only", "--dir-slash=false", kAlias},
                   [&names](std::string_view line) { names.emplace_back(line); });
    if (!status.ok()) return status;
    return names;
  }

  absl::Status list(const std::string& folder, Visit visit) override {
    return unless_not_found(read_lines(
        {"lsf", "--files-only", "--format=sp", "--separator=;", base::concat(kAlias, folder)},
        [visit](std::string_view line) {
          const size_t end = line.find(';');
          const auto bytes = base::parse_integer<uint64_t>(line.substr(0, end));
          if (end != line.npos && bytes.has_value()) visit(line.substr(end + 1), *bytes);
        }));
  }

  absl::StatusOr<std::string> fetch(const std::string& folder, std::span<const std::string> names,
                                    const std::string& scratch, Reach reach) override {
    const absl::Status status =
        unless_not_found(names.size() == 1 ? download_with_retries(folder, names[0], scratch, reach)
                                           : download_many(folder, names, scratch));
    // The caller then asks for fewer objects.
    if (absl::IsOutOfRange(status)) return damaged();
    if (!status.ok()) return status;
    return scratch;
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
  // Not `rcat` or --no-check-dest: some backends write in place, so a repeated put that is
  // interrupted would destroy the whole object of the first one.
  absl::Status upload(const std::string& folder, const std::string& name, uint64_t size,
                      ProgramCall call) {
    call.limit_ms = options_.call_ms + size / options_.bytes_per_ms;
    return run({"copyto", "--size-only", "--copy-links", "--s3-no-check-bucket", "/dev/stdin",
                base::concat(kAlias, folder, "/", name)},
               std::move(call));
  }

  absl::Status damaged(std::string_view doubt = "") const {
    return absl::DataLossError(base::concat(shown(), ": an encrypted object is damaged", doubt));
  }

  // rclone says the same of a broken connection as `crypt` of damage in an object's last block of
  // 64 KiB. Damage ends every attempt at the same byte, which a connection rarely does.
  absl::Status download_with_retries(const std::string& folder, const std::string& name,
                                     const std::string& scratch, Reach reach) {
    constexpr int kAttempts = 3;
    std::set<uint64_t> ends;
    for (int i = 0; i < kAttempts; ++i) {
      uint64_t end = 0;
      absl::Status status = download_one(folder, name, scratch, [&](uint64_t bytes) {
        end = bytes;
        reach(bytes);
      });
      if (!absl::IsOutOfRange(status)) return status;
      ends.insert(end);
    }
    if (ends.size() == 1) return damaged(", or the connection always breaks at the same byte");
    return absl::UnavailableError(base::concat(shown(), ": the connection breaks again and again"));
  }

  // Through a pipe, so that a large snapshot shows its progress.
  absl::Status download_one(const std::string& folder, const std::string& name,
                            const std::string& scratch, Reach reach) {
    const auto file = create_anew(files_, join_path(scratch, name));
    if (!file.ok()) return absl::FailedPreconditionError(file.status().message());
    uint64_t offset = 0;
    ProgramCall call;
    call.limit_ms = options_.download_ms;
    call.output = [&](std::string_view bytes) {
      absl::Status status = (*file)->write_at(offset, {&bytes, 1});
      offset += bytes.size();
      reach(offset);
      return status;
    };
    const std::string line = name + "\n";
    call.input = line;
    return run({"cat", "--files-from-raw=-", "--no-traverse", base::concat(kAlias, folder)},
               std::move(call));
  }

  absl::Status download_many(const std::string& folder, std::span<const std::string> names,
                             const std::string& scratch) {
    const std::string lines = one_per_line(names);
    ProgramCall call;
    call.input = lines;
    call.limit_ms = options_.download_ms;
    // With "./", a path can be taken neither for a flag nor for a remote.
    return run({"copy", "--files-from-raw=-", "--no-traverse", "--no-check-dest", "--transfers=32",
                "--checkers=32", base::concat(kAlias, folder),
                scratch.starts_with('/') ? scratch : "./" + scratch},
               std::move(call));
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

  absl::Status run(std::initializer_list<std::string_view> words, ProgramCall call) {
    call.arguments = {options_.program};
    for (const std::string_view word : words) call.arguments.emplace_back(word);
    // The caller repeats what fails, and has to learn of a dead store soon.
    call.arguments.insert(call.arguments.end(),
                          {"--ask-password=false", "--retries=1", "--low-level-retries=3",
                           "--contimeout=10s", "--timeout=30s"});
    // The user's RCLONE_ variables could set these.
    call.arguments.insert(call.arguments.end(),
                          {"--dry-run=false", "--progress=false", "--interactive=false"});
    call.environment = {base::concat(kAliasVariable, "TYPE=alias"),
                        base::concat(kAliasVariable, "REMOTE=", location_.text)};
    const auto end = run_program(call, cancelled());
    if (!end.ok()) {
      return absl::Status(end.status().code(), base::concat(shown(), ": ", end.status().message()));
    }
    if (end->exit_code == 0) return absl::OkStatus();
    if (end->exit_code == kRcloneNoDirectory || end->exit_code == kRcloneNoFile) {
      return absl::NotFoundError(base::concat(shown(), ": no such bucket or directory"));
    }
    const auto says = [&](const char* text) { return end->errors.find(text) != std::string::npos; };
    if (says("failed to authenticate decrypted block") || says("not an encrypted file")) {
      return damaged();
    }
    if ((*words.begin() == "cat" || *words.begin() == "copy") && says("unexpected EOF")) {
      return absl::OutOfRangeError("a download ended early");
    }
    return absl::UnavailableError(base::concat(shown(), ": rclone ", *words.begin(),
                                               " failed with exit code ", end->exit_code, ": ",
                                               rclone_reason(end->errors)));
  }

  FileSystem& files_;
  const ArchiveLocation location_;
  const RcloneOptions options_;
};

}  // namespace

std::unique_ptr<ArchiveStore> make_rclone_store(FileSystem& files, ArchiveLocation location,
                                                RcloneOptions options) {
  CHECK(location.remote);
  return std::make_unique<RcloneStore>(files, std::move(location), std::move(options));
}

}  // namespace kvorum::storage
