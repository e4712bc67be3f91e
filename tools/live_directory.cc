#include "tools/live_directory.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include "base/text.h"
#include "storage/log/end_mark.h"
#include "storage/log/identity.h"
#include "storage/log/segment.h"

namespace kvorum::tools {
namespace {

constexpr int kMaxAttempts = 20;

std::string directory_of(const std::string& path) {
  const std::string directory = std::filesystem::path(path).parent_path();
  return directory.empty() ? "." : directory;
}

std::string file_name_of(const std::string& path) { return std::filesystem::path(path).filename(); }

std::string names_and_change_times(storage::FileSystem& files,
                                   const std::vector<std::string>& paths) {
  std::string text;
  for (const std::string& path : paths) {
    text += files.change_time(path);
    for (const std::string& name : files.list(path).value_or(std::vector<std::string>())) {
      text += base::concat("/", name, " ", files.change_time(storage::join_path(path, name)));
    }
  }
  return text;
}

// True for damaged, missing or foreign files; false for a point beyond the log or a full disk.
bool may_come_from_change(const absl::Status& status) {
  return absl::IsDataLoss(status) || absl::IsNotFound(status) || absl::IsFailedPrecondition(status);
}

}  // namespace

absl::Status read_until_stable(storage::FileSystem& files, const std::vector<std::string>& paths,
                               absl::FunctionRef<absl::Status(std::string& warnings)> read) {
  // A busy directory changes during every reading. But findings name their file, and a server never
  // uses a name twice: only real damage is found at the same place again.
  std::set<std::string> earlier;
  for (int i = 0; i < kMaxAttempts; ++i) {
    const std::string before = names_and_change_times(files, paths);
    std::string finding;
    absl::Status status = read(finding);
    if (may_come_from_change(status)) finding = base::view(status.message());
    if (finding.empty() || !earlier.insert(finding).second ||
        names_and_change_times(files, paths) == before) {
      return status;
    }
  }
  return absl::AbortedError(
      base::concat(paths.front(), ": a server replaced files during each of ", kMaxAttempts,
                   " attempts to read them; use a BACKUP, or stop the server"));
}

bool is_gone(storage::FileSystem& files, const std::string& path) {
  if (!absl::IsNotFound(files.id_of(path).status())) return false;
  const auto names = files.list(directory_of(path));  // it still has a link that leads nowhere
  return names.ok() && !std::ranges::binary_search(*names, file_name_of(path));
}

bool is_ahead_of_end_mark(storage::FileSystem& files, const std::string& path) {
  const auto number = storage::parse_segment_file_name(file_name_of(path));
  if (!number.has_value()) return false;
  const std::string directory = directory_of(path);
  const std::string next = storage::join_path(directory, storage::segment_file_name(*number + 1));
  if (files.id_of(next).ok()) return false;
  const auto identity = storage::read_identity(files, directory);
  if (!identity.ok()) return false;
  const auto mark = storage::read_end_mark(files, directory, identity->instance, {});
  return mark.ok() && mark->has_value() && (*mark)->name.segment < *number;
}

}  // namespace kvorum::tools
