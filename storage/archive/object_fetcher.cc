#include "storage/archive/object_fetcher.h"

#include <algorithm>

#include "absl/strings/strip.h"
#include "base/check.h"
#include "base/text.h"
#include "storage/archive/object_name.h"
#include "storage/disk/cluster_version.h"
#include "storage/disk/whole_file.h"
#include "storage/log/import_directory.h"
#include "storage/log/segment.h"

namespace kvorum::storage {

std::string ArchiveAccess::shown(const ArchiveObject& object) const {
  const std::string& root = store.shown();
  const std::string folder =
      root.ends_with(':') ? root + object.folder() : join_path(root, object.folder());
  return join_path(folder, object.name());
}

absl::Status ArchiveAccess::with_object_path(const ArchiveObject& object, const std::string& path,
                                             const absl::Status& status) const {
  std::string text(status.message());
  const size_t at = text.find(path);
  if (at == std::string::npos) return status;
  return absl::Status(status.code(), text.replace(at, path.size(), shown(object)));
}

void ArchiveAccess::remove_downloads(absl::FunctionRef<bool(std::string_view)> chosen) const {
  for (const std::string& name : files.list(scratch).value_or(std::vector<std::string>())) {
    if (is_download(name) && chosen(without_upload_suffix(name))) {
      files.remove(join_path(scratch, name)).IgnoreError();
    }
  }
}

absl::StatusOr<std::string> ObjectFetcher::next() {
  CHECK_LT(next_, objects_.size());
  CHECK(!objects_[next_]->is_run());
  if (absl::Status status = access_.store.check_cancelled(); !status.ok()) return status;
  progress_.reach(passed_bytes_);
  absl::Status fetched = next_ < batch_end_ ? absl::OkStatus() : fetch_sound_batch();
  if (!fetched.ok() && !absl::IsDataLoss(fetched)) return fetched;
  const ArchiveObject& object = *objects_[next_++];
  passed_bytes_ += object.bytes;
  if (!fetched.ok()) {
    const auto reason = absl::StripPrefix(fetched.message(), access_.store.shown());
    return absl::DataLossError(base::concat(access_.shown(object), reason));
  }
  if (object.writer.version > newest_version()) {
    return absl::FailedPreconditionError(
        base::concat(access_.shown(object), ": has format version ", object.writer.version,
                     ", and this build knows only ", newest_version(), "; use a newer one"));
  }
  std::string path = join_path(directory_, object.name());
  const auto size = size_of_file(access_.files, path);
  if (!size.ok() && !absl::IsNotFound(size.status())) return size.status();
  if (size.value_or(0) == object.bytes) return path;
  return absl::DataLossError(
      base::concat(access_.shown(object), ": was removed or changed since it was listed"));
}

// The store does not say which object of a batch is damaged. Halving finds it with few processes.
absl::Status ObjectFetcher::fetch_sound_batch() {
  while (true) {
    absl::Status status =
        fetch_batch(next_ < suspect_end_ ? (suspect_end_ - next_ + 1) / 2 : kFetchBatchObjects);
    if (!absl::IsDataLoss(status)) return status;
    suspect_end_ = next_ + batch_.size();
    if (batch_.size() == 1) return status;
  }
}

absl::Status ObjectFetcher::fetch_batch(size_t most_objects) {
  drop_batch();
  const std::string folder = objects_[next_]->folder();
  const uint64_t room = access_.store.downloads()
                            ? access_.files.free_bytes(access_.scratch).value_or(UINT64_MAX)
                            : UINT64_MAX;
  const uint64_t most_bytes = std::min(kFetchBatchBytes, room / 2);
  uint64_t bytes = 0;
  for (size_t i = next_; i < objects_.size() && batch_.size() < most_objects; ++i) {
    const uint64_t with_it = bytes + objects_[i]->bytes;
    if (!batch_.empty() && (with_it > most_bytes || objects_[i]->folder() != folder)) break;
    bytes = with_it;
    batch_.push_back(objects_[i]->name());
  }
  // The store's own error would not tell whose disk is full.
  if (bytes > room) {
    return absl::ResourceExhaustedError(base::concat(access_.scratch, ": no room to download ",
                                                     access_.shown(*objects_[next_]), ": it has ",
                                                     bytes, " bytes, and ", room, " are free"));
  }
  const auto directory =
      access_.store.fetch(folder, batch_, access_.scratch,
                          [this](uint64_t arrived) { progress_.reach(passed_bytes_ + arrived); });
  if (!directory.ok()) return directory.status();
  directory_ = *directory;
  batch_end_ = next_ + batch_.size();
  return absl::OkStatus();
}

// Only its own: another thread may download into the same directory.
void ObjectFetcher::drop_batch() {
  if (access_.store.downloads() && !batch_.empty()) {
    std::ranges::sort(batch_);
    access_.remove_downloads([this](std::string_view name) {
      return std::binary_search(batch_.begin(), batch_.end(), name);
    });
  }
  batch_.clear();
}

uint64_t total_bytes(const ObjectList& objects) {
  uint64_t bytes = 0;
  for (const ArchiveObject* object : objects) bytes += object->bytes;
  return bytes;
}

}  // namespace kvorum::storage
