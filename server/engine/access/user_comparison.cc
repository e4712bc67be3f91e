#include "server/engine/access/user_comparison.h"

#include <algorithm>

#include "base/long_work.h"
#include "server/engine/access/password.h"
#include "server/engine/access/user.h"

namespace kvorum::server {

namespace {

template <class List>
bool are_all_in(const List& some, const List& all) {
  return std::ranges::all_of(some,
                             [&](const auto& each) { return std::ranges::count(all, each) > 0; });
}

bool covers_command(const Selector& wide, const Selector& narrow, const Command& command) {
  for (const Command& each : command.subcommands) {
    if (!covers_command(wide, narrow, each)) return false;
  }
  const Selector::Verdict allows = wide.verdict_on(command), wants = narrow.verdict_on(command);
  return allows.allowed ||
         (!wants.allowed && are_all_in(wants.first_arguments, allows.first_arguments));
}

bool covers_user(const User& wide, const User& narrow, std::span<const Command* const> commands) {
  if (!narrow.enabled()) return true;
  if (!wide.enabled()) return false;
  if (wide.needs_password({}) &&
      (!narrow.needs_password({}) || !are_all_in(narrow.passwords(), wide.passwords())))
    return false;
  return std::ranges::all_of(narrow.selectors(), [&](const Selector& wanted) {
    return std::ranges::any_of(wide.selectors(), [&](const Selector& given) {
      base::keep_alive();
      return given.covers_patterns_of(wanted) &&
             std::ranges::all_of(commands, [&](const Command* each) {
               return covers_command(given, wanted, *each);
             });
    });
  });
}

// 1: anybody can log in at the nodes that have no requirepass. 2: at all nodes.
int openness(const User& user) {
  if (!user.accepts({Evidence::kPassword, hash_password("")}, {})) return 0;
  return user.follows_requirepass() ? 1 : 2;
}

}  // namespace

std::optional<std::string> find_weaker_user(const UserRules& users, const UserRules& model,
                                            std::span<const Command* const> commands) {
  for (const auto& [name, rules] : users) {
    const auto theirs = model.find(name);
    const std::string_view allowed =
        theirs == model.end() ? std::string_view("off") : theirs->second;
    if (rules != allowed &&
        !covers_user(User::from_stored(allowed), User::from_stored(rules), commands))
      return name;
  }
  return std::nullopt;
}

bool lets_more_in(std::string_view before, std::string_view after) {
  const int was = before.empty() ? 0 : openness(User::from_stored(before));
  const int is = openness(User::from_stored(after));
  const auto may_do_all = [](std::string_view rules) { return rules.find("+@all") != rules.npos; };
  return is > was || (is > 0 && may_do_all(after) && !may_do_all(before));
}

}  // namespace kvorum::server
