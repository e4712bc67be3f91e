// When a command has to wait until this node's users are up to date. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/interfaces/cluster_interface.h"

namespace kvorum::server {

// Without one of these flags, needs_newest_users() need not be asked.
inline constexpr uint64_t kMayNeedNewestUsers = command_flag::kShowsUsers |
                                                command_flag::kSetsUsers | command_flag::kNoAuth |
                                                command_flag::kAdmin | command_flag::kSetsOptions;

// The command shows users, or is a login that the users here would refuse. Or it changes users or
// the password, and the change might end its own session if that login is not verified. While there
// is a leader to ask, also any other login, and a filter of clients by their user.
bool needs_newest_users(Node& node, const Session& session, const Command& command,
                        resp::Arguments arguments);

// Lets a node catch up before it goes by its users. One that cannot must not say that a password is
// wrong or a right missing: clients give up on that, and it may have been granted elsewhere.
Placement place_by_newest_users(Node& node, Session& session);

// For a node that may have missed the withdrawal of a right (Access::trusts_users_at), or does not
// know the cluster's login at all.
Placement place_by_trusted_users(Node& node, Session& session, const Command& command);

}  // namespace kvorum::server
