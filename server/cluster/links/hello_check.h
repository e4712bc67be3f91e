// Checks who a node is that says HELLO, on both ends of a connection, before anything is kept for
// it. Errors name both sides' values; they are printable. Pure functions, any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "resp/parser.h"
#include "server/cluster/wire/peer_message.h"
#include "storage/disk/types.h"

namespace kvorum::server::peer {

// Part of the refusal of a node that belongs to another cluster.
inline constexpr std::string_view kOtherIncarnation = "cluster incarnation";

// Fails if the sender's program is too old to be a peer. Call it before the HELLO is authenticated
// or decoded, as old programs do both differently. `hello`: REPLCONF, HELLO, its fields.
[[nodiscard]] absl::Status check_release(resp::Arguments hello);
// The text of that error, with the remedy. `evidence` says how the program's age has shown.
[[nodiscard]] std::string release_too_old(storage::NodeId node, std::string_view evidence);

// A node that has dialled us, and has the secret. `known`: the nodes that may do so, by the
// configuration and the membership; our own id never may. kFailedPrecondition: version (too old for
// the cluster), cluster id, node id, instance or incarnation. Two incarnations go together if
// either is zeros (not yet a member of any cluster).
[[nodiscard]] absl::Status check_hello(const Hello& ours, const Hello& theirs,
                                       std::span<const storage::NodeId> known);
// The answer of the node we have dialled, which has to be `expected`.
[[nodiscard]] absl::Status check_answer(const Hello& ours, const Hello& theirs,
                                        storage::NodeId expected);

// All that a node without the secret is told.
inline constexpr std::string_view kWrongSecret = "wrong cluster secret";
inline constexpr std::string_view kStillLoading = "this node is still loading";
// The refusal of a former member begins with this.
inline constexpr std::string_view kRemoved = "REMOVED ";
// The error line that refuses the node, without its '-': "NOAUTH wrong cluster secret",
// "ERR cluster id "x" here, "y" there"; for kNotFound, a former member, "REMOVED …". REQUIRES:
// !status.ok().
[[nodiscard]] std::string refusal(const absl::Status& status);

}  // namespace kvorum::server::peer
