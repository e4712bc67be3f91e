// Finds the files to import, from a given path or by their names in Redis's directory. Blocks on
// the disk; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"

namespace kvorum::server {

inline constexpr std::string_view kStandardInputPath = "-";

struct ImportSource {
  enum class Kind : uint8_t {
    kUnknown,     // one file, whose format is detected from its contents
    kAppendOnly,  // one file, which may be empty or begin with a dump
    kManifest,    // the files of a manifest
  };

  Kind kind = Kind::kUnknown;
  std::vector<std::string> paths;  // in the order in which they are read
};

// Redis's options dbfilename, appenddirname and appendfilename.
struct RedisFileNames {
  std::string dump = "dump.rdb";
  std::string aof_directory = "appendonlydir";
  std::string aof = "appendonly.aof";
};

// Paths; empty: there is none.
struct RedisFiles {
  std::string dump;
  std::string append_only;  // a manifest, or the single file of Redis before 7.0
};

// What Redis would load from this directory with `appendonly no`, and with `appendonly yes`.
[[nodiscard]] absl::StatusOr<RedisFiles> find_redis_files(storage::FileSystem& files,
                                                          const std::string& directory,
                                                          const RedisFileNames& names);

// `path`: a file, kStandardInputPath, a manifest, a directory with one manifest, or Redis's
// directory if only one kind of file is there.
[[nodiscard]] absl::StatusOr<ImportSource> source_at(storage::FileSystem& files,
                                                     const std::string& path);
// `path`: RedisFiles::append_only.
[[nodiscard]] absl::StatusOr<ImportSource> append_only_source(storage::FileSystem& files,
                                                              const std::string& path);

// True if `directory` has the source's file, or its manifest's folder.
[[nodiscard]] bool lies_in(storage::FileSystem& files, const ImportSource& source,
                           const std::string& directory);

}  // namespace kvorum::server
