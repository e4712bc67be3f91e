#include "server/shell/http/metrics_site.h"

#include <pthread.h>

#include <chrono>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/shell/http/page_files.h"
#include "server/shell/http/prometheus_text.h"
#include "server/shell/http/status_json.h"

namespace kvorum::server {

namespace {

// A sample is used for so long, and the loop is given as long to make the next.
constexpr std::chrono::microseconds kSampleLifetime{100'000};
// A loop that has not turned for so long is busy, and its clients wait.
constexpr int64_t kBusyLoopUs = 2'000'000;

HttpResponse page_response(std::string_view path) {
  const std::string_view name = path == "/" ? "index.html" : path.substr(path.empty() ? 0 : 1);
  const std::string_view bytes = page_file(name);
  if (bytes.empty()) return {404, "not found; there are /, /metrics, /live and /ready\n"};
  return {200, std::string(bytes),
          name.ends_with(".html")  ? "text/html; charset=utf-8"
          : name.ends_with(".css") ? "text/css; charset=utf-8"
          : name.ends_with(".svg") ? "image/svg+xml"
                                   : "text/javascript; charset=utf-8"};
}

}  // namespace

MetricsSite::MetricsSite(Host& host, std::function<void()> want_sample, std::string_view not_ready)
    : host_(host), want_sample_(std::move(want_sample)), not_ready_(not_ready), http_(host, *this) {
  CHECK_EQ(pthread_getcpuclockid(pthread_self(), &loop_cpu_clocks_.emplace_back()), 0);
}

absl::Status MetricsSite::open(const Options& options) {
  absl::Status status = http_.open(options.metrics_bind, options.metrics_port);
  if (status.ok()) return status;
  return {status.code(), base::concat("metrics-port and metrics-bind: ", status.message())};
}

void MetricsSite::report(std::string_view not_ready) {
  const int64_t now_us = host_.stopwatch_us();
  const std::lock_guard lock(mutex_);
  not_ready_ = not_ready;
  reported_us_ = now_us;
}

void MetricsSite::publish(Sample sample) {
  auto other = std::make_shared<const Sample>(std::move(sample));
  {
    const std::lock_guard lock(mutex_);
    sample_.swap(other);
    sample_wanted_ = false;
  }
  published_.notify_one();
}

// A busy loop makes this wait only once: later calls return the old sample at once.
std::shared_ptr<const Sample> MetricsSite::fresh_sample() {
  std::unique_lock lock(mutex_);
  const bool old = host_.monotonic_us() - sample_->taken_us >= kSampleLifetime.count();
  if (old && want_sample_ != nullptr && !std::exchange(sample_wanted_, true)) {
    lock.unlock();
    want_sample_();
    lock.lock();
    published_.wait_for(lock, kSampleLifetime, [this] { return !sample_wanted_; });
  }
  return sample_;
}

MetricsSite::Health MetricsSite::health() {
  std::unique_lock lock(mutex_);
  const std::string_view not_ready = not_ready_;
  const int64_t reported_us = reported_us_;
  lock.unlock();
  const int64_t silent_us = reported_us == 0 ? 0 : host_.stopwatch_us() - reported_us;
  if (silent_us < kBusyLoopUs) return {std::string(not_ready), 0};
  const int64_t seconds = silent_us / 1'000'000;
  if (!not_ready.empty()) return {std::string(not_ready), seconds};
  return {base::concat("busy for ", seconds, " s"), seconds};
}

// Not ready if the sample is from before the node became ready: it would contradict that.
MetricsSite::Health MetricsSite::health_with(const Sample& sample) {
  Health now = health();
  if (now.not_ready.empty()) now.not_ready = sample.not_ready;
  return now;
}

void MetricsSite::each_second() {
  int64_t used_ns = 0;
  for (const clockid_t clock : loop_cpu_clocks_) {
    timespec used{};
    if (clock_gettime(clock, &used) == 0)
      used_ns += int64_t{used.tv_sec} * 1'000'000'000 + used.tv_nsec;
  }
  if (used_ns != 0) stall_watch_.look(used_ns);
  if (want_sample_ != nullptr) history_.add(fresh_sample());
}

HttpResponse MetricsSite::get(std::string_view path) {
  if (path == "/live") return live();
  if (path == "/metrics") return metrics();
  if (path == "/status.json") return status();
  if (path != "/ready") return page_response(path);
  const std::string not_ready = health().not_ready;
  if (not_ready.empty()) return {200, "ready\n"};
  return {503, base::concat("not ready: ", not_ready, "\n")};
}

HttpResponse MetricsSite::live() {
  const int64_t seconds = health().busy_seconds;
  if (seconds == 0) return {200, "live\n"};
  if (!stall_watch_.hangs()) return {200, base::concat("live: busy for ", seconds, " s\n")};
  return {503, base::concat("not live: the loop has hung for ", seconds, " s\n")};
}

HttpResponse MetricsSite::metrics() {
  const std::shared_ptr<const Sample> sample = fresh_sample();
  const Health now = health_with(*sample);
  std::string text;
  write_prometheus_text(
      Figure{"kvorum_ready", "1 if /ready says so.", now.not_ready.empty() ? 1.0 : 0.0, {}}, text);
  write_prometheus_text(Figure{"kvorum_busy_seconds",
                               "For how long the loop has not turned, from 2 s on; the other "
                               "figures are from before.",
                               static_cast<double>(now.busy_seconds),
                               {}},
                        text);
  write_prometheus_text(*sample, text);
  return {200, std::move(text), "text/plain; version=0.0.4; charset=utf-8"};
}

HttpResponse MetricsSite::status() {
  const std::shared_ptr<const Sample> sample = fresh_sample();
  return {200,
          status_json(*sample, history_, health_with(*sample).not_ready, host_.wall_us() / 1000),
          "application/json"};
}

}  // namespace kvorum::server
