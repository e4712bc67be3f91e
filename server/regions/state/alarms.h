// Operator alarms about regions, one per subject. An alarm is logged when it begins and then once a
// minute, and expires unless it is raised again. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"

namespace kvorum::server {

// "3 days", "90 seconds".
[[nodiscard]] std::string duration_in_words(int64_t seconds);

class RegionAlarms {
 public:
  static constexpr int64_t kUsualUs = 3'000'000;

  RegionAlarms(Host& host, const TurnClock& clock) : host_(host), clock_(clock) {}

  void raise(std::string_view subject, std::string text, int64_t lasts_us = kUsualUs,
             std::string_view only_logged = {});  // a suffix kept off the status page, e.g. a key
  void end(std::string_view subject);
  [[nodiscard]] std::vector<std::string> current() const;

 private:
  struct Alarm {
    std::string text;
    int64_t until_us = 0, next_line_us = 0;  // monotonic
  };

  Host& host_;
  const TurnClock& clock_;
  absl::btree_map<std::string, Alarm> alarms_;
};

}  // namespace kvorum::server
