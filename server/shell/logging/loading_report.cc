#include "server/shell/logging/loading_report.h"

#include <algorithm>
#include <string>

#include "base/text.h"
#include "server/shell/logging/logging.h"

namespace kvorum::server {

namespace {

constexpr int64_t kLoadingLogIntervalUs = 2'000'000;
constexpr uint64_t kMegabyte = 1'000'000;

uint64_t percent(const LoadingProgress& progress) {
  if (progress.total_bytes == 0) return 100;
  return std::min<uint64_t>(100, progress.loaded_bytes * 100 / progress.total_bytes);
}

// "loading: 45 %, 1200 of 2600 MB, 250 MB/s, 6 s left, 1000000 keys"
std::string loading_text(const LoadingProgress& progress) {
  const auto rate = static_cast<uint64_t>(progress.bytes_per_second) / kMegabyte;
  if (!progress.loading) {
    return base::concat("loaded ", progress.loaded_bytes / kMegabyte, " MB at ", rate, " MB/s, ",
                        progress.loaded_keys, " keys");
  }
  return base::concat("loading: ", percent(progress), " %, ", progress.loaded_bytes / kMegabyte,
                      " of ", progress.total_bytes / kMegabyte, " MB, ", rate, " MB/s, ",
                      static_cast<uint64_t>(progress.seconds_left), " s left, ",
                      progress.loaded_keys, " keys");
}

std::string loading_bar(const LoadingProgress& progress) {
  const double rate = progress.bytes_per_second;
  const double seconds = rate > 0 ? static_cast<double>(progress.loaded_bytes) / rate : 0;
  return base::progress_line(base::concat("loading: ", progress.loaded_keys, " keys"),
                             progress.loaded_bytes, progress.total_bytes, base::Unit::kBytes,
                             seconds);
}

}  // namespace

void LoadingReport::show(const LoadingProgress& progress, int64_t now_us) {
  if (progress.loading && on_terminal_) {
    bar_.draw(loading_bar(progress));
  } else if (!progress.loading || now_us - logged_us_ >= kLoadingLogIntervalUs) {
    logged_us_ = now_us;
    bar_.clear();
    write_log(LogLevel::kInfo, loading_text(progress));
  }
}

}  // namespace kvorum::server
