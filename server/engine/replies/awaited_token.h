// A token of another region stays with its session until its writes have arrived, also after CLIENT
// TOKEN has timed out. Otherwise the next command of a pipeline would read older data. Belongs to
// the loop.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/engine/command/command_traits.h"
#include "server/engine/command/refusal.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

inline constexpr std::string_view kTokenIsLate =
    "The token's writes have not reached this region in time. Ask again.";

// Returns what the TokenCheck does, and drops the token once that is final: only ERR is an error
// that does not pass. REQUIRES: the session awaits a token.
inline std::optional<std::string> check_awaited_token(Session& session) {
  std::optional<std::string> outcome = session.regions.awaited_token(session);
  if (outcome.has_value() && (outcome->empty() || outcome->starts_with("ERR ")))
    session.regions.awaited_token = nullptr;
  return outcome;
}

// Call it at the client's node, before a command runs or is forwarded.
inline Refusal refusal_of_awaited_token(Session& session, const Command& command) {
  if (session.regions.awaited_token == nullptr || !is_about_data(session, command)) return {};
  const std::optional<std::string> outcome = check_awaited_token(session);
  if (outcome.has_value()) return other_refusal(*outcome);
  return {RefusalKind::kTryAgain, std::string(kTokenIsLate)};
}

}  // namespace kvorum::server
