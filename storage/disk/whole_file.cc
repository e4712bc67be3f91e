#include "storage/disk/whole_file.h"

#include "base/text.h"

namespace kvorum::storage {
namespace {

absl::StatusOr<std::string> read_up_to(const File& file, size_t max_bytes) {
  std::string contents(max_bytes, '\0');
  const auto read = file.read_at(0, contents.data(), contents.size());
  if (!read.ok()) return read.status();
  contents.resize(*read);
  return contents;
}

}  // namespace

absl::StatusOr<uint64_t> size_of_file(FileSystem& files, const std::string& path) {
  const auto file = files.open(path, OpenMode::kRead);
  if (!file.ok()) return file.status();
  return (*file)->size();
}

absl::StatusOr<std::string> read_whole_file(FileSystem& files, const std::string& path) {
  const auto file = files.open(path, OpenMode::kRead);
  if (!file.ok()) return file.status();
  const auto size = (*file)->size();
  if (!size.ok()) return size.status();
  return read_up_to(**file, *size);
}

absl::StatusOr<std::string> read_file_start(FileSystem& files, const std::string& path,
                                            size_t max_bytes) {
  const auto file = files.open(path, OpenMode::kRead);
  if (!file.ok()) return file.status();
  return read_up_to(**file, max_bytes);
}

absl::Status write_and_sync(File& file, std::string_view text) {
  const absl::Status status = file.write_at(0, {&text, 1});
  return status.ok() ? file.sync() : status;
}

absl::Status replace_file(FileSystem& files, const std::string& path, std::string_view text) {
  const std::string temporary = base::concat(path, ".tmp");
  const auto file = create_anew(files, temporary);
  if (!file.ok()) return file.status();
  absl::Status status = write_and_sync(**file, text);
  if (status.ok()) status = files.rename(temporary, path);
  if (!status.ok()) {
    files.remove(temporary).IgnoreError();
    return status;
  }
  const size_t slash = path.rfind('/');
  return files.sync_directory(slash == std::string::npos ? "." : path.substr(0, slash + 1));
}

}  // namespace kvorum::storage
