#include "server/import/directory_claim.h"

#include <string_view>

#include "base/text.h"
#include "storage/disk/whole_file.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"

namespace kvorum::server {
namespace {

std::string claim_path(const std::string& directory) {
  return storage::join_path(directory, storage::kClaimName);
}

std::string claim_of(const Options& options) {
  return base::concat(options.dbfilename, " ", options.appenddirname, "/", options.appendfilename);
}

// Empty if there is none, or a crash has cut it short.
absl::StatusOr<std::string> read_claim(storage::FileSystem& files, const std::string& directory) {
  constexpr size_t kMaxBytes = 4096;
  const auto text = storage::read_file_start(files, claim_path(directory), kMaxBytes);
  if (absl::IsNotFound(text.status())) return std::string();
  if (!text.ok()) return text.status();
  return text->ends_with('\n') ? text->substr(0, text->size() - 1) : std::string();
}

}  // namespace

bool has_claimed(storage::FileSystem& files, const Options& options, const std::string& directory) {
  return read_claim(files, directory).value_or("") == claim_of(options);
}

absl::Status write_claim(storage::FileSystem& files, const Options& options) {
  if (!options.data_dir_is_shared) return absl::OkStatus();
  const auto file = storage::create_anew(files, claim_path(options.data_dir));
  if (!file.ok()) return file.status();
  const absl::Status status = storage::write_and_sync(**file, claim_of(options) + "\n");
  return status.ok() ? files.sync_directory(options.data_dir) : status;
}

absl::Status claim_directory(storage::FileSystem& files, const Options& options) {
  if (!options.data_dir_is_shared) return absl::OkStatus();
  const absl::StatusOr<std::string> claim = read_claim(files, options.data_dir);
  if (!claim.ok() || *claim == claim_of(options)) return claim.status();
  if (claim->empty()) return write_claim(files, options);
  return absl::FailedPreconditionError(base::concat(
      options.data_dir, " has the data of another server, whose file names are ", *claim,
      "; give this one a data-dir of its own and import-dir ", options.data_dir, ", or remove ",
      claim_path(options.data_dir), " if it is the same server"));
}

}  // namespace kvorum::server
