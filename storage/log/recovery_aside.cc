#include "storage/log/recovery_aside.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/text.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"

namespace kvorum::storage {
namespace {

constexpr uint64_t kPieceBytes = uint64_t{1} << 20;

// Copies [begin, end) of one file to the front of another.
absl::Status copy_range(FileSystem& files, const std::string& from, const std::string& to,
                        uint64_t begin, uint64_t end) {
  auto source = files.open(from, OpenMode::kRead);
  if (!source.ok()) return source.status();
  auto target = create_anew(files, to);
  if (!target.ok()) return target.status();
  std::string piece;
  for (uint64_t at = begin; at < end; at += piece.size()) {
    piece.resize(std::min(kPieceBytes, end - at));
    const auto got = (*source)->read_at(at, piece.data(), piece.size());
    if (absl::IsDataLoss(got.status())) break;  // the rest cannot be read
    if (!got.ok()) return got.status();
    if (*got == 0) break;
    piece.resize(*got);
    const std::array<std::string_view, 1> pieces = {piece};
    if (absl::Status status = (*target)->write_at(at - begin, pieces); !status.ok()) return status;
  }
  return (*target)->sync();
}

}  // namespace

absl::Status keep_copies(FileSystem& files, const std::string& directory,
                         const RecoveredLog& recovered,
                         const std::function<void(std::string_view)>& log) {
  const auto keep = [&](uint64_t segment, const std::string& name, uint64_t begin, uint64_t end) {
    const std::string copy = join_path(directory, name);
    absl::Status status =
        copy_range(files, join_path(directory, segment_file_name(segment)), copy, begin, end);
    if (!absl::IsResourceExhausted(status)) return status;
    if (log != nullptr)
      log(base::concat("no room to keep a copy of the discarded part of the log: ",
                       status.message()));
    status = files.remove(copy);
    return absl::IsNotFound(status) ? absl::OkStatus() : status;
  };
  if (recovered.torn_begin < recovered.torn_end) {
    const uint64_t segment = recovered.torn_segment;
    absl::Status status = keep(segment, torn_file_name(segment, recovered.torn_begin),
                               recovered.torn_begin, recovered.torn_end);
    if (!status.ok()) return status;
  }
  const uint64_t damaged = recovered.damaged_segment;
  return damaged == 0 ? absl::OkStatus() : keep(damaged, damaged_file_name(damaged), 0, UINT64_MAX);
}

absl::StatusOr<std::vector<std::string>> remove_copies(FileSystem& files,
                                                       const std::string& directory,
                                                       uint64_t bytes) {
  const auto names = files.list(directory);
  if (!names.ok()) return names.status();
  std::vector<std::string> removed;
  for (const std::string& name : *names) {
    if (bytes == 0) break;
    const bool copy = name.starts_with("torn-") || name.starts_with("damaged-") ||
                      name.starts_with("offered-") || name.ends_with(".kvs.damaged");
    if (!copy || !is_data_file(name)) continue;  // the directory may hold files of others
    const std::string path = join_path(directory, name);
    const auto file = files.open(path, OpenMode::kRead);
    if (!file.ok()) return file.status();
    const auto size = (*file)->size();
    if (!size.ok()) return size.status();
    if (absl::Status status = files.remove(path); !status.ok()) return status;
    bytes -= std::min(bytes, *size);
    removed.push_back(name);
  }
  return removed;
}

absl::Status set_aside(FileSystem& files, const std::string& directory,
                       const std::vector<uint64_t>& segments) {
  if (segments.empty()) return absl::OkStatus();
  for (const uint64_t segment : segments) {
    absl::Status status = files.rename(join_path(directory, segment_file_name(segment)),
                                       join_path(directory, damaged_file_name(segment)));
    if (!status.ok() && !absl::IsNotFound(status)) return status;
  }
  return files.sync_directory(directory);
}

}  // namespace kvorum::storage
