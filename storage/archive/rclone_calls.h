// Runs rclone on one remote, and turns its failures into errors without credentials. Blocks; one
// thread at a time.
#pragma once

#include <atomic>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "storage/archive/posix_program.h"
#include "storage/archive/rclone_store.h"

namespace kvorum::storage {

// What the arguments call the remote. The location goes into the environment, as an alias: among
// the arguments, every user of the machine could read its credentials.
inline constexpr std::string_view kRcloneAlias = "kvorum_archive_alias:";

// For --files-from-raw.
[[nodiscard]] std::string one_per_line(std::span<const std::string> names);

[[nodiscard]] inline absl::Status unless_not_found(const absl::Status& status) {
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

class RcloneCalls {
 public:
  using Words = std::initializer_list<std::string_view>;

  // `cancelled` and `tell` are those of an ArchiveStore, and outlive this.
  RcloneCalls(ArchiveLocation location, RcloneOptions options, const std::atomic<bool>& cancelled,
              const ArchiveStore::Tell& tell)
      : location_(std::move(location)),
        options_(std::move(options)),
        cancelled_(cancelled),
        tell_(tell) {}

  [[nodiscard]] const std::string& shown() const { return location_.shown; }
  [[nodiscard]] const RcloneOptions& options() const { return options_; }
  // A call has succeeded, or has failed by an outage.
  [[nodiscard]] bool is_reachable() const { return is_reachable_; }

  // `call.judge` gets the lines that are no statistics.
  // kNotFound: no such bucket or directory. kOutOfRange: a download ended early. Else as
  // ArchiveStore.
  [[nodiscard]] absl::Status run(
      Words words, ProgramCall call, ArchiveStore::Reach reach = [](uint64_t) {});
  [[nodiscard]] absl::Status read_lines(Words words,
                                        absl::FunctionRef<void(std::string_view)> visit);
  // True for `crypt`.
  [[nodiscard]] absl::StatusOr<bool> is_encrypted();
  // True if the top of the remote, above the location's path, has names, and `crypt` can decrypt
  // none of them.
  [[nodiscard]] absl::StatusOr<bool> has_only_undecryptable_names() const;
  [[nodiscard]] absl::Status damaged(std::string_view doubt = "") const;

 private:
  absl::Status explain(std::string_view command, const ProgramEnd& end);

  const ArchiveLocation location_;
  const RcloneOptions options_;
  const std::atomic<bool>& cancelled_;
  const ArchiveStore::Tell& tell_;
  bool is_reachable_ = false;
};

}  // namespace kvorum::storage
