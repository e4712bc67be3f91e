// What the status page asks for each second. Only page/status.js relies on its form. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/shell/http/history.h"
#include "server/shell/http/sample.h"

namespace kvorum::server {

// `not_ready`: why; empty if it is ready.
[[nodiscard]] std::string status_json(const Sample& sample, const History& history,
                                      std::string_view not_ready, int64_t now_unix_ms);

}  // namespace kvorum::server
