// What all parts of the transport between leaders share. It outlives them. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/substitute.h"
#include "server/cluster/links/secrets.h"
#include "server/engine/host/host.h"
#include "server/engine/host/link_protocol.h"
#include "server/engine/host/turn_clock.h"
#include "server/links/leader_connections.h"

namespace kvorum::server {

struct LinkSetting {
  [[nodiscard]] const std::string& secret() const { return options.*protocol.secret; }
  [[nodiscard]] const std::string& previous_secret() const {
    return options.*protocol.previous_secret;
  }
  [[nodiscard]] Secrets secrets() const { return valid_secrets(secret(), previous_secret()); }
  [[nodiscard]] bool tls() const { return options.*protocol.tls; }
  [[nodiscard]] int64_t timeout_ms() const { return options.*protocol.timeout_ms; }
  // How long either end waits for each step before the proof.
  [[nodiscard]] int64_t step_timeout_us() const {
    return 1000 * std::clamp<int64_t>(timeout_ms(), 1000, 5000);
  }
  // Puts LinkProtocol::noun in the place of each $0. REQUIRES: `text` is a constant.
  [[nodiscard]] std::string with_noun(std::string_view text) const {
    return absl::Substitute(std::string(text), std::string(protocol.noun));
  }

  const LinkProtocol& protocol;
  Host& host;
  const Options& options;
  const TurnClock& clock;
  LeaderConnections::Events events;
  // As of the last tick.
  std::string name = {};
  bool leads = false;
};

}  // namespace kvorum::server
