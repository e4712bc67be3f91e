// What the connections of an application have sent and received in one short episode. An episode
// begins with keys and channels that nobody has used, an empty script cache and no pause.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace kvorum::simulation::applications {

using Words = std::vector<std::string>;

inline constexpr int64_t kNeverUs = INT64_MAX;

// The only scripts that the model knows.
inline constexpr char kTimeScript[] = "return redis.call('TIME')";
inline constexpr char kIncrementScript[] = "return redis.call('INCR', KEYS[1])";
inline constexpr char kIncrementSha[] = "61636018f4e6b5817b89791bbed242f93fa089e3";

// A key's events are published on this prefix and its name.
inline constexpr char kEventPrefix[] = "__keyspace@0__:";

// One command, or the commands between MULTI and EXEC.
struct Request {
  size_t connection = 0;
  std::vector<Words> commands;  // CLIENT KILL ID names a connection of the episode by its index
  bool transaction = false;
};

struct Call {
  enum class Outcome : uint8_t {
    kAnswered,
    kRefused,  // certainly not executed
    kUnknown,  // executed at some time after it was sent, or never
  };

  Request request;
  int64_t sent_us = 0;
  int64_t answered_us = kNeverUs;  // never, if the outcome is unknown
  Outcome outcome = Outcome::kUnknown;
  std::string reply = {};  // "OK", "12", "nil", "[OK 1]", "-NOSCRIPT"
  // For SUBSCRIBE and UNSUBSCRIBE: how many of the connection's pushes came before the reply.
  size_t pushes_before = 0;
};

// A published message or a keyspace event.
struct Push {
  std::string channel, text;
  int64_t arrived_us = 0;
};

struct ConnectionHistory {
  enum class End : uint8_t {
    kOpen,
    kClosedByServer,  // only CLIENT KILL explains that
    kLost,            // its node was killed, or the client gave up after -TIMEOUT
  };

  std::string place = {};  // for the reader: "node 2, follower"
  std::vector<Push> pushes = {};
  End end = End::kOpen;
};

struct Episode {
  std::vector<ConnectionHistory> connections;
  std::vector<Call> calls;  // in the order in which they were sent
};

// "MULTI; SET k 1; EXEC"
std::string describe(const Request& request);
// One line for each connection, call and push. Times are microseconds since `begin_us`.
std::string describe(const Episode& episode, int64_t begin_us);

}  // namespace kvorum::simulation::applications
