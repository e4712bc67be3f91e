// A snapshot as a replica gets it: a file in Redis's format, between a head and perhaps an end
// mark. The background thread's.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "server/engine/host/background_parts.h"
#include "storage/changes/rdb_writer.h"

namespace kvorum::server {

enum class CopyContents : uint8_t { kAll, kFunctions, kNothing };

struct CopyForm {
  storage::RdbReaderKind reader = storage::RdbReaderKind::kRedis;
  std::string end_mark;  // empty: the head has the length instead
  CopyContents contents = CopyContents::kAll;
};

[[nodiscard]] absl::StatusOr<std::unique_ptr<PartMaker>> open_replica_copy(
    storage::FileSystem& files, const std::string& path, const CopyForm& form);

}  // namespace kvorum::server
