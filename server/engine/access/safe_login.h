// Decides whether a password or users really keep strangers out. They do not if a stranger can pose
// as a node for lack of a cluster secret, or can read a password or secret in the manual. Each
// function returns the reason with its remedy, or an empty text if all is well. None quotes a
// password. Belongs to the loop.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "server/engine/options/options.h"
#include "server/engine/session/login.h"

namespace kvorum::server {

class Users;

enum class NodeCount : bool { kOne, kSeveral };

// True if the manual or a file of the package shows this text in place of a password or secret.
[[nodiscard]] bool is_placeholder(std::string_view text);
[[nodiscard]] bool is_placeholder(const PasswordHash& password);
[[nodiscard]] std::string why_placeholder(std::string_view what);
// Whether the user's `rules` have such a password that `before` lacks. Both: User::stored_text().
[[nodiscard]] std::string why_new_placeholder(std::string_view user, std::string_view before,
                                              std::string_view rules);

// True if anybody can pose as a node: the cluster secret is missing or a placeholder.
[[nodiscard]] bool lacks_secret(const Options& options);
// For a node with peers and a login: whether it lacks a secret.
[[nodiscard]] std::string why_secret_is_needed(const Options& options, const Users& users);
// For a change that brings a password or users to `members` nodes. If they have a login already,
// nothing is refused: a leaked password has to be replaced even without a secret.
[[nodiscard]] std::string why_no_first_login(const Options& options, const Users& users,
                                             size_t members);
// For a new node, growth and the next format version: a missing secret, or any placeholder in the
// options or the users in force. Reads all users.
[[nodiscard]] std::string why_login_is_unsafe(const Options& options, const Users& users,
                                              NodeCount nodes);

}  // namespace kvorum::server
