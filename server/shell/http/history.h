// The last minutes of what the status page plots. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "server/shell/http/sample.h"

namespace kvorum::server {

class History {
 public:
  static constexpr size_t kPoints = 300;

  // Rates and percentiles are those since the point before. Times are in seconds; nullopt: there
  // was nothing to measure.
  struct Point {
    int64_t unix_ms = 0;
    double commands = 0, forwarded = 0, errors = 0, received = 0, sent = 0;  // per second
    double memory = 0, clients = 0, leader = 0;
    double loop_load = 0;  // 1: a whole core
    std::optional<double> command_p50, command_p99, commit_p99, fsync_p99;
    std::optional<double> lag_records, staleness;
  };

  // Call once per second. Ignores a sample that is not newer than the previous one.
  void add(std::shared_ptr<const Sample> sample);
  const std::deque<Point>& points() const { return points_; }  // oldest first

 private:
  std::shared_ptr<const Sample> newest_;
  std::deque<Point> points_;
};

}  // namespace kvorum::server
