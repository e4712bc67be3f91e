#include "tools/compare/report.h"

#include <algorithm>
#include <cstdio>
#include <string>

#include "base/standard_error.h"
#include "base/text.h"

namespace kvorum::compare {

void Report::begin(uint64_t keys) {
  keys_ = keys;
  begun_at_ = std::chrono::steady_clock::now();
}

void Report::show_progress(std::string_view activity) {
  const auto now = std::chrono::steady_clock::now();
  if (now - shown_at_ < std::chrono::milliseconds(on_terminal_ ? 100 : 5000)) return;
  shown_at_ = now;
  // Halves, since a key is counted at both servers and its user thinks of it as one.
  const std::string line = base::progress_line(
      base::concat(different_, " different, ", unsettled_, " unsettled; ", activity),
      done_keys_ / 2, std::max<uint64_t>(1, keys_ / 2), base::Unit::kKeys,
      std::chrono::duration<double>(now - begun_at_).count());
  on_terminal_ ? bar_.draw(line) : base::write_standard_error(line + "\n");
}

void Report::note(std::string_view text) {
  bar_.clear();
  base::write_standard_error(base::concat("kvorum-compare: ", text, "\n"));
}

void Report::print(std::string_view line) {
  bar_.clear();
  std::fwrite(line.data(), 1, line.size(), stdout);
  std::fputc('\n', stdout);
  std::fflush(stdout);
}

void Report::add_finding(Verdict verdict, std::string_view subject, std::string_view difference) {
  if (verdict == Verdict::kDifferent) {
    ++different_;
    return print(base::concat("different: ", subject, ": ", difference));
  }
  ++unsettled_;
  print(base::concat("unsettled: ", subject, ": it kept changing; last seen: ", difference));
}

void Report::end(uint64_t compared_keys) {
  const char* const outcome = different_ > 0 ? "NOT EQUAL" : unsettled_ > 0 ? "UNSETTLED" : "EQUAL";
  print(base::concat(outcome, ": ", compared_keys, " keys of the source compared, ", different_,
                     " different, ", unsettled_, " unsettled"));
}

}  // namespace kvorum::compare
