// Logs at startup which node this is, its durability, and which settings have no effect.
#pragma once

#include <string>

#include "server/engine/options/options.h"
#include "server/shell/config/directive_reader.h"

namespace kvorum::server {

// `config_file` is absolute, or empty if there is none. REQUIRES: the log is open.
void log_start_report(const OptionTable& options, const std::string& config_file,
                      const ConfigNotes& notes);

// Exposed for its test.
[[nodiscard]] std::string durability_text(const OptionTable& options);

}  // namespace kvorum::server
