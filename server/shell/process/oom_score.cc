#include "server/shell/process/oom_score.h"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <system_error>

#include "base/text.h"

namespace kvorum::server {
namespace {

constexpr const char* kOomScoreFile = "/proc/self/oom_score_adj";

absl::Status oom_score_error() {
  return absl::UnavailableError(
      base::concat("cannot set ", kOomScoreFile, ": ", std::system_category().message(errno)));
}

}  // namespace

absl::Status OomScore::follow(const Options& options) {
  const bool on = options.oom_score_adj != "no";
  if (!original_.has_value()) {
    if (!on) return absl::OkStatus();
    int found = 0;
    if (!(std::ifstream(kOomScoreFile) >> found)) return oom_score_error();
    original_ = found;
  }
  int score = options.oom_score_adj == "absolute" ? 0 : *original_;
  if (on) {
    score +=
        base::parse_integer<int>(base::split(options.oom_score_adj_values, " ")[0]).value_or(0);
  }
  std::ofstream file(kOomScoreFile);
  if (!(file << std::clamp(score, -1000, 1000) << std::flush)) return oom_score_error();
  if (!on) original_.reset();
  return absl::OkStatus();
}

}  // namespace kvorum::server
