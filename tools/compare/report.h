// What kvorum-compare tells its user: findings on standard output, progress on standard error.
// One thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

#include "base/progress.h"

namespace kvorum::compare {

enum class Verdict : uint8_t { kDifferent, kUnsettled };

class Report {
 public:
  // `keys`: how many the two servers have together.
  void begin(uint64_t keys);
  void add_done_keys(uint64_t keys) { done_keys_ += keys; }
  // Rate-limited, so it may be called often.
  void show_progress(std::string_view activity);
  void note(std::string_view text);
  void add_finding(Verdict verdict, std::string_view subject, std::string_view difference);
  // Prints the last line.
  void end(uint64_t compared_keys);

  [[nodiscard]] uint64_t different() const { return different_; }
  [[nodiscard]] uint64_t unsettled() const { return unsettled_; }

 private:
  void print(std::string_view line);

  const bool on_terminal_ = base::has_place_for_bar(/*many_lines=*/false);
  base::Progress bar_{on_terminal_};
  uint64_t keys_ = 0, done_keys_ = 0, different_ = 0, unsettled_ = 0;
  std::chrono::steady_clock::time_point begun_at_, shown_at_;
};

}  // namespace kvorum::compare
