// A Redis on the simulated network, with short strings in database 0. It can be the source of a
// move, switch over by FAILOVER, follow a node as a replica, and be the target of MIGRATE.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "resp/reply_reader.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

class SimulatedRedis {
 public:
  static constexpr Endpoint kEndpoint = 900;
  static constexpr const char* kHost = "node-900";
  enum class Role : uint8_t { kMaster, kFailingOver, kReplica };

  // No event of the world may run after this object is gone.
  explicit SimulatedRedis(World& world);

  // INCR, which shows a command that is lost or run twice. REQUIRES: it is a master.
  void increment(const std::string& key);
  // A node is connected, and has acknowledged every command.
  [[nodiscard]] bool caught_up() const { return fed_ != 0 && acknowledged_ == offset(); }
  // Becomes the replica of that node; or a master again, if it gets no +CONTINUE.
  // REQUIRES: caught_up().
  void fail_over();
  // REPLICAOF. A link that breaks is not dialled again.
  void follow(Endpoint node);

  [[nodiscard]] Role role() const { return role_; }
  [[nodiscard]] bool has_master() const { return master_ != 0; }

  std::map<std::string, std::string> keys;

 private:
  using Id = SimulatedNetwork::ConnectionId;
  using Words = std::vector<std::string>;

  [[nodiscard]] int64_t offset() const { return static_cast<int64_t>(commands_.size()); }
  std::string answer(Id id, Endpoint from, const Words& words);
  std::string begin_feeding(const Words& words);
  [[nodiscard]] std::string info() const;
  void drop_master();
  // Takes one line, copy or command from input_. False: it is not whole yet.
  bool take_from_master();
  void take_psync_answer(const std::string& line);

  World& world_;
  Role role_ = Role::kMaster;

  // As a master.
  const std::string own_id_ = std::string(40, 'a');
  std::string commands_;  // all that it has written
  int64_t acknowledged_ = 0;
  Id fed_ = 0;  // the newest connection that has asked for them
  Endpoint fed_node_ = 0;

  // As a replica.
  Id master_ = 0;
  std::string master_id_ = "?", copy_id_, input_;
  int64_t master_offset_ = 0;
};

}  // namespace kvorum::simulation
