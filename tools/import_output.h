// What `kvorum-wal import` prints. Pure functions, any thread.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/import/import_report.h"

namespace kvorum::tools {

// A human-readable summary; empty if no file was recognised.
[[nodiscard]] std::string import_text(const server::ImportReport& report);
[[nodiscard]] std::string import_json(const server::ImportReport& report,
                                      const absl::Status& status);

}  // namespace kvorum::tools
