// What the metrics port serves: /metrics, /live, /ready and the status page. The HTTP thread never
// touches the node. It knows only what the loop has told this object, and asks the loop for at most
// ten samples a second, however many requests come.
#pragma once

#include <time.h>

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"
#include "server/shell/http/history.h"
#include "server/shell/http/http_server.h"
#include "server/shell/http/sample.h"
#include "server/shell/http/stall_watch.h"

namespace kvorum::server {

// The public methods belong to the loop's thread.
class MetricsSite final : private HttpHandler {
 public:
  // `want_sample` is called on the HTTP thread, and makes the loop call publish() soon. It is null
  // while there is no node yet, during an import or a restore. `not_ready`: see report().
  MetricsSite(Host& host, std::function<void()> want_sample,
              std::string_view not_ready = "importing");

  // REQUIRES: the options name a metrics port.
  absl::Status open(const Options& options);
  // The event loop's heartbeat; call every few milliseconds. `not_ready`: a static string that says
  // why the node is not ready; empty if it is.
  void report(std::string_view not_ready);
  void publish(Sample sample);
  // The processor clock of another thread that may turn the loop. Call it before open().
  void add_loop_thread(clockid_t clock) { loop_cpu_clocks_.push_back(clock); }

 private:
  struct Health {
    std::string not_ready;
    int64_t busy_seconds = 0;  // for how long the event loop has been blocked; 0: it is running
  };

  HttpResponse get(std::string_view path) override;
  void each_second() override;
  Health health();
  Health health_with(const Sample& sample);
  std::shared_ptr<const Sample> fresh_sample();
  HttpResponse live();
  HttpResponse metrics();
  HttpResponse status();

  Host& host_;
  const std::function<void()> want_sample_;
  std::vector<clockid_t> loop_cpu_clocks_;

  std::mutex mutex_;  // held only to copy these
  std::condition_variable published_;
  std::shared_ptr<const Sample> sample_ = std::make_shared<Sample>();
  bool sample_wanted_ = false;
  std::string_view not_ready_;
  int64_t reported_us_ = 0;  // 0: never

  // Used only on the HTTP thread.
  History history_;
  StallWatch stall_watch_;

  HttpServer http_;  // last: its thread ends before the others are destroyed
};

}  // namespace kvorum::server
