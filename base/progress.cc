#include "base/progress.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "base/standard_error.h"
#include "base/text.h"

namespace kvorum::base {
namespace {

constexpr auto kInterval = std::chrono::milliseconds(100);
constexpr auto kLogInterval = std::chrono::milliseconds(2000);
constexpr size_t kWidth = 30;

}  // namespace

std::string progress_line(std::string_view what, uint64_t done, uint64_t total, Unit unit,
                          double seconds) {
  const double part =
      total == 0 ? 1 : std::min(1.0, static_cast<double>(done) / static_cast<double>(total));
  const auto filled = static_cast<size_t>(part * static_cast<double>(kWidth));
  char numbers[96];
  std::snprintf(numbers, sizeof(numbers), "] %3.0f %%  ", part * 100);
  std::string line = "[" + std::string(filled, '#') + std::string(kWidth - filled, '-') + numbers;
  if (seconds > 0 && done > 0) {
    const bool bytes = unit == Unit::kBytes;
    const double rate = static_cast<double>(done) / seconds;
    const double left = static_cast<double>(total - std::min(total, done)) / rate;
    std::snprintf(numbers, sizeof(numbers), "%.*f %s  %.0f s left  ", bytes ? 1 : 0,
                  bytes ? rate / 1e6 : rate, bytes ? "MB/s" : "keys/s", left);
    line += numbers;
  }
  return concat(line, what);
}

void Progress::begin(std::string what, uint64_t total, Unit unit) {
  clear();
  what_ = std::move(what);
  total_ = total;
  unit_ = unit;
  begun_ = std::chrono::steady_clock::now();
}

void Progress::reach(uint64_t done) {
  if (!shown_ && !log_) return;
  const auto now = std::chrono::steady_clock::now();
  if (now - drawn_at_ < (shown_ ? kInterval : kLogInterval)) return;
  drawn_at_ = now;
  const double seconds = std::chrono::duration<double>(now - begun_).count();
  const std::string line = progress_line(what_, done, total_, unit_, seconds);
  if (shown_) return draw(line);
  log_(line);
}

void Progress::draw(std::string_view line) {
  if (!shown_) return;
  drawn_ = true;
  // Line wrap is off meanwhile: a bar that had wrapped to a second line could not be erased.
  write_standard_error(concat("\r\x1b[?7l", line, "\x1b[K\x1b[?7h"));
}

void Progress::clear() {
  if (!drawn_) return;
  drawn_ = false;
  write_standard_error("\r\x1b[K");
}

bool has_place_for_bar(bool many_lines) {
  if (::isatty(STDERR_FILENO) != 1) return false;
  // Not a pipe: the program that reads it, such as less, may write to the terminal.
  struct stat output {};
  return !many_lines || (::fstat(STDOUT_FILENO, &output) == 0 && S_ISREG(output.st_mode));
}

}  // namespace kvorum::base
