#include "tools/ctl/attempts.h"

#include <iostream>
#include <thread>
#include <utility>

#include "base/text.h"

namespace kvorum::ctl {

void say(std::string_view line) { std::cout << line << '\n' << std::flush; }

absl::Status keep_trying(std::chrono::seconds timeout, absl::FunctionRef<absl::Status()> attempt) {
  const auto begin = std::chrono::steady_clock::now();
  auto refused_since = begin;
  absl::Status last_said;
  for (;;) {
    absl::Status status = attempt();
    const auto now = std::chrono::steady_clock::now();
    // A refusal may rest on a node that is about to return, or on a step that the leader has just
    // made itself.
    if (!absl::IsFailedPrecondition(last_said)) refused_since = now;
    const bool retry = absl::IsUnavailable(status) || absl::IsUnauthenticated(status) ||
                       (absl::IsFailedPrecondition(status) && now - refused_since < kShortTimeout);
    if (!retry || now - begin >= timeout) return status;
    if (std::exchange(last_said, status) != status)
      say(base::concat("waiting: ", status.message()));
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

}  // namespace kvorum::ctl
