// Compares all data of a server (the source) and its replica (the copy) during writes. One thread.
//
// A part is equal once both servers have given the same answer for it. A part whose answers differ
// becomes a suspect, and is read again after the copy has caught up. It is different only if
//   - two reads in a row show the same difference, and then
//   - a third does, for which the source is read, the copy catches up and is read, and WATCH says
//     that the key has not changed at the source in all that time, and
//   - no expiry is so near that the two clocks may disagree about it.
// The first rule is needed because WATCH does not see changes of consumer groups or functions. A
// suspect that is neither equal nor different in the end is reported as "unsettled".
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <unordered_set>
#include <vector>

#include "absl/status/status.h"
#include "tools/compare/options.h"
#include "tools/compare/probe.h"
#include "tools/compare/replication_link.h"
#include "tools/compare/report.h"
#include "tools/compare/server.h"

namespace kvorum::compare {

class Comparison {
 public:
  // Both outlive this.
  Comparison(const Options& options, Report& report);

  // Returns OK if the comparison was completed, even with differences; those are in the report.
  absl::Status run();

 private:
  struct Task {
    Probe probe;
    std::string difference = {};  // at the last read; empty: equal, or already reported
    bool repeated = false;        // the previous read showed the same difference
    int rechecks = 0;
    std::chrono::steady_clock::time_point first_recheck_at = {};
  };

  [[nodiscard]] absl::Status status() const;
  [[nodiscard]] bool ok() const {
    return servers_[kSource].status().ok() && servers_[kCopy].status().ok();
  }
  void wait_for_copy();
  // Begins the report, and returns the databases that have keys at either server.
  std::vector<int> find_databases();
  void compare_database();
  void compare_search();
  // Runs until no probe and no suspect is left; with `scanning`, only until more keys are needed.
  void work(bool scanning);
  void read_next_probes();
  // Reads the source, then the copy. `catch_up`: waits for replication in between.
  void read(std::span<Task> tasks, bool catch_up);
  void recheck_suspects();
  void confirm(std::span<Task> tasks);
  void conclude(Task& task, Verdict verdict);
  [[nodiscard]] bool is_reported(const Probe& probe) const;

  const Options& options_;
  Report& report_;
  std::array<Server, 2> servers_;
  ReplicationLink link_;
  int database_ = 0;
  uint64_t compared_keys_ = 0;
  std::deque<Probe> probes_;
  std::vector<Task> suspects_;
  std::unordered_set<size_t> reported_;  // hashes of keys of this database: each gets one line
};

}  // namespace kvorum::compare
