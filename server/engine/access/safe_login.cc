#include "server/engine/access/safe_login.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/access/password.h"
#include "server/engine/access/user.h"
#include "server/engine/access/users.h"

namespace kvorum::server {

namespace {

// A list and no pattern, because users have only hashes. Remove none: copies of earlier manuals
// stay public.
constexpr std::string_view kPlaceholders[] = {
    "NEW",
    "OLD",
    "a long password",
    "a new password",
    "a-password",
    "another one",
    "example",
    "for clients",
    "for nodes, long and random",
    "long and random",
    "replace this password",
    "replace this with a long random text",
    "replace this with a third long random text",
    "replace this with another long random text",
    "replace-admin-password",
    "replace-client-password",
    "replace-cluster-secret",
    "replace-reports-password",
    "replace-shop-password",
    "replace-this-password",
};

const std::vector<PasswordHash>& placeholder_hashes() {
  static const std::vector<PasswordHash> kHashes = [] {
    std::vector<PasswordHash> all;
    for (const std::string_view each : kPlaceholders) all.push_back(hash_password(each));
    return all;
  }();
  return kHashes;
}

std::string why_secret_lacks(const Options& options) {
  if (!lacks_secret(options)) return {};
  return base::concat(
      "with a password or users, several nodes need a cluster-secret, or anybody could pose as a "
      "node. ",
      options.cluster_secret.empty() ? "" : "This node accepts a placeholder from the manual. ",
      "Give all nodes the same random secret (openssl rand -hex 32): send each running node "
      "CONFIG SET cluster-secret <secret>, ",
      options.cluster_secret.empty() ? "" : "then clear cluster-previous-secret, ",
      "and put the secret into all files or flags");
}

}  // namespace

bool is_placeholder(std::string_view text) { return std::ranges::contains(kPlaceholders, text); }

bool is_placeholder(const PasswordHash& password) {
  return std::ranges::contains(placeholder_hashes(), password);
}

std::string why_placeholder(std::string_view what) {
  return base::concat(what,
                      " is a placeholder from the manual, which anybody can read. Replace it with "
                      "a random value (openssl rand -hex 32)");
}

std::string why_new_placeholder(std::string_view user, std::string_view before,
                                std::string_view rules) {
  const User changed = User::from_stored(rules);
  for (const PasswordHash& hash : changed.passwords()) {
    if (is_placeholder(hash) &&
        !std::ranges::contains(User::from_stored(before).passwords(), hash)) {
      return why_placeholder(base::concat("a password of user ", user));
    }
  }
  return {};
}

bool lacks_secret(const Options& options) {
  return options.cluster_secret.empty() || is_placeholder(options.cluster_secret) ||
         is_placeholder(options.cluster_previous_secret);
}

std::string why_secret_is_needed(const Options& options, const Users& users) {
  const bool has_login = users.password().current().has_value() || users.in_log() ||
                         users.in_files() || !users.known();
  return has_login ? why_secret_lacks(options) : std::string();
}

std::string why_no_first_login(const Options& options, const Users& users, size_t members) {
  const bool is_first = !users.password().current().has_value() && !users.in_log();
  return is_first && members > 1 ? why_secret_lacks(options) : std::string();
}

std::string why_login_is_unsafe(const Options& options, const Users& users, NodeCount nodes) {
  const std::pair<std::string_view, std::string_view> secrets[] = {
      {"requirepass", options.requirepass},
      {"cluster-secret", options.cluster_secret},
      {"cluster-previous-secret", options.cluster_previous_secret},
      {"region-secret", options.region_secret},
      {"region-previous-secret", options.region_previous_secret},
      {"shard-secret", options.shard_secret},
      {"shard-previous-secret", options.shard_previous_secret}};
  for (const auto& [name, value] : secrets) {
    if (is_placeholder(value)) return why_placeholder(name);
  }
  base::LongLoop loop;
  for (const auto& [name, rules] : users.all()) {
    if (std::string why = why_new_placeholder(name, "", rules); !why.empty()) return why;
    loop.step_over(rules.size());
  }
  return nodes == NodeCount::kSeveral ? why_secret_is_needed(options, users) : std::string();
}

}  // namespace kvorum::server
