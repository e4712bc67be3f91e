// A client with several connections. It sends what a plan says, and records the episode.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "resp/reply_reader.h"
#include "tests/simulation/applications/episode.h"
#include "tests/simulation/applications/patterns.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation::applications {

// REQUIRES: once started, it lives until it is idle or the world runs no more.
class Application {
 public:
  explicit Application(World& world) : world_(world) {}
  Application(const Application&) = delete;
  Application& operator=(const Application&) = delete;
  ~Application();

  // Returns the connection's index. `place` describes the node to the reader of a failure.
  size_t connect(Endpoint node, std::string place);
  // Every connection is set up or has ended, every step is over, and no reply is awaited.
  bool idle() const;
  // REQUIRES for both: idle().
  void start(std::vector<Step> steps);
  void send(const Request& request) { send_step(request, std::nullopt); }

  // The node is about to end, which explains the end of its connections until it starts again.
  void expect_loss_of(Endpoint node);
  void expect_start_of(Endpoint node);
  // The node is loading or cut off now. Unless that `begins`, it has been so since the last call.
  void note_absence(Endpoint node, bool begins);
  void note(std::string text);

  const Episode& episode() const { return episode_; }

 private:
  struct Pending {
    size_t call = 0;
    std::optional<size_t> step;
    size_t replies = 1;  // still to come: MULTI and queued commands have their own
  };
  struct Connection {
    SimulatedNetwork::ConnectionId id = 0;
    resp::ReplyReader reader;
    bool speaks_resp3 = false;
    size_t setup_replies = 0;          // still to come
    std::optional<int64_t> client_id;  // the last part of the setup
    std::deque<Pending> pending;
    bool doomed = false;
    std::string position = "NOW";  // in the change stream
    size_t changes = 0;            // that it has read
  };

  bool is_open(size_t connection) const {
    return episode_.connections[connection].end == ConnectionHistory::End::kOpen;
  }
  void send_setup(size_t index);
  void received_setup(size_t index, const resp::Reply& reply);
  void trigger(std::optional<size_t> step, bool pipelined);
  void send_step(const Request& request, std::optional<size_t> step);
  void finish_step(std::optional<size_t> step);
  std::string encode(const Request& request) const;
  void received(size_t index, const resp::Reply& reply);
  void answered(size_t index, const resp::Reply& reply);
  bool reads_more_changes(Call& call, const resp::Reply& reply);
  bool asks_again(const Call& call, std::optional<size_t> step);
  void end_connection(size_t index, ConnectionHistory::End end);

  World& world_;
  std::deque<Connection> connections_;
  std::vector<Step> steps_;
  size_t steps_over_ = 0;
  std::set<Endpoint> ending_nodes_, restarted_nodes_;
  Episode episode_;
};

}  // namespace kvorum::simulation::applications
