#include "tools/ctl/attempts.h"

#include <iostream>
#include <thread>
#include <utility>

#include "base/text.h"

namespace kvorum::ctl {

void say(std::string_view line) { std::cout << line << '\n' << std::flush; }

absl::Status keep_trying(std::chrono::seconds timeout, absl::FunctionRef<absl::Status()> attempt) {
  const auto begin = std::chrono::steady_clock::now();
  absl::Status last_said;
  for (;;) {
    absl::Status status = attempt();
    const auto waited = std::chrono::steady_clock::now() - begin;
    // A refusal may rest on a node that is about to return.
    const bool retry = absl::IsUnavailable(status) || absl::IsUnauthenticated(status) ||
                       (absl::IsFailedPrecondition(status) && waited < kShortTimeout);
    if (!retry || waited >= timeout) return status;
    if (std::exchange(last_said, status) != status)
      say(base::concat("waiting: ", status.message()));
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

}  // namespace kvorum::ctl
