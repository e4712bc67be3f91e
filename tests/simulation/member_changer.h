// An operator who adds and removes nodes while faults strike: sends MEMBER to some node, one change
// after the other, and starts and stops the processes of the nodes concerned.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "resp/reply_reader.h"
#include "tests/simulation/simulated_node.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

class MemberChanger {
 public:
  MemberChanger(World& world, std::vector<std::unique_ptr<SimulatedNode>>& nodes);

  // Begins a change. False: one is in progress, or none makes sense now.
  bool begin();
  // Asks for the newest version. False: a change is in progress.
  bool upgrade();
  // Sets an option of the membership. False: a change is in progress.
  bool change_option();
  // Creates or drops a search index. Does nothing while a change is in progress.
  void change_index();
  // Also after stop(). Does nothing while a change is in progress.
  void lengthen_timing();
  // REQUIRES: idle().
  void remove(Endpoint id);
  // No change is in progress: it was answered, or nobody answers any more.
  bool idle() const { return connection_ == 0; }
  // Begins no more changes.
  void stop() { stopped_ = true; }

 private:
  bool add();
  bool promote();
  bool remove();
  void prepare(SimulatedNode& machine);
  void say(std::vector<std::string> words, std::vector<Fault> outcomes);
  void answered(const std::string& answer);
  void hang_up();

  World& world_;
  std::vector<std::unique_ptr<SimulatedNode>>& nodes_;
  Random random_;
  bool stopped_ = false;
  std::set<Endpoint> removed_;  // ever
  SimulatedNetwork::ConnectionId connection_ = 0;
  uint64_t changes_ = 0;
  resp::ReplyReader reader_;
  std::vector<Fault> outcomes_;  // of the change in progress, if it succeeds
};

}  // namespace kvorum::simulation
