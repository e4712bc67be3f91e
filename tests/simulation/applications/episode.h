// What the connections of an application have sent and received in one short episode. An episode
// begins with keys and channels that nobody has used, an empty script cache and no pause.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kvorum::simulation::applications {

using Words = std::vector<std::string>;

inline constexpr int64_t kNeverUs = INT64_MAX;

// The only scripts that the model knows.
inline constexpr char kTimeScript[] = "return redis.call('TIME')";
inline constexpr char kIncrementScript[] = "return redis.call('INCR', KEYS[1])";
inline constexpr char kIncrementSha[] = "61636018f4e6b5817b89791bbed242f93fa089e3";
inline constexpr char kAnnounceScript[] =
    "redis.call('INCR', KEYS[1]) return redis.call('PUBLISH', ARGV[1], ARGV[2])";

// A key's events are published on this prefix and its name.
inline constexpr char kEventPrefix[] = "__keyspace@0__:";

// An episode keeps only this of a reply to CLIENT LIST.
inline constexpr char kListedAsBlocked[] = "blocked", kNotListedAsBlocked[] = "not-blocked";

// One command, or the commands between MULTI and EXEC. CLIENT KILL ID and CLIENT LIST ID name a
// connection of the episode by its index. "CHANGES NEXT" stands for calls from the connection's
// last position until the position stays the same; its reply is the number of all changes so far.
struct Request {
  size_t connection = 0;
  std::vector<Words> commands;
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

  // The first command.
  const Words& words() const { return request.commands.front(); }
  bool answered() const { return outcome == Outcome::kAnswered; }
};

// A published message or a keyspace event.
struct Push {
  std::string channel, text;
  int64_t arrived_us = 0;
};

struct ConnectionHistory {
  enum class End : uint8_t {
    kOpen,
    kClosedByServer,  // though its node went on running
    kLost,            // its node ended, or the client gave up after -TIMEOUT
  };

  std::string place = {};  // for the reader: "node 2, follower"
  std::vector<Push> pushes = {};
  End end = End::kOpen;
  uint32_t node = 0;
  bool node_restarted = false;  // it was opened after a restart of its node in this episode
};

// A time in which a node was loading, or was cut off and had noticed the outage.
struct Absence {
  uint32_t node = 0;
  int64_t from_us = 0, to_us = 0;
};

// What a fault has done, for the reader.
struct Note {
  int64_t at_us = 0;
  std::string text;
};

struct Episode {
  std::vector<ConnectionHistory> connections;
  std::vector<Call> calls;  // in the order in which they were sent
  std::vector<Absence> absences = {};
  std::vector<Note> notes = {};
};

struct Message {
  std::string channel, text;
};
// What the request publishes. No request has more than one message, and no two have the same text.
std::optional<Message> message_of(const Request& request);
// For CLIENT and this subcommand: the connection that it names.
std::optional<size_t> connection_named(const Words& words, const char* subcommand);
// The call got an error or no reply, and no write goes with its message. Each subscriber may or may
// not get that message, so it has no place in the order of calls.
bool has_uncertain_message(const Call& call);
// Whether the call's node was loading or cut off for all of this time.
bool is_absent(const Episode& episode, const Call& call, int64_t from_us, int64_t to_us);

// "MULTI; SET k 1; EXEC"
std::string describe(const Request& request);
// One line for each connection, call, push and note. Times are microseconds since `begin_us`.
std::string describe(const Episode& episode, int64_t begin_us);

}  // namespace kvorum::simulation::applications
