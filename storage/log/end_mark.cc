#include "storage/log/end_mark.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/text.h"
#include "storage/disk/crc32c.h"
#include "storage/log/directory_files.h"
#include "storage/log/identity.h"
#include "storage/log/segment.h"

namespace kvorum::storage {
namespace {

constexpr std::array<std::string_view, 3> kMarkStates = {"synced", "unsynced", "stopped"};
constexpr size_t kMarkOwnerDigits = 8;

// As on the disk.
struct MarkContents {
  uint64_t boot = 0, segment = 0;
  Position written, required;
  uint64_t synced_bytes = 0, term = 0, vote = 0, membership = 0;
  uint64_t cache_hash = 0, birthmark_hash = 0, lock_hash = 0;  // 0: unknown
  uint64_t checksum = 0;

  std::string_view bytes() const { return {reinterpret_cast<const char*>(this), sizeof(*this)}; }
  uint64_t right_checksum() const {
    return crc32c(bytes().substr(0, sizeof(*this) - sizeof(checksum)));
  }
};
static_assert(sizeof(MarkContents) == 112);

std::string mark_file_name(const InstanceId& instance, const EndMark::Name& name) {
  return base::concat("end-", hex(instance).substr(0, kMarkOwnerDigits), "-", name.boot, "-",
                      name.segment, "-", kMarkStates[static_cast<size_t>(name.state)]);
}

std::optional<EndMark::Name> parse_mark_name(std::string_view file) {
  const std::vector<std::string> parts = absl::StrSplit(std::string(file), '-');
  EndMark::Name name;
  if (parts.size() != 5 || parts[0] != "end" || parts[1].size() != kMarkOwnerDigits ||
      !absl::SimpleAtoi(parts[2], &name.boot) || !absl::SimpleAtoi(parts[3], &name.segment)) {
    return std::nullopt;
  }
  const auto* state = std::ranges::find(kMarkStates, parts[4]);
  if (state == kMarkStates.end()) return std::nullopt;
  name.state = static_cast<EndMark::State>(state - kMarkStates.begin());
  return name;
}

std::optional<EndMark::Name> parse_own_mark_name(const InstanceId& instance,
                                                 std::string_view file) {
  const auto name = parse_mark_name(file);
  return name.has_value() && file == mark_file_name(instance, *name) ? name : std::nullopt;
}

uint64_t hash_of_cache(FileSystem& files, const std::string& directory, const KernelBoot& boot) {
  return boot == KernelBoot{} ? 0 : crc32c(hex(boot) + files.mount_id(directory));
}

// Changes if a copy has replaced the mark by a new file, as rsync does.
uint64_t hash_of_birthmark(FileSystem& files, const std::string& path) {
  return crc32c(files.birthmark(path).value_or(""));
}

// Changes if a copy has overwritten the files in place, as cp does, but also with chown.
uint64_t hash_of_lock(FileSystem& files, const std::string& directory) {
  return crc32c(files.change_time(join_path(directory, kLockName)));
}

bool known_to_differ(uint64_t one, uint64_t other) {
  return one != 0 && other != 0 && one != other;
}

std::optional<MarkContents> read_mark_contents(FileSystem& files, const std::string& path) {
  const auto file = files.open(path, OpenMode::kRead);
  if (!file.ok()) return std::nullopt;
  MarkContents contents;
  const auto got = (*file)->read_at(0, reinterpret_cast<char*>(&contents), sizeof(contents));
  const bool valid =
      got.ok() && *got == sizeof(contents) && contents.checksum == contents.right_checksum();
  return valid ? std::optional(contents) : std::nullopt;
}

}  // namespace

bool is_end_mark_file(std::string_view name) { return parse_mark_name(name).has_value(); }

absl::StatusOr<std::optional<EndMark>> read_end_mark(FileSystem& files,
                                                     const std::string& directory,
                                                     const InstanceId& instance,
                                                     const KernelBoot& kernel_boot) {
  const auto listed = files.list(directory);
  if (!listed.ok()) return listed.status();
  std::vector<EndMark::Name> names;
  for (const std::string& file : *listed) {
    if (const auto name = parse_own_mark_name(instance, file)) names.push_back(*name);
  }
  if (names.empty()) return std::nullopt;
  EndMark mark;
  mark.name = std::ranges::max(names);
  mark.replaced = names.size() > 1;
  const std::string path = join_path(directory, mark_file_name(instance, mark.name));
  const std::optional<MarkContents> contents = read_mark_contents(files, path);
  if (!contents.has_value()) return mark;
  const auto order =
      std::pair(contents->boot, contents->segment) <=> std::pair(mark.name.boot, mark.name.segment);
  const bool cache_kept = contents->cache_hash != 0 &&
                          contents->cache_hash == hash_of_cache(files, directory, kernel_boot);
  const bool may_have_lost_rename = !cache_kept && mark.name.state == EndMark::State::kUnsynced &&
                                    contents->boot == mark.name.boot &&
                                    contents->segment == mark.name.segment + 1;
  // A copy made of hard links keeps the old name, and shares the later contents.
  mark.replaced |= std::is_gt(order) && !may_have_lost_rename;
  if (std::is_gt(order) || contents->boot != mark.name.boot) return mark;
  if (std::is_eq(order)) {
    mark.progress = {contents->written, contents->required, contents->synced_bytes,
                     HardState{Term{contents->term}, NodeId{static_cast<uint16_t>(contents->vote)}},
                     Lsn{contents->membership}};
  }
  mark.cache_kept = cache_kept;
  mark.replaced |= known_to_differ(contents->birthmark_hash, hash_of_birthmark(files, path));
  // After a clean stop the mark's name reveals an older copy.
  if (mark.name.state != EndMark::State::kStopped &&
      !files.surely_not_overwritten(join_path(directory, kLockName))) {
    mark.replaced |= known_to_differ(contents->lock_hash, hash_of_lock(files, directory));
  }
  return mark;
}

EndMarkWriter::EndMarkWriter(FileSystem& files, std::string directory, const InstanceId& instance,
                             const KernelBoot& kernel_boot)
    : files_(files),
      directory_(std::move(directory)),
      instance_(instance),
      kernel_boot_(kernel_boot) {}

absl::Status EndMarkWriter::take_over(const std::string& new_path) {
  const auto names = files_.list(directory_);
  if (!names.ok()) return names.status();
  std::optional<std::string> old_path;
  for (const std::string& name : *names) {
    if (!is_end_mark_file(name)) continue;
    const std::string path = join_path(directory_, name);
    if (!old_path.has_value() && parse_own_mark_name(instance_, name).has_value()) {
      old_path = path;
    } else if (absl::Status status = files_.remove(path); !status.ok()) {
      return status;
    }
  }
  path_ = old_path.value_or(new_path);
  auto file = files_.open(path_, old_path.has_value() ? OpenMode::kReadWrite : OpenMode::kCreate);
  if (!file.ok()) return file.status();
  file_ = *std::move(file);
  cache_hash_ = hash_of_cache(files_, directory_, kernel_boot_);
  birthmark_hash_ = hash_of_birthmark(files_, path_);
  // This erases the trace of a copy, so it comes after the new segment has recorded any doubt.
  files_.watch_for_overwrite(join_path(directory_, kLockName));
  lock_hash_ = hash_of_lock(files_, directory_);
  return absl::OkStatus();
}

absl::Status EndMarkWriter::set_name(const EndMark::Name& name) {
  if (name == name_) return absl::OkStatus();
  absl::Status status = rename(name);
  if (status.ok()) status = files_.sync_directory(directory_);
  if (status.ok()) name_ = name;
  return status;
}

absl::Status EndMarkWriter::name_next_segment() {
  CHECK(name_.state == EndMark::State::kUnsynced);
  const EndMark::Name name = {name_.boot, name_.segment + 1, name_.state};
  const std::optional<EndMark::Progress> progress = progress_;  // already of that segment
  if (absl::Status status = rename(name); !status.ok()) return status;
  name_ = name;
  return progress.has_value() ? set_progress(*progress) : absl::OkStatus();
}

absl::Status EndMarkWriter::rename(const EndMark::Name& name) {
  if (name.segment != name_.segment) progress_.reset();
  name_ = {};
  const std::string path = join_path(directory_, mark_file_name(instance_, name));
  absl::Status status = file_ == nullptr ? take_over(path) : absl::OkStatus();
  if (status.ok() && name.state == EndMark::State::kStopped) status = file_->sync();
  if (status.ok() && path != path_) status = files_.rename(path_, path);
  if (absl::IsNotFound(status) && file_ != nullptr) {  // somebody has deleted it
    file_.reset();
    return rename(name);
  }
  if (status.ok()) path_ = path;
  return status;
}

absl::Status EndMarkWriter::set_progress(const EndMark::Progress& progress) {
  progress_ = progress;
  MarkContents contents{.boot = name_.boot,
                        .segment = name_.segment,
                        .written = progress.written,
                        .required = progress.required,
                        .synced_bytes = progress.synced_bytes,
                        .term = progress.hard_state.term.value(),
                        .vote = progress.hard_state.voted_for.value(),
                        .membership = progress.membership.value(),
                        .cache_hash = cache_hash_,
                        .birthmark_hash = birthmark_hash_,
                        .lock_hash = lock_hash_};
  contents.checksum = contents.right_checksum();
  const std::array<std::string_view, 1> pieces = {contents.bytes()};
  absl::Status status = file_->write_at(0, pieces);
  // Old contents would vouch for too short a log. Empty ones vouch for nothing.
  return absl::IsResourceExhausted(status) ? file_->truncate(0) : status;
}

void EndMarkWriter::distrust_cache() {
  cache_hash_ = 0;
  if (progress_.has_value()) set_progress(*progress_).IgnoreError();
}

}  // namespace kvorum::storage
