#include "storage/archive/rclone_download.h"

#include <algorithm>
#include <optional>

#include "base/text.h"
#include "storage/archive/object_name.h"
#include "storage/disk/whole_file.h"
#include "storage/log/segment.h"

namespace kvorum::storage {
namespace {

constexpr size_t kCheckers = 32;

}  // namespace

bool is_whole_object(std::string_view name, uint64_t bytes) {
  const std::optional<ArchiveObject> object = parse_object_name({}, name);
  return object.has_value() && object->bytes == bytes;
}

absl::Status RcloneDownload::prepare() {
  if (wanted_.size() != 1) return absl::OkStatus();
  auto file = create_anew(files_, join_path(scratch_, wanted_[0]));
  if (!file.ok()) return absl::FailedPreconditionError(file.status().message());
  file_ = *std::move(file);
  return absl::OkStatus();
}

// rclone says the same of a broken connection as `crypt` of damage in an object's last block of
// 64 KiB. Damage ends every attempt at the same byte, which a connection rarely does.
absl::Status RcloneDownload::attempt() {
  constexpr size_t kAttempts = 3;
  // The first `absent` of the wanted objects were asked for, and have not come.
  for (size_t absent = 0, fruitless = 0; absent < wanted_.size();) {
    const uint64_t before = bytes_;
    const size_t count = std::min(wanted_.size() - absent, most_at_once_);
    absl::Status status = unless_not_found(
        file_ != nullptr ? download_one() : download_many({&wanted_[absent], count}));
    const size_t arrived = take_arrived();
    // rclone 1.60 hangs if it has more names than checkers, and all of those fail.
    most_at_once_ = status.ok() ? 2 * count : kCheckers;
    if (status.ok()) absent += count - std::min(count, arrived);
    if (!status.ok() && !absl::IsOutOfRange(status)) return status;
    fruitless = status.ok() || bytes_ != before ? 0 : fruitless + 1;
    if (fruitless == kAttempts) return explain_early_end();
  }
  return absl::OkStatus();
}

absl::Status RcloneDownload::explain_early_end() {
  const absl::StatusOr<bool> encrypted = calls_.is_encrypted();
  if (!encrypted.ok()) return encrypted.status();
  if (*encrypted) return calls_.damaged(", or the connection always breaks at the same byte");
  return absl::UnavailableError(
      base::concat(calls_.shown(), ": the connection breaks again and again"));
}

size_t RcloneDownload::take_arrived() {
  return std::erase_if(wanted_, [&](const std::string& name) {
    const uint64_t bytes = size_of_file(files_, join_path(scratch_, name)).value_or(0);
    if (!is_whole_object(name, bytes)) return false;
    if (file_ == nullptr) bytes_ += bytes;
    return true;
  });
}

// Through a pipe, so that a large snapshot can go on where it was interrupted.
absl::Status RcloneDownload::download_one() {
  ProgramCall call;
  call.limit_ms = calls_.options().call_ms;
  call.output = [&](std::string_view bytes) {
    absl::Status status = file_->write_at(bytes_, {&bytes, 1});
    reach_(bytes_ += bytes.size());
    return status;
  };
  const std::string line = one_per_line(wanted_);
  call.input = line;
  return calls_.run({"cat", base::concat("--offset=", bytes_), "--files-from-raw=-",
                     "--no-traverse", base::concat(kRcloneAlias, folder_)},
                    std::move(call));
}

absl::Status RcloneDownload::download_many(std::span<const std::string> names) {
  const std::string lines = one_per_line(names);
  ProgramCall call;
  call.input = lines;
  // Nothing arrives until all names are looked up. A timeout makes the next batch small.
  call.limit_ms =
      names.size() > kCheckers ? calls_.options().call_ms / 4 : calls_.options().call_ms;
  // With "./", a path can be taken neither for a flag nor for a remote. Several streams would
  // give an unfinished file its whole size.
  return calls_.run(
      {"copy", "--files-from-raw=-", "--no-traverse", "--no-check-dest", "--multi-thread-streams=0",
       base::concat("--transfers=", kCheckers), base::concat("--checkers=", kCheckers),
       base::concat(kRcloneAlias, folder_), scratch_.starts_with('/') ? scratch_ : "./" + scratch_},
      std::move(call), [&](uint64_t bytes) { reach_(bytes_ + bytes); });
}

}  // namespace kvorum::storage
