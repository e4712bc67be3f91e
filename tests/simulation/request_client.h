// A client that sends the requests of request_history.h, one at a time, and loads the scripts and
// functions for them. A request with an id is repeated, at any node, until it is answered, and
// sometimes after that. The client always asks for a majority and for linearizable reads, so that
// each answer is a promise.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "resp/reply_reader.h"
#include "tests/simulation/log_checker.h"
#include "tests/simulation/other_databases.h"
#include "tests/simulation/request_history.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

class RequestClient {
 public:
  RequestClient(World& world, RequestHistory& history, const LogChecker& logs, int number);

  void start() { connect(); }
  void stop() { stopping_ = true; }

 private:
  using Replies = std::vector<resp::Reply>;

  // Unless the client has gone on to something else by then.
  void after(int64_t us, std::function<void()> action);
  void connect();
  void reconnect();
  // `answered` is called with all replies, or never.
  void ask(const std::vector<CommandWords>& commands, std::function<void(const Replies&)> answered);
  void arrived(std::string_view bytes);
  // False for a refusal or an unknown outcome. Any other error that is not asked for fails the run.
  bool is_outcome(const resp::Reply& reply);

  void next();
  void load_script();
  void load_library();
  void draw_request();
  CommandWords draw_script_call(bool reads);
  void attempt();
  void attempt_ended(resp::Reply reply, bool was_in_doubt);

  World& world_;
  RequestHistory& history_;
  const LogChecker& logs_;
  const Endpoint endpoint_;
  Random random_;
  bool stopping_ = false;

  SimulatedNetwork::ConnectionId connection_ = 0;
  Endpoint node_ = 0;
  uint64_t step_ = 0;  // for timers
  resp::ReplyReader reader_;
  Replies replies_;
  size_t expected_ = 0;
  std::function<void(const Replies&)> answered_;

  // The newest whose loading was answered: every node has to have them.
  std::string sha_, library_;
  int loads_ = 0;
  AskedRequest* request_ = nullptr;
  std::vector<CommandWords> commands_;  // of that request; empty: it is not sent again
};

}  // namespace kvorum::simulation
