#include "storage/archive/directory_store.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "storage/archive/object_name.h"
#include "storage/disk/whole_file.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"
#include "storage/snapshot/snapshot_file.h"

namespace kvorum::storage {
namespace {

constexpr uint64_t kStoreCopyBytes = 1 << 20;

class DirectoryStore final : public ArchiveStore {
 public:
  DirectoryStore(FileSystem& files, std::string path, uint32_t writer_id)
      : files_(files), path_(std::move(path)), writer_id_(writer_id) {}

  const std::string& shown() const override { return path_; }
  bool downloads() const override { return false; }

  absl::Status put(const std::string& folder, const std::string& name,
                   std::string_view bytes) override {
    return put_with(folder, name, bytes.size(), [bytes](File& file) {
      return file.write_at(0, {&bytes, 1});
    });
  }

  absl::Status put_file(const std::string& folder, const std::string& name,
                        const std::string& path) override {
    const auto source = files_.open(path, OpenMode::kRead);
    if (!source.ok()) return source.status();
    const auto size = (*source)->size();
    if (!size.ok()) return size.status();
    return put_with(folder, name, *size, [&](File& file) { return copy(**source, *size, file); });
  }

  absl::StatusOr<std::vector<std::string>> list_folders() override {
    if (absl::Status status = check_cancelled(); !status.ok()) return status;
    return files_.list(path_);
  }

  absl::Status list(const std::string& folder, Depth depth, Visit visit) override {
    if (absl::Status status = check_cancelled(); !status.ok()) return status;
    const std::string directory = join_path(path_, folder);
    const auto names = files_.list(directory);
    if (!names.ok()) return absl::IsNotFound(names.status()) ? absl::OkStatus() : names.status();
    for (const std::string& name : *names) {
      if (absl::Status status = check_cancelled(); !status.ok()) return status;
      if (name == kLogFolder || parse_hour_folder_name(base::concat(kLogFolder, "/", name))) {
        visit(name + "/", 0);
        if (depth != Depth::kTree) continue;
        absl::Status status =
            list(join_path(folder, name), depth, [&](std::string_view below, uint64_t bytes) {
              visit(base::concat(name, "/", below), bytes);
            });
        if (!status.ok()) return status;
      }
      // Foreign files are not opened: they may be unreadable, or pipes.
      if (name.find(".kv") == std::string::npos) continue;
      const auto size = size_of_file(files_, join_path(directory, name));
      if (absl::IsNotFound(size.status())) continue;  // pruned meanwhile
      if (!size.ok()) return size.status();
      visit(name, *size);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> fetch(const std::string& folder, std::span<const std::string>,
                                    const std::string& /*scratch*/, Reach) override {
    if (absl::Status status = check_cancelled(); !status.ok()) return status;
    return join_path(path_, folder);
  }

  absl::Status remove(const std::string& folder, std::span<const std::string> names) override {
    const std::string directory = join_path(path_, folder);
    for (const std::string& name : names) {
      absl::Status status = check_cancelled();
      if (status.ok()) status = files_.remove(join_path(directory, name));
      if (!status.ok() && !absl::IsNotFound(status)) return status;
    }
    const absl::Status status = files_.sync_directory(directory);
    return absl::IsNotFound(status) ? absl::OkStatus() : status;
  }

  void remove_folder(const std::string& folder) override {
    files_.remove_directory(join_path(path_, folder)).IgnoreError();
  }

 private:
  absl::Status put_with(const std::string& folder, const std::string& name, uint64_t size,
                        absl::FunctionRef<absl::Status(File&)> write) {
    if (absl::Status status = check_cancelled(); !status.ok()) return status;
    const std::string directory = join_path(path_, folder);
    if (absl::Status status = make_folder(directory); !status.ok()) return status;
    const std::string path = join_path(directory, name);
    const auto existing = size_of_file(files_, path);
    if (!existing.ok() && !absl::IsNotFound(existing.status())) return existing.status();
    // An earlier put may have failed between its rename and its sync.
    if (existing.ok() && *existing == size) return files_.sync_directory(directory);
    const std::string temporary = base::concat(path, ".", writer_id_, ".tmp");
    const auto file = create_anew(files_, temporary);
    if (!file.ok()) return file.status();
    absl::Status status = write(**file);
    if (status.ok()) status = (*file)->sync();
    if (status.ok()) status = files_.rename(temporary, path);
    if (status.ok()) return files_.sync_directory(directory);
    files_.remove(temporary).IgnoreError();
    return status;
  }

  // Somebody may have emptied the archive since the last put.
  absl::Status make_folder(const std::string& directory) {
    if (directory == synced_folder_ && files_.id_of(directory).ok()) return absl::OkStatus();
    absl::Status status = make_directory(files_, directory);
    if (status.ok()) synced_folder_ = directory;
    return status;
  }

  absl::Status copy(const File& source, uint64_t size, File& target) {
    std::string piece;
    for (uint64_t offset = 0; offset < size; offset += piece.size()) {
      if (absl::Status status = check_cancelled(); !status.ok()) return status;
      piece.resize(std::min(size - offset, kStoreCopyBytes));
      const auto read = source.read_at(offset, piece.data(), piece.size());
      if (!read.ok()) return read.status();
      if (*read < piece.size()) return absl::AbortedError("the file has shrunk during its upload");
      if (absl::Status status = write_snapshot_bytes(target, offset, piece); !status.ok()) {
        return status;
      }
    }
    return absl::OkStatus();
  }

  FileSystem& files_;
  const std::string path_;
  const uint32_t writer_id_;
  std::string synced_folder_;  // its name is durable
};

}  // namespace

std::unique_ptr<ArchiveStore> make_directory_store(FileSystem& files, std::string path,
                                                   uint32_t writer_id) {
  return std::make_unique<DirectoryStore>(files, without_slashes(std::move(path)), writer_id);
}

}  // namespace kvorum::storage
