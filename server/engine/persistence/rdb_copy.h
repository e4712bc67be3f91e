// Turns a snapshot into a file in Redis's format, for a replica or for dump.rdb. Belongs to the
// background thread.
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
  bool has_head = true;             // the line that a replica expects before the file
  std::string script_numbers = {};  // see RdbWriter::begin()
};

[[nodiscard]] absl::StatusOr<std::unique_ptr<PartMaker>> open_rdb_copy(storage::FileSystem& files,
                                                                       const std::string& path,
                                                                       const CopyForm& form);

}  // namespace kvorum::server
