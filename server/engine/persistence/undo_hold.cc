#include "server/engine/persistence/undo_hold.h"

#include <string_view>
#include <vector>

#include "base/text.h"
#include "storage/log/directory_files.h"

namespace kvorum::server {
namespace {

std::string file_name(const UndoHold& hold) {
  return base::concat(storage::kUndoHoldPrefix, hold.lsn.value(), "-", hold.since_unix_ms);
}

std::optional<UndoHold> parse_file_name(std::string_view name) {
  if (!name.starts_with(storage::kUndoHoldPrefix)) return std::nullopt;
  const std::vector<std::string_view> parts =
      base::split(name.substr(storage::kUndoHoldPrefix.size()), "-");
  if (parts.size() != 2) return std::nullopt;
  const auto lsn = base::parse_integer<uint64_t>(parts[0]);
  const auto since_ms = base::parse_integer<int64_t>(parts[1]);
  if (!lsn.has_value() || !since_ms.has_value()) return std::nullopt;
  return UndoHold{storage::Lsn{*lsn}, *since_ms};
}

}  // namespace

absl::StatusOr<std::optional<UndoHold>> read_undo_hold(storage::FileSystem& files,
                                                       const std::string& directory) {
  const auto names = files.list(directory);
  if (!names.ok()) return names.status();
  std::optional<UndoHold> newest;  // a crash may have left two
  for (const std::string& name : *names) {
    const std::optional<UndoHold> hold = parse_file_name(name);
    if (hold.has_value() && (!newest.has_value() || hold->since_unix_ms > newest->since_unix_ms))
      newest = hold;
  }
  return newest;
}

absl::Status write_undo_hold(storage::FileSystem& files, const std::string& directory,
                             const std::optional<UndoHold>& hold) {
  const auto names = files.list(directory);
  if (!names.ok()) return names.status();
  absl::Status status = hold.has_value()
                            ? storage::put_empty_file(files, directory, file_name(*hold))
                            : absl::OkStatus();
  for (const std::string& name : *names) {
    const std::optional<UndoHold> old = parse_file_name(name);
    if (status.ok() && old.has_value() && old != hold)
      status = files.remove(storage::join_path(directory, name));
  }
  return status;
}

}  // namespace kvorum::server
