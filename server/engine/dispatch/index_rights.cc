#include "server/engine/dispatch/index_rights.h"

#include <algorithm>
#include <vector>

#include "server/engine/access/account.h"
#include "server/engine/arguments.h"
#include "server/engine/session/session.h"

namespace kvorum::server {
namespace {

bool allows_search_command(const Selector& selector, const Command& command,
                           std::string_view first_argument) {
  const Selector::Verdict verdict = selector.verdict_on(command);
  return verdict.allowed ||
         std::ranges::any_of(verdict.first_arguments,
                             [&](std::string_view each) { return is_word(first_argument, each); });
}

}  // namespace

std::optional<std::string> denied_prefix(const Session& session, const Command& command,
                                         std::string_view name,
                                         const absl::StatusOr<search::Definition>& definition,
                                         KeyUse use) {
  if (!session.login.restricted) return std::nullopt;
  const std::vector<std::string> prefixes =
      definition.ok() ? definition->prefixes : std::vector<std::string>(1);
  std::string denied;
  for (const Selector& selector : session.login.account->user().selectors()) {
    if (!allows_search_command(selector, command, name)) continue;
    const auto first_denied = std::ranges::find_if_not(
        prefixes, [&](const std::string& prefix) { return selector.allows_prefix(prefix, use); });
    if (first_denied == prefixes.end()) return std::nullopt;
    denied = *first_denied;
  }
  return denied;
}

bool may_use_dictionary(const Session& session, const Command& command,
                        std::string_view first_argument, std::string_view dictionary, KeyUse use) {
  return !session.login.restricted ||
         std::ranges::any_of(session.login.account->user().selectors(), [&](const Selector& each) {
           return allows_search_command(each, command, first_argument) &&
                  each.allows_key(dictionary, use);
         });
}

}  // namespace kvorum::server
