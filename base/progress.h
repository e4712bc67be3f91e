// How far long work has come: a bar on standard error where that is a terminal, nothing
// elsewhere. One thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace kvorum::base {

enum class Unit { kBytes, kKeys };

class Progress {
 public:
  // `shown` false: never a bar.
  explicit Progress(bool shown) : shown_(shown) {}
  ~Progress() { clear(); }
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // Where no bar is shown, gives `log` a progress_line() every few seconds.
  void log_with(std::function<void(std::string_view)> log) { log_ = std::move(log); }
  // Something of `total` units begins: "restore: the log".
  void begin(std::string what, uint64_t total, Unit unit = Unit::kBytes);
  // So much of it is done. Draws the first time, and then at most ten times a second.
  void reach(uint64_t done);
  // For a caller that keeps the time itself: draws this progress_line() now.
  void draw(std::string_view line);
  // Takes the bar away, before anything else is printed.
  void clear();

 private:
  const bool shown_;
  std::function<void(std::string_view)> log_;
  bool drawn_ = false;
  std::string what_;
  uint64_t total_ = 0;
  Unit unit_ = Unit::kBytes;
  std::chrono::steady_clock::time_point begun_, drawn_at_;
};

// The line that is drawn: "[#####-----]  50 %  12.3 MB/s  4 s left  what". What is long comes last:
// a terminal cuts it off.
[[nodiscard]] std::string progress_line(std::string_view what, uint64_t done, uint64_t total,
                                        Unit unit, double seconds);

// True if standard error is a terminal that nothing else is written to. `many_lines`: the command
// prints many lines to standard output, which must then be a file.
[[nodiscard]] bool has_place_for_bar(bool many_lines);

}  // namespace kvorum::base
