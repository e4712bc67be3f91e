// Follows the change stream at random nodes, with random COUNT and BLOCK. It keeps its position
// through every fault, and begins again with SNAPSHOT after NOPOSITION. ChangeChecker judges the
// changes; errors are judged here.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "resp/reply_reader.h"
#include "tests/simulation/change_checker.h"
#include "tests/simulation/simulated_node.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

class ChangeConsumer {
 public:
  ChangeConsumer(World& world, std::vector<std::unique_ptr<SimulatedNode>>& nodes,
                 const LogChecker& logs, int number);

  void start() { pause_and_ask(); }
  // From now on it makes no long pauses, and asks for much at a time.
  void hurry() { hurries_ = true; }
  [[nodiscard]] bool has_passed(uint64_t lsn) const { return in_log() && checker_.lsn() >= lsn; }
  [[nodiscard]] const std::string& position() const { return position_; }
  // Fails the run if its data is not that of the log at its position.
  void judge() { report(checker_.compare_all()); }

 private:
  [[nodiscard]] bool in_log() const { return position_.starts_with("c1-"); }
  [[nodiscard]] bool in_snapshot() const { return position_.starts_with("s1-"); }
  // The log of the process that it is connected to; null: that process has ended.
  [[nodiscard]] const server::RecordLog* log_of_node() const;
  void pause_and_ask();
  void connect();
  void disconnect();
  void ask();
  void answered(const resp::Reply& reply);
  void take_changes(const resp::Reply& reply);
  void take_error(const std::string& text);
  // Whether the node still has to keep what its last reply has promised.
  [[nodiscard]] bool is_bound(Endpoint node) const;
  void check_promises();
  void report(const std::string& error);

  World& world_;
  std::vector<std::unique_ptr<SimulatedNode>>& nodes_;
  const LogChecker& logs_;
  const int number_;
  Random random_;
  ChangeChecker checker_;
  std::string position_;  // what it asks for next
  Endpoint node_ = 1;
  uint64_t generation_ = 0;  // of that node when it was dialled
  SimulatedNetwork::ConnectionId connection_ = 0;
  resp::ReplyReader reader_;
  // A position that a node has given is valid there for a minute.
  struct Promise {
    std::string position;
    uint64_t generation = 0;
    int64_t given_us = 0;
    uint64_t replaced_logs = 0;  // in the whole cluster, until then
  };
  std::map<Endpoint, Promise> promises_;
  uint64_t replaced_logs_ = 0;  // when it last asked
  uint64_t replaced_before_snapshot_ = 0;
  uint64_t round_ = 0;  // a timer of an earlier one does nothing
  bool hurries_ = false;
};

}  // namespace kvorum::simulation
