// Judges each upload to the archive, and the bucket after each change, by the committed log and the
// true time. docs/internals/testing.md lists what it demands.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/archive/history.h"
#include "storage/archive/object_fetcher.h"
#include "storage/archive/object_name.h"
#include "tests/simulation/log_checker.h"
#include "tests/simulation/simulated_bucket.h"
#include "tests/simulation/simulated_node.h"
#include "tests/simulation/world.h"
#include "tests/support/keyspace_contents.h"
#include "tests/support/random.h"

namespace kvorum::simulation {

class ArchiveChecker {
 public:
  // Puts the history of another cluster into the bucket.
  ArchiveChecker(World& world, const LogChecker& logs, SimulatedBucket& bucket);
  ArchiveChecker(const ArchiveChecker&) = delete;
  ArchiveChecker& operator=(const ArchiveChecker&) = delete;

  void turn_ended(SimulatedNode& machine);
  // A standalone node is about to go on from an old copy of its directory. It may then begin a
  // second history, and has to leave the first one as it is.
  void expect_second_history();

  // Of the history that was written last: the newest lsn that can be restored, and its spans.
  uint64_t newest() const { return newest_; }
  size_t spans() const { return spans_.size(); }
  // Whether the archive has every write up to `committed`; of a standalone node, of its whole log.
  bool has_caught_up(server::Node& leader, uint64_t committed) const;
  // Lets the late calls arrive, and restores. REQUIRES: has_caught_up().
  void judge(server::Node& leader);

 private:
  struct Span {
    uint64_t first = 0, last = 0;
  };

  bool knows_log() const { return world_.parameters.nodes > 1; }
  storage::ArchiveAccess access();
  void add_foreign_history();
  void judge_put(const std::string& folder, const std::string& name, std::string_view bytes);
  bool is_committed(const storage::RecordMark& mark) const;
  bool is_committed(const storage::ArchiveObject& object, std::string_view bytes) const;
  bool may_begin_anew(const storage::ArchiveObject& snapshot) const;
  void judge_bucket();
  void judge_retention(const std::vector<storage::ArchiveHistory>& histories);
  void judge_restores();
  void judge_restore(std::optional<storage::Lsn> until, const storage::ModelContents& expected);

  World& world_;
  const LogChecker& logs_;
  SimulatedBucket& bucket_;
  Random random_;
  storage::Incarnation incarnation_{};
  storage::Term newest_term_{0};
  storage::Term term_at_first_object_{0};
  std::vector<int64_t> committed_us_;           // true time, by lsn - 1
  std::vector<bool> restorable_;                // by lsn, before the present change
  std::map<std::string, uint64_t> sent_;        // hashes by name
  std::map<std::string, std::string> foreign_;  // contents by path
  size_t most_histories_ = 1;
  // Of the history that was written last.
  std::string history_;
  std::vector<Span> spans_;
  uint64_t newest_ = 0;
};

}  // namespace kvorum::simulation
