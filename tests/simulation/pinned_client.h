// A client that stays with one node, and connects again when its connection ends. Each connection
// begins with a few commands that set it up; if one of them fails, it starts anew.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "resp/reply_reader.h"
#include "tests/simulation/delivery_history.h"
#include "tests/simulation/other_databases.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

// What the pinned clients of a world share.
struct Deliveries {
  static constexpr char kChannel[] = "deliveries";
  // Jobs are in the keys `list`, `zset` and `stream` of this database.
  static constexpr char kJobDatabase[] = "6";

  DeliveryHistory history;
  bool calm = false;     // there has been no fault but planned changes (planned_changes.h)
  bool paused = false;   // no further pipelines are asked for
  Endpoint removed = 0;  // by a planned change: its clients may be refused
};

class PinnedClient {
 public:
  PinnedClient(World& world, Deliveries& deliveries, Endpoint node)
      : world_(world), deliveries_(deliveries), node_(node) {}
  PinnedClient(const PinnedClient&) = delete;
  PinnedClient& operator=(const PinnedClient&) = delete;
  virtual ~PinnedClient() = default;

  void connect();

 protected:
  virtual std::vector<CommandWords> setup() = 0;
  virtual void begin() = 0;  // the connection is set up
  virtual void arrived(const resp::Reply& reply) = 0;
  virtual void closed_by_node() {}

  bool set_up() const { return connection_ != 0 && setup_replies_ == 0; }
  uint64_t connection() const { return connection_; }
  void send(const CommandWords& words);
  void flush();
  void reconnect();
  // Fails the run unless the faults so far explain this error.
  void judge_error(const std::string& error);
  // Fails the run unless the text is empty.
  void report(const std::string& error);

  World& world_;
  Deliveries& deliveries_;
  const Endpoint node_;

 private:
  void received(const std::string& bytes);

  SimulatedNetwork::ConnectionId connection_ = 0;
  resp::ReplyReader reader_;
  std::string out_;
  size_t setup_replies_ = 0;  // that have not come yet
};

}  // namespace kvorum::simulation
