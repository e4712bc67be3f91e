#include "server/engine/persistence/kept_moments.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"

namespace kvorum::server {
namespace {

struct MomentKind {
  std::string_view word;
  std::optional<KeptMoment> KeptMoments::*moment;

  [[nodiscard]] std::string prefix() const {
    return base::concat(storage::kKeptMomentPrefix, word, "-");
  }
};
constexpr MomentKind kMomentKinds[] = {{"flush", &KeptMoments::flush},
                                       {"asked", &KeptMoments::asked}};

std::optional<KeptMoment> parse_moment_name(std::string_view name, const std::string& prefix) {
  if (!name.starts_with(prefix)) return std::nullopt;
  const std::vector<std::string_view> parts = base::split(name.substr(prefix.size()), "-");
  if (parts.size() != 2) return std::nullopt;
  const auto lsn = base::parse_integer<uint64_t>(parts[0]);
  const auto since_ms = base::parse_integer<int64_t>(parts[1]);
  if (!lsn.has_value() || !since_ms.has_value()) return std::nullopt;
  return KeptMoment{storage::Lsn{*lsn}, *since_ms};
}

}  // namespace

storage::Lsn KeptMoments::oldest() const {
  const KeptMoment none = {.lsn = storage::Lsn::max()};
  return std::min(flush.value_or(none).lsn, asked.value_or(none).lsn);
}

absl::StatusOr<KeptMoments> read_kept_moments(storage::FileSystem& files,
                                              const std::string& directory) {
  const auto names = files.list(directory);
  if (!names.ok()) return names.status();
  KeptMoments moments;
  for (const MomentKind& kind : kMomentKinds) {
    std::optional<KeptMoment>& newest = moments.*kind.moment;  // a crash may have left two
    for (const std::string& name : *names) {
      const std::optional<KeptMoment> found = parse_moment_name(name, kind.prefix());
      if (found.has_value() && found->since_unix_ms >= newest.value_or(KeptMoment()).since_unix_ms)
        newest = found;
    }
  }
  return moments;
}

absl::Status write_kept_moments(storage::FileSystem& files, const std::string& directory,
                                const KeptMoments& moments) {
  const auto names = files.list(directory);
  if (!names.ok()) return names.status();
  absl::Status status;
  for (const MomentKind& kind : kMomentKinds) {
    const std::optional<KeptMoment>& wanted = moments.*kind.moment;
    if (wanted.has_value()) {
      status.Update(storage::put_empty_file(
          files, directory,
          base::concat(kind.prefix(), wanted->lsn.value(), "-", wanted->since_unix_ms)));
    }
    for (const std::string& name : *names) {
      const std::optional<KeptMoment> old = parse_moment_name(name, kind.prefix());
      if (status.ok() && old.has_value() && old != wanted)
        status.Update(files.remove(storage::join_path(directory, name)));
    }
  }
  return status;
}

}  // namespace kvorum::server
