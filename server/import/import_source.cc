#include "server/import/import_source.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/text.h"
#include "server/import/aof_manifest.h"
#include "storage/disk/whole_file.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"

namespace kvorum::server {
namespace {

constexpr std::string_view kManifestSuffix = ".manifest";

// A file that cannot be opened exists: reading it will say what is wrong.
bool file_exists(storage::FileSystem& files, const std::string& path) {
  return !absl::IsNotFound(files.open(path, storage::OpenMode::kRead).status());
}

absl::StatusOr<ImportSource> read_manifest(storage::FileSystem& files, const std::string& path) {
  const auto text = storage::read_file_start(files, path, kMaxManifestBytes + 1);
  if (!text.ok()) return text.status();
  const auto names = parse_aof_manifest(*text);
  if (!names.ok()) return absl::DataLossError(base::concat(path, ": ", names.status().message()));
  ImportSource source;
  source.kind = ImportSource::Kind::kManifest;
  const std::string directory = path.substr(0, path.find_last_of('/') + 1);
  for (const std::string& name : *names) {
    source.paths.push_back(base::concat(directory.empty() ? "./" : directory, name));
  }
  return source;
}

absl::StatusOr<std::string> find_append_only(storage::FileSystem& files,
                                             const std::string& directory,
                                             const RedisFileNames& names) {
  const std::string inner = storage::join_path(directory, names.aof_directory);
  std::string manifest = storage::join_path(inner, base::concat(names.aof, kManifestSuffix));
  std::string single = storage::join_path(directory, names.aof);
  const bool has_single = file_exists(files, single);
  if (file_exists(files, manifest)) {
    // Redis 7.0 first names the single file in a manifest, and then moves it. It may have stopped
    // in between.
    const std::string moved = storage::join_path(inner, names.aof);
    if (!has_single || file_exists(files, moved)) return manifest;
    const auto source = read_manifest(files, manifest);
    return source.ok() && source->paths == std::vector{moved} ? single : manifest;
  }
  if (has_single) return single;
  // Files without their manifest are data too: the import will say that it is missing.
  const auto parts = files.list(inner);
  if (absl::IsNotFound(parts.status())) return std::string();
  if (!parts.ok()) return parts.status();
  const auto is_part = [&](const std::string& name) { return name.starts_with(names.aof); };
  return std::ranges::any_of(*parts, is_part) ? manifest : std::string();
}

absl::StatusOr<ImportSource> source_in(storage::FileSystem& files, const std::string& directory,
                                       const std::vector<std::string>& names) {
  std::vector<std::string> found;
  for (const std::string& name : names) {
    if (base::ends_with_ignoring_case(name, kManifestSuffix) && !name.starts_with("temp-")) {
      found.push_back(storage::join_path(directory, name));
    }
  }
  if (found.empty()) {
    const auto redis = find_redis_files(files, directory, {});
    if (!redis.ok()) return redis.status();
    if (!redis->dump.empty()) found.push_back(redis->dump);
    if (!redis->append_only.empty()) found.push_back(redis->append_only);
  }
  if (found.empty()) {
    return absl::NotFoundError(base::concat(
        directory, ": has no manifest, appendonlydir, appendonly.aof or dump.rdb; name the file"));
  }
  if (found.size() > 1) {
    return absl::FailedPreconditionError(base::concat(directory, ": has both ", found[0], " and ",
                                                      found[1], "; name the one to import"));
  }
  return source_at(files, found.front());
}

}  // namespace

absl::StatusOr<RedisFiles> find_redis_files(storage::FileSystem& files,
                                            const std::string& directory,
                                            const RedisFileNames& names) {
  RedisFiles found;
  const std::string dump = storage::join_path(directory, names.dump);
  if (!names.dump.empty() && file_exists(files, dump)) found.dump = dump;
  if (names.aof.empty()) return found;
  auto append_only = find_append_only(files, directory, names);
  if (!append_only.ok()) return append_only.status();
  found.append_only = *std::move(append_only);
  return found;
}

absl::StatusOr<ImportSource> append_only_source(storage::FileSystem& files,
                                                const std::string& path) {
  if (base::ends_with_ignoring_case(path, kManifestSuffix)) return read_manifest(files, path);
  return ImportSource{ImportSource::Kind::kAppendOnly, {path}};
}

absl::StatusOr<ImportSource> source_at(storage::FileSystem& files, const std::string& path) {
  if (path != kStandardInputPath) {
    const std::string directory = storage::without_slashes(path);
    if (const auto names = files.list(directory); names.ok()) {
      return source_in(files, directory, *names);
    }
  }
  if (base::ends_with_ignoring_case(path, kManifestSuffix) ||
      base::ends_with_ignoring_case(path, ".aof") ||
      base::ends_with_ignoring_case(path, ".aof.gz")) {
    return append_only_source(files, path);
  }
  return ImportSource{ImportSource::Kind::kUnknown, {path}};
}

bool lies_in(storage::FileSystem& files, const ImportSource& source, const std::string& directory) {
  if (source.paths.empty()) return false;
  const std::vector<std::string_view> parts = base::split(source.paths.front(), "/");
  const size_t depth = source.kind == ImportSource::Kind::kManifest ? 2 : 1;
  if (parts.size() < depth) return false;
  std::string there(storage::without_slashes(directory));
  for (const std::string_view part : std::span(parts).last(depth)) there += base::concat("/", part);
  const auto id = files.id_of(there);
  return id.ok() && id == files.id_of(source.paths.front());
}

}  // namespace kvorum::server
