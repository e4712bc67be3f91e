// Waiting for a cluster, with the reason on the standard output. Blocks.
#pragma once

#include <chrono>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace kvorum::ctl {

// Long enough for an election, or for a node that is just restarting.
inline constexpr std::chrono::seconds kShortTimeout{10};

void say(std::string_view line);

// From now on SIGINT, SIGTERM and SIGHUP end the attempts, and only a second one ends the process.
void catch_stop_signals();
// kCancelled if such a signal has come since the last call.
[[nodiscard]] absl::Status take_stop_signal();

// Repeats `attempt` while a node is unavailable or may still lack a new password, and for a short
// time after a refusal.
[[nodiscard]] absl::Status keep_trying(std::chrono::seconds timeout,
                                       absl::FunctionRef<absl::Status()> attempt);

// `attempt` may change `deadline`.
[[nodiscard]] absl::Status keep_trying_until(const std::chrono::steady_clock::time_point& deadline,
                                             absl::FunctionRef<absl::Status()> attempt);

}  // namespace kvorum::ctl
