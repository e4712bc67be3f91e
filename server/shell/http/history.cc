#include "server/shell/http/history.h"

#include <algorithm>
#include <utility>

namespace kvorum::server {

namespace {

LatencyHistogram of_all_commands(const Sample& sample) {
  LatencyHistogram all;
  for (const CommandSample& command : sample.commands) all.add(command.durations.histogram);
  return all;
}

std::optional<double> percentile_seconds(const LatencyHistogram& histogram, double percent) {
  if (histogram.total() == 0) return std::nullopt;
  return static_cast<double>(histogram.percentile_us(percent)) / 1e6;
}

std::optional<double> largest_figure(const Sample& sample, std::string_view name) {
  std::optional<double> largest;
  for (const Figure& figure : sample.figures) {
    if (figure.name == name) largest = std::max(largest.value_or(0), figure.value);
  }
  return largest;
}

History::Point point_between(const Sample& before, const Sample& now) {
  const double seconds = static_cast<double>(now.taken_us - before.taken_us) / 1e6;
  const auto rate = [&](std::string_view name) {
    const double total = now.sum(name), earlier = before.sum(name);
    return (total >= earlier ? total - earlier : total) / seconds;  // less: CONFIG RESETSTAT
  };
  History::Point point;
  point.unix_ms = now.unix_ms;
  point.commands = rate("kvorum_commands_processed_total");
  point.forwarded = rate("kvorum_commands_forwarded_total");
  point.errors = rate("kvorum_error_replies_total");
  point.received = rate("kvorum_network_received_bytes_total");
  point.sent = rate("kvorum_network_sent_bytes_total");
  point.loop_load = rate("kvorum_loop_cpu_seconds_total");
  point.memory = now.sum("kvorum_memory_used_bytes");
  point.clients = now.sum("kvorum_connected_clients");
  point.leader = now.sum("kvorum_leader_id");
  const LatencyHistogram commands = of_all_commands(now).since(of_all_commands(before));
  point.command_p50 = percentile_seconds(commands, 50);
  point.command_p99 = percentile_seconds(commands, 99);
  point.commit_p99 = percentile_seconds(now.commits.histogram.since(before.commits.histogram), 99);
  point.fsync_p99 = percentile_seconds(now.fsyncs.histogram.since(before.fsyncs.histogram), 99);
  point.lag_records = largest_figure(now, "kvorum_member_lag_records");
  point.staleness = largest_figure(now, "kvorum_staleness_seconds");
  return point;
}

}  // namespace

void History::add(std::shared_ptr<const Sample> sample) {
  if (newest_ != nullptr) {
    if (sample->taken_us <= newest_->taken_us) return;
    if (points_.size() == kPoints) points_.pop_front();
    points_.push_back(point_between(*newest_, *sample));
  }
  newest_ = std::move(sample);
}

}  // namespace kvorum::server
