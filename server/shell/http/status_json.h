// The JSON that the status page polls each second. Only page/status.js relies on it. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/shell/http/history.h"
#include "server/shell/http/sample.h"

namespace kvorum::server {

// `not_ready`: why the node is not ready; empty if it is.
[[nodiscard]] std::string status_json(const Sample& sample, const History& history,
                                      std::string_view not_ready, int64_t now_unix_ms);

}  // namespace kvorum::server
