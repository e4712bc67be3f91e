#include "tools/ctl/attempts.h"

#include <csignal>
#include <iostream>
#include <thread>
#include <utility>

#include "base/text.h"

namespace kvorum::ctl {
namespace {

volatile std::sig_atomic_t stop_signal = 0;

void note_stop_signal(int number) {
  stop_signal = number;
  std::signal(number, SIG_DFL);
}

}  // namespace

void catch_stop_signals() {
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    if (std::signal(number, note_stop_signal) == SIG_IGN) std::signal(number, SIG_IGN);  // nohup
  }
}

absl::Status take_stop_signal() {
  const int number = stop_signal;
  if (number == 0) return absl::OkStatus();
  stop_signal = 0;
  return absl::CancelledError(base::concat("interrupted by signal ", number));
}

void say(std::string_view line) { std::cout << line << '\n' << std::flush; }

absl::Status keep_trying(std::chrono::seconds timeout, absl::FunctionRef<absl::Status()> attempt) {
  return keep_trying_until(std::chrono::steady_clock::now() + timeout, attempt);
}

absl::Status keep_trying_until(const std::chrono::steady_clock::time_point& deadline,
                               absl::FunctionRef<absl::Status()> attempt) {
  auto refused_since = std::chrono::steady_clock::now();
  absl::Status last_said;
  for (;;) {
    absl::Status status = take_stop_signal();
    if (status.ok()) status = attempt();
    const auto now = std::chrono::steady_clock::now();
    // A refusal may rest on a node that is about to return, or on a step that the leader has just
    // made itself.
    if (!absl::IsFailedPrecondition(last_said)) refused_since = now;
    const bool retry = absl::IsUnavailable(status) || absl::IsUnauthenticated(status) ||
                       (absl::IsFailedPrecondition(status) && now - refused_since < kShortTimeout);
    if (!retry || now >= deadline) return status;
    if (std::exchange(last_said, status) != status)
      say(base::concat("waiting: ", status.message()));
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

}  // namespace kvorum::ctl
