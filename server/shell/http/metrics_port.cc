#include "server/shell/http/metrics_port.h"

#include "base/check.h"
#include "base/text.h"
#include "server/shell/http/metrics_site.h"
#include "server/shell/http/node_health.h"
#include "server/shell/http/node_watch.h"
#include "server/shell/http/take_sample.h"

namespace kvorum::server {

MetricsPort::MetricsPort(uv_loop_t* loop, Node& node, clockid_t stand_in_clock)
    : loop_(loop), node_(node), stand_in_clock_(stand_in_clock), failures_(node) {}

MetricsPort::~MetricsPort() = default;

size_t MetricsPort::open_files(const Options& options) {
  return options.metrics_port == 0 ? 0 : HttpServer::kOpenFiles;
}

absl::Status MetricsPort::open() {
  const Options& options = node_.options().values();
  if (options.metrics_port == 0) return absl::OkStatus();
  const auto wanted = [](uv_async_t* handle) {
    static_cast<MetricsPort*>(handle->data)->publish_sample();
  };
  CHECK_EQ(uv_async_init(loop_, &sample_wanted_, wanted), 0);
  sample_wanted_.data = this;
  watch_ = std::make_unique<NodeWatch>(node_);
  site_ = std::make_unique<MetricsSite>(node_.host(), [this] { uv_async_send(&sample_wanted_); });
  site_->add_loop_thread(stand_in_clock_);
  node_.refresh_clock();
  publish_sample();
  if (absl::Status status = site_->open(options); !status.ok()) return status;
  node_.host().log(LogLevel::kInfo, base::concat("metrics and the status page are on HTTP port ",
                                                 options.metrics_port));
  return absl::OkStatus();
}

void MetricsPort::tick() {
  failures_.tick();
  if (site_ != nullptr) site_->report(why_not_ready(node_, failures_.findings()));
}

void MetricsPort::end_turn() {
  if (site_ != nullptr) watch_->end_turn();
}

void MetricsPort::close() {
  if (site_ == nullptr) return;
  site_.reset();
  uv_close(reinterpret_cast<uv_handle_t*>(&sample_wanted_), nullptr);
}

void MetricsPort::publish_sample() {
  site_->report(why_not_ready(node_, failures_.findings()));
  site_->publish(take_sample(node_, *watch_, failures_.findings()));
}

}  // namespace kvorum::server
