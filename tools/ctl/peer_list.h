// A list of nodes in the form of the server's option `peers`. Pure, any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace kvorum::ctl {

using PeerList = std::map<int64_t, std::string>;  // host:port by id

// "1=a:6379,2=b:6379". An empty list is an error.
[[nodiscard]] absl::StatusOr<PeerList> parse_peer_list(std::string_view text);
[[nodiscard]] std::string peer_list_text(const PeerList& peers);
[[nodiscard]] std::vector<std::string> addresses_of(const PeerList& peers);

}  // namespace kvorum::ctl
