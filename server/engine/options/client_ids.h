// The ids of clients. A standalone node counts 1, 2, 3. In a cluster an id is a counter followed by
// the node's id in five decimal digits, so that no node takes another one's id for that of a client
// of its own. Pure functions.
#pragma once

#include <cstdint>
#include <string_view>

#include "storage/disk/types.h"

namespace kvorum::server {

struct Options;

// `run_id`: random hexadecimal digits. In a cluster the counter begins at a number taken from them,
// so that an id from before a restart names nobody. It leaves room for 90 billion connections below
// 2^53, up to which JavaScript's numbers are exact.
[[nodiscard]] uint64_t first_client_id(const Options& options, std::string_view run_id);
[[nodiscard]] uint64_t next_client_id(const Options& options, uint64_t id);
// The node that has assigned the client id; 0 unless that is another node.
[[nodiscard]] storage::NodeId other_node_of_client(const Options& options, uint64_t id);

}  // namespace kvorum::server
