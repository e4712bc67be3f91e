// Checks that the switch, in which this cluster takes over from its source, loses no data. The
// source's Sentinels would promote a second master, and a clock that is ahead of the source's would
// expire keys early. The source then becomes a replica, and must be able to run what it gets. Only
// the leader checks. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "server/migration/source/source_probe.h"

namespace kvorum::server {

class SwitchCheck {
 public:
  explicit SwitchCheck(TaskContext& task) : task_(task) {}

  // A message on kSentinelHelloChannel has come with the source's commands.
  void heard_hello(std::string_view message);
  // Other proof of a Sentinel. Like a hello, it counts until the next hellos are overdue.
  void note_sentinel();
  // `listens`: the source's commands are arriving and being run, so its Sentinels would be heard.
  void tick(const std::string& address, bool listens);
  // Resets all findings. Call it when this node does not lead, or follows no source.
  void forget();

  // Starts a new probe of the source. probe() is null again once finish_probe() has its answers.
  void ask(const std::string& address);
  SourceProbe* probe() { return probe_.has_value() ? &*probe_ : nullptr; }
  // Collects the answers of a finished probe. False: there is no finished probe.
  bool finish_probe();

  [[nodiscard]] size_t sentinels() const;
  // How far the cluster's time is ahead of the source's; nullopt: not known.
  [[nodiscard]] std::optional<int64_t> clock_ahead_ms() const;
  // Why the source must not become this cluster's replica now, and what to do; empty: it may.
  [[nodiscard]] std::string obstacle() const;
  // The parts of obstacle() that concern known Sentinels, the clock, and search.
  [[nodiscard]] std::string sentinel_obstacle() const;
  [[nodiscard]] std::string clock_obstacle() const;
  [[nodiscard]] std::string search_obstacle() const;

 private:
  [[nodiscard]] std::string way_back_obstacle() const;

  TaskContext& task_;
  std::optional<SourceProbe> probe_;
  SourceProbe::Answers answers_;
  int64_t asked_us_ = 0, ticked_us_ = 0;  // monotonic; 0: never
  // A clock that runs only while Sentinels would be heard.
  int64_t listened_us_ = 0;
  std::map<std::string, int64_t> heard_us_;  // by that clock, for each Sentinel's address
  std::optional<int64_t> noted_us_;          // by that clock: the last note_sentinel()
  std::string master_name_;
  bool way_back_denied_ = false;  // masteruser may not run SELECT or COMMAND INFO
  bool ever_watched_ = false;     // by Sentinels, also an earlier source; forget() keeps it
};

}  // namespace kvorum::server
