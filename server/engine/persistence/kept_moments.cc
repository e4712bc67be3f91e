#include "server/engine/persistence/kept_moments.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"

namespace kvorum::server {
namespace {

constexpr std::string_view kFlushKind = "flush", kAskedKind = "asked";

std::string prefix_of_kind(std::string_view kind) {
  return base::concat(storage::kKeptMomentPrefix, kind, "-");
}

std::optional<KeptMoment> parse_moment_name(std::string_view name, const std::string& prefix) {
  if (!name.starts_with(prefix)) return std::nullopt;
  const std::vector<std::string_view> parts = base::split(name.substr(prefix.size()), "-");
  if (parts.size() != 2) return std::nullopt;
  const auto lsn = base::parse_integer<uint64_t>(parts[0]);
  const auto since_ms = base::parse_integer<int64_t>(parts[1]);
  if (!lsn.has_value() || !since_ms.has_value()) return std::nullopt;
  return KeptMoment{storage::Lsn{*lsn}, *since_ms};
}

std::vector<KeptMoment> moments_of_kind(const std::vector<std::string>& names,
                                        std::string_view kind) {
  std::vector<KeptMoment> moments;
  for (const std::string& name : names) {
    if (const auto found = parse_moment_name(name, prefix_of_kind(kind))) moments.push_back(*found);
  }
  return moments;
}

// The old files go last, so that a crash or a full disk loses no moment.
absl::Status write_moments_of_kind(storage::FileSystem& files, const std::string& directory,
                                   const std::vector<std::string>& names, std::string_view kind,
                                   const std::vector<KeptMoment>& wanted) {
  const std::string prefix = prefix_of_kind(kind);
  absl::Status status;
  for (const KeptMoment& each : wanted) {
    status.Update(storage::put_empty_file(
        files, directory, base::concat(prefix, each.lsn.value(), "-", each.since_unix_ms)));
  }
  for (const std::string& name : names) {
    const std::optional<KeptMoment> old = parse_moment_name(name, prefix);
    if (status.ok() && old.has_value() && !std::ranges::contains(wanted, *old))
      status.Update(files.remove(storage::join_path(directory, name)));
  }
  return status;
}

}  // namespace

// Each moment keeps a snapshot, so a test suite that flushes all day gets only three. The oldest
// takes no more flushes, so that it ends. The newest stays apart, so that a short disk can keep it
// alone. The one between stands for all others.
void KeptMoments::add_flush(KeptMoment before, storage::Lsn newest_snapshot) {
  constexpr size_t kMostFlushMoments = 3;
  if (!flushes.empty() && flushes.back().lsn >= newest_snapshot) {  // both need the same files
    flushes.back() = {std::min(flushes.back().lsn, before.lsn), before.since_unix_ms};
    return;
  }
  if (flushes.size() >= kMostFlushMoments) {
    const int64_t since_unix_ms = flushes.back().since_unix_ms;
    flushes.pop_back();
    flushes.back().since_unix_ms = since_unix_ms;
  }
  flushes.push_back(before);
}

void KeptMoments::erase_if(absl::FunctionRef<bool(const KeptMoment&)> is_over) {
  std::erase_if(flushes, is_over);
  if (asked.has_value() && is_over(*asked)) asked.reset();
}

std::vector<storage::Lsn> KeptMoments::lsns() const {
  std::vector<storage::Lsn> all;
  for (const KeptMoment& each : flushes) all.push_back(each.lsn);
  if (asked.has_value()) all.push_back(asked->lsn);
  return all;
}

storage::Lsn KeptMoments::oldest() const {
  storage::Lsn lowest = storage::Lsn::max();
  for (const storage::Lsn lsn : lsns()) lowest = std::min(lowest, lsn);
  return lowest;
}

absl::StatusOr<KeptMoments> read_kept_moments(storage::FileSystem& files,
                                              const std::string& directory) {
  const auto names = files.list(directory);
  if (!names.ok()) return names.status();
  KeptMoments moments;
  moments.flushes = moments_of_kind(*names, kFlushKind);
  std::ranges::sort(moments.flushes, {}, [](const KeptMoment& each) { return each.lsn.value(); });
  const std::vector<KeptMoment> asked = moments_of_kind(*names, kAskedKind);
  // A crash may have left two.
  if (!asked.empty()) moments.asked = std::ranges::max(asked, {}, &KeptMoment::since_unix_ms);
  return moments;
}

absl::Status write_kept_moments(storage::FileSystem& files, const std::string& directory,
                                const KeptMoments& moments) {
  const auto names = files.list(directory);
  if (!names.ok()) return names.status();
  std::vector<KeptMoment> asked;
  if (moments.asked.has_value()) asked.push_back(*moments.asked);
  absl::Status status =
      write_moments_of_kind(files, directory, *names, kFlushKind, moments.flushes);
  status.Update(write_moments_of_kind(files, directory, *names, kAskedKind, asked));
  return status;
}

}  // namespace kvorum::server
