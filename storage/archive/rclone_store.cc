#include "storage/archive/rclone_store.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "storage/archive/posix_program.h"
#include "storage/archive/rclone_calls.h"
#include "storage/archive/rclone_download.h"
#include "storage/disk/whole_file.h"

namespace kvorum::storage {
namespace {

class RcloneStore final : public ArchiveStore {
 public:
  RcloneStore(FileSystem& files, ArchiveLocation location, RcloneOptions options)
      : files_(files), calls_(std::move(location), std::move(options), cancelled(), tell()) {}

  const std::string& shown() const override { return calls_.shown(); }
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
    absl::Status status = with_retries([&] {
      return calls_.read_lines({"lsf", "--dirs-only", "--dir-slash=false", listed_path("")},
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

  absl::Status check_password() override {
    return with_retries([this] {
      absl::StatusOr<bool> wrong = calls_.is_encrypted();
      if (wrong.value_or(false)) wrong = calls_.has_only_undecryptable_names();
      if (!wrong.value_or(false)) return wrong.status();
      return absl::FailedPreconditionError(base::concat(
          shown(), ": the password of crypt seems wrong, as it decrypts none of the names there"));
    });
  }

  absl::StatusOr<std::string> fetch(const std::string& folder, std::span<const std::string> names,
                                    const std::string& scratch, Reach reach) override {
    RcloneDownload download(calls_, files_, folder, names, scratch, reach);
    if (absl::Status status = download.prepare(); !status.ok()) return status;
    absl::Status status = with_retries([&] {
      const uint64_t before = download.bytes();
      absl::Status outcome = download.attempt();
      kept_bytes_ += download.bytes() - before;
      if (!outcome.ok() || download.wanted().empty() || !tell()) return outcome;
      return confirm_absence(folder, download.wanted());
    });
    if (!status.ok()) return status;
    return scratch;
  }

  void remove_folder(const std::string& folder) override {
    ProgramCall call;
    call.limit_ms = calls_.options().call_ms;
    calls_.run({"rmdir", base::concat(kRcloneAlias, folder)}, std::move(call)).IgnoreError();
  }

  absl::Status remove(const std::string& folder, std::span<const std::string> names) override {
    if (names.empty()) return absl::OkStatus();
    const std::string lines = one_per_line(names);
    ProgramCall call;
    call.input = lines;
    call.limit_ms = calls_.options().call_ms + names.size() * calls_.options().object_ms;
    return unless_not_found(calls_.run(
        {"delete", "--files-from-raw=-", "--no-traverse", base::concat(kRcloneAlias, folder)},
        std::move(call)));
  }

 private:
  // rclone's alias cleans a path such as "a//b" only if something follows it. Without the dot, the
  // top would be listed in another place than the objects are written to.
  static std::string listed_path(std::string_view folder) {
    return base::concat(kRcloneAlias, folder.empty() ? "." : folder);
  }

  absl::Status list_once(const std::string& folder, Depth depth, Visit visit) {
    return calls_.read_lines(
        {"lsf", depth == Depth::kTree ? "--recursive" : "--recursive=false", "--format=sp",
         "--separator=;", listed_path(folder)},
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
      const bool is_temporary = absl::IsDeadlineExceeded(status) ||
                                (absl::IsUnavailable(status) && calls_.is_reachable());
      if (!tell() || !is_temporary) return status;
      if (kept_bytes_ != kept_before) {
        since_ms = monotonic_ms();
        pause_ms = 0;
      }
      const uint64_t waited_ms = monotonic_ms() - since_ms;
      if (waited_ms >= calls_.options().retry_ms) return status;
      tell()(base::concat(status.message(), "; trying again for up to ",
                          (calls_.options().retry_ms - waited_ms) / 1000, " s"));
      pause_ms = std::clamp(2 * pause_ms, calls_.options().pause_ms, kLongestPauseMs);
      sleep_unless_cancelled(pause_ms, cancelled());
    }
  }

  // Not `rcat` or --no-check-dest: some backends write in place, so a repeated put that is
  // interrupted would destroy the whole object of the first one.
  absl::Status upload(const std::string& folder, const std::string& name, uint64_t size,
                      ProgramCall call) {
    // rclone counts bytes when it has read them, and may hold this many.
    constexpr uint64_t kBufferedBytes = 32 << 20;
    call.limit_ms =
        calls_.options().call_ms + std::min(size, kBufferedBytes) / calls_.options().bytes_per_ms;
    return calls_.run({"copyto", "--size-only", "--copy-links", "--s3-no-check-bucket",
                       "/dev/stdin", base::concat(kRcloneAlias, folder, "/", name)},
                      std::move(call));
  }

  // rclone takes some errors of a store for "not found", and reports none of those.
  absl::Status confirm_absence(const std::string& folder, std::span<const std::string> names) {
    const std::set<std::string_view> wanted(names.begin(), names.end());
    std::string listed;
    absl::Status status = list(folder, Depth::kFolder, [&](std::string_view name, uint64_t bytes) {
      if (wanted.contains(name) && is_whole_object(name, bytes)) listed = name;
    });
    if (!status.ok() || listed.empty()) return status;
    return listed_but_not_found(listed);
  }

  FileSystem& files_;
  RcloneCalls calls_;
  std::set<std::string> seen_folders_;
  uint64_t kept_bytes_ = 0;  // of all downloads
};

}  // namespace

std::unique_ptr<ArchiveStore> make_rclone_store(FileSystem& files, ArchiveLocation location,
                                                RcloneOptions options) {
  CHECK(location.remote);
  return std::make_unique<RcloneStore>(files, std::move(location), std::move(options));
}

}  // namespace kvorum::storage
