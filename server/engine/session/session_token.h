// The tokens of CLIENT TOKEN: a position in one cluster's log as a short printable word. With it a
// client can go on at another node, and sees nothing older there than before. Opaque to clients.
// Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/disk/types.h"
#include "storage/log/record.h"

namespace kvorum::server {

// 40 hex digits, as Redis' replication ids have.
[[nodiscard]] std::string replication_id_of(const storage::Incarnation& incarnation);
// Enough to tell the clusters of one operator apart, without giving the incarnation away.
[[nodiscard]] uint32_t cluster_number(const storage::Incarnation& incarnation);

// REQUIRES: the position is committed, or zeros.
[[nodiscard]] std::string encode_token(const storage::Incarnation& incarnation,
                                       storage::Position position);
// kFailedPrecondition: a token of another cluster; kInvalidArgument: no token, or a damaged one.
[[nodiscard]] absl::StatusOr<storage::Position> decode_token(
    const storage::Incarnation& incarnation, std::string_view token);

}  // namespace kvorum::server
