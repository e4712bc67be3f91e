#include "server/shell/logging/loading_report.h"

#include <gtest/gtest.h>
#include <pty.h>
#include <unistd.h>

#include <array>
#include <string>

namespace kvorum::server {
namespace {

TEST(LoadingReportTest, ATerminalShowsABarUntilLoadingEnds) {
  int screen = -1;
  int terminal = -1;
  ASSERT_EQ(::openpty(&screen, &terminal, nullptr, nullptr, nullptr), 0);
  const int standard_error = ::dup(STDERR_FILENO);
  ::dup2(terminal, STDERR_FILENO);
  ::close(terminal);
  LoadingProgress progress;
  progress.loading = true;
  progress.total_bytes = 100'000'000;
  progress.loaded_bytes = 50'000'000;
  progress.loaded_keys = 7;
  progress.bytes_per_second = 25e6;
  LoadingReport report;
  report.show(progress, 1);
  progress.loading = false;
  report.show(progress, 2);
  ::dup2(standard_error, STDERR_FILENO);
  ::close(standard_error);

  std::string shown;
  std::array<char, 256> part{};
  // Nobody has the terminal open any more, so its end is read as an error.
  for (ssize_t got = 0; (got = ::read(screen, part.data(), part.size())) > 0;) {
    shown.append(part.data(), static_cast<size_t>(got));
  }
  ::close(screen);
  EXPECT_EQ(shown,
            "\r\x1b[?7l[###############---------------]  50 %  25.0 MB/s  2 s left  loading: 7 keys"
            "\x1b[K\x1b[?7h\r\x1b[K");
}

}  // namespace
}  // namespace kvorum::server
