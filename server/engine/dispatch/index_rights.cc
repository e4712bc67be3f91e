#include "server/engine/dispatch/index_rights.h"

#include <algorithm>
#include <vector>

#include "server/engine/access/account.h"
#include "server/engine/arguments.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

std::optional<std::string> denied_prefix(const Session& session, const Command& command,
                                         std::string_view name,
                                         const absl::StatusOr<search::Definition>& definition,
                                         KeyUse use) {
  if (!session.login.restricted) return std::nullopt;
  const std::vector<std::string> prefixes =
      definition.ok() ? definition->prefixes : std::vector<std::string>(1);
  const auto is_index = [&](std::string_view allowed) { return is_word(name, allowed); };
  std::string denied;
  for (const Selector& selector : session.login.account->user().selectors()) {
    const Selector::Verdict verdict = selector.verdict_on(command);
    if (!verdict.allowed && std::ranges::none_of(verdict.first_arguments, is_index)) continue;
    const auto first_denied = std::ranges::find_if_not(
        prefixes, [&](const std::string& prefix) { return selector.allows_prefix(prefix, use); });
    if (first_denied == prefixes.end()) return std::nullopt;
    denied = *first_denied;
  }
  return denied;
}

}  // namespace kvorum::server
