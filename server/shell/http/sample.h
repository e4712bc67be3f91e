// The node's metrics at one moment: the event loop takes a sample, the HTTP thread serves it. Plain
// values. The views point to static strings.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/engine/stats/latency.h"
#include "server/regions/commands/figures.h"
#include "server/shards/commands/overview.h"

namespace kvorum::server {

using MetricLabels = std::vector<std::pair<std::string_view, std::string>>;

// One series of Prometheus.
struct Figure {
  std::string_view name;  // ends in _total if it is a counter
  std::string_view help;
  double value = 0;  // in bytes or seconds
  MetricLabels labels;
};

struct Durations {
  LatencyHistogram histogram;
  uint64_t sum_us = 0;

  void record(int64_t duration_us, uint64_t times = 1) {
    histogram.record(duration_us, times);
    sum_us += static_cast<uint64_t>(duration_us) * times;
  }
};

struct CommandSample {
  std::string_view name;
  uint64_t calls = 0, failed = 0, rejected = 0;
  Durations durations;
};

struct MemberSample {
  struct Lag {
    uint64_t records = 0, bytes = 0;
    double seconds = 0;
  };

  uint16_t id = 0;
  std::string address;
  std::string_view role;  // leader, voter, learner
  bool connected = false;
  bool witness = false;
  bool needs_snapshot = false;  // known only at the leader
  std::optional<Lag> lag;       // known only at the leader
};

struct AlarmSample {
  std::string_view name, text;
  bool raised = false;
};

struct Sample {
  int64_t taken_us = 0;  // monotonic
  int64_t unix_ms = 0;
  std::string cluster_id, data_dir;
  std::string_view version, role;
  std::string commit;
  std::string fsync_policy;
  int64_t metrics_port = 0;
  std::string_view not_ready;  // the reason; empty: the node is ready
  std::vector<Figure> figures;
  std::vector<CommandSample> commands;
  Durations commits, fsyncs;
  std::vector<MemberSample> members;
  std::vector<AlarmSample> alarms;
  std::optional<RegionFigures> region;
  std::optional<DeploymentOverview> deployment;

  template <class Number>
  void add(std::string_view name, Number value, std::string_view help, MetricLabels labels = {}) {
    figures.push_back({name, help, static_cast<double>(value), std::move(labels)});
  }
  // The sum over all series with this name.
  double sum(std::string_view name) const {
    double total = 0;
    for (const Figure& figure : figures) total += figure.name == name ? figure.value : 0;
    return total;
  }
};

}  // namespace kvorum::server
