// One Redis that executes the calls of an episode one at a time, and says whether each reply and
// each push is the one that the episode has recorded. It shares no code with the server.
//
// BLPOP is one step: it pops, or finds the list empty. The search keeps the order of waiters, where
// CLIENT LIST has shown it. XREAD takes its step when it begins to wait, and the next XADD has to
// agree with its reply.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/simulation/applications/episode.h"

namespace kvorum::simulation::applications {

// The rules that a check can leave out. Replies about keys are always checked.
enum class Rule : uint8_t {
  kPublishCount,  // also of PUBSUB NUMSUB
  kTime,
  kScriptCache,
  kChanges,
  kWaitOrder,       // a client that is listed as blocked is served before one that blocks later
  kStreamPosition,  // a client that is listed as blocked in XREAD has its position
  kNilOnlyIfTouched,
  kPause,
  kStaysConnected,  // a subscriber or a blocked client is not closed because of a fault
  kKillFence,       // a killed client's unanswered command takes no effect after the kill
  kKill,
  kNilIfTouched,
  kLastMessages,  // UNSUBSCRIBE waits for what was published before it
  kMixedOrder,    // messages and keyspace events have one order
  kSharedOrder,   // one order of messages explains what all subscribers get
  kMessageOrder,
  kMessages,
  kEvents,
};
using Rules = std::set<Rule>;

// A value: a search copies it to try a call. The episode and the rules must outlive it.
class RedisModel {
 public:
  // With a `subscriber`, the messages of all other connections are not checked.
  RedisModel(const Episode& episode, const Rules& ignored, std::optional<size_t> subscriber);

  // False if one Redis could not have done this now; the model is then of no further use.
  [[nodiscard]] bool execute(const Call& call);
  // The call has not been executed: it was refused, or its outcome is unknown.
  void skip(const Call& call);

  // When the earliest push arrived that no call has caused yet.
  int64_t next_push_us() const;
  // Every push has a cause, and so has every entry of XREAD and every connection that the server
  // closed.
  bool explains_the_rest() const;
  // Equal for two models of one episode if they behave alike from now on.
  std::string fingerprint() const;

 private:
  // EVAL caches a script only at some nodes.
  enum class Cached : uint8_t { kNo, kPerhaps, kYes };

  struct Client {
    std::set<std::string> watched;
    std::map<std::string, const Call*> channels;  // each with the SUBSCRIBE that added it
    const Call* reads_stream = nullptr;           // an XREAD that waits for the next entry
    bool touched = false;
    bool watch_failed = false;  // EXEC may answer nil
    bool killed = false;
    std::vector<bool> explained;  // for each push that it has received: a call has caused it

    void unwatch() {
      watched.clear();
      touched = watch_failed = false;
    }
  };

  void execute_transaction(const Call& call);
  // These return the reply, in which "*" stands for any one word.
  std::string run(const Call& call, const Words& words);
  std::string read(const Words& words);
  std::string write(const Call& call, const Words& words);
  std::string pop(const Words& words);
  std::string run_stream_command(const Call& call, const Words& words);
  std::string run_script_command(const Call& call, const Words& words);
  std::string kill(const Call& call, size_t connection);
  std::string count_subscribers(const Call& call, const std::string& channel) const;
  std::string run_client_command(const Call& call, const Words& words);
  std::string change_subscription(const Call& call, const Words& words);
  std::string publish(const Call& call);
  std::string tell_time(const Call& call);

  void require(Rule rule, bool holds) { fits_ = fits_ && (holds || ignored_->contains(rule)); }
  void require_no_pause(const Call& call);
  void changed(const std::string& key, const std::string& event);
  void deliver(const std::string& channel, const std::string& text);
  bool checks_channel(size_t connection, const std::string& channel) const;
  bool keeps_order(const std::string& channel, const std::string& other) const;
  bool explain_push(size_t connection, const std::string& channel, const std::string& text);
  bool unsubscribes_first(size_t connection, const std::string& channel) const;
  bool may_be_disconnected(size_t connection) const;

  const Episode* episode_;
  const Rules* ignored_;
  std::optional<size_t> subscriber_;
  std::map<std::string, int64_t> numbers_;
  std::map<std::string, std::vector<std::string>> lists_;
  std::vector<std::string> entries_;  // of the episode's only stream
  std::vector<Client> clients_;
  Cached script_ = Cached::kNo;  // kIncrementScript
  int64_t paused_until_us_ = 0;  // by the episode's clock
  int64_t time_us_ = 0;          // the latest that TIME has answered
  bool fits_ = true;
};

}  // namespace kvorum::simulation::applications
