#include "server/import/directory_claim.h"

#include <array>
#include <string>

#include "base/text.h"
#include "storage/log/segment.h"

namespace kvorum::server {
namespace {

// Empty if there is none, or a crash has cut it short.
absl::StatusOr<std::string> read_claim(storage::FileSystem& files, const std::string& path) {
  constexpr size_t kMaxBytes = 4096;
  const auto file = files.open(path, storage::OpenMode::kRead);
  if (absl::IsNotFound(file.status())) return std::string();
  if (!file.ok()) return file.status();
  std::string text(kMaxBytes, '\0');
  const absl::StatusOr<size_t> size = (*file)->read_at(0, text.data(), text.size());
  if (!size.ok()) return size.status();
  text.resize(*size);
  return text.ends_with('\n') ? text.substr(0, text.size() - 1) : std::string();
}

absl::Status write_claim(storage::FileSystem& files, const std::string& path,
                         std::string_view name) {
  const auto file = storage::create_anew(files, path);
  if (!file.ok()) return file.status();
  const absl::Status status = (*file)->write_at(0, std::array<std::string_view, 2>{name, "\n"});
  return status.ok() ? (*file)->sync() : status;
}

}  // namespace

absl::Status claim_directory(storage::FileSystem& files, const Options& options) {
  if (!options.data_dir_is_shared) return absl::OkStatus();
  const std::string path = storage::join_path(options.data_dir, kClaimName);
  const absl::StatusOr<std::string> owner = read_claim(files, path);
  if (!owner.ok() || *owner == options.dbfilename) return owner.status();
  if (!owner->empty()) {
    return absl::FailedPreconditionError(
        base::concat(options.data_dir, " has the data of the server whose dbfilename is ", *owner,
                     "; give this one a data-dir of its own and import-dir ", options.data_dir,
                     ", or remove ", path, " if it is the same server"));
  }
  absl::Status status = write_claim(files, path, options.dbfilename);
  if (status.ok()) status = files.sync_directory(options.data_dir);
  // A node on a full disk has to start: it answers reads, and can make room.
  return absl::IsResourceExhausted(status) ? absl::OkStatus() : status;
}

}  // namespace kvorum::server
