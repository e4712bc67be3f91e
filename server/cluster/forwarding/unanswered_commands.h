// Decides how long a client waits for the commands that a leader has not answered, and what becomes
// of each after that. ForwardedClient acts on the decisions. See docs/internals/replication.md,
// Commands without an answer. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "server/cluster/forwarding/command_queue.h"
#include "server/cluster/forwarding/stream_trace.h"
#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

inline constexpr std::string_view kLeaderLost =
    "TIMEOUT The leader was lost; the outcome of the command is unknown.";
inline constexpr std::string_view kAskAgain =
    "TRYAGAIN The leader was lost before it answered. Ask again.";

class UnansweredCommands {
 public:
  UnansweredCommands(Node& node, const ClusterView& cluster, CommandQueue& queue,
                     StreamTrace& trace, const Session& session)
      : node_(node), cluster_(cluster), queue_(queue), trace_(trace), session_(session) {}

  // True if the command has had no effect unless the log has its record.
  bool shows_in_log(const ForwardedCommand& command) const;

  // --- Waiting: first for the leader, then for the log.
  // A former leader that is still answering gets its time anew.
  void leader_answered() { give_up_us_ = ForwardedCommand::kNever; }
  bool log_will_tell() const;
  void wait_for_log(int64_t until_us);
  // While true, the leader's replies are ignored.
  bool waits_for_log() const { return waits_for_log_; }
  void stream_closed();
  // Call while the unanswered commands are overdue. True: a blocking pop among them keeps them
  // waiting for their outcome (kPopPatienceUs).
  bool extend_for_pop();
  void end_extension() { pop_deadline_us_ = ForwardedCommand::kNever; }

  enum class Step : uint8_t { kWait, kStopTakingAnswers, kAskWhereStreamEnded, kSettle };
  // Also sets the time of the step after it. REQUIRES: a command was sent to another node and has
  // no answer.
  Step next_step(bool same_leader, bool can_ask_leader);

  // --- Settling.
  // If it has neither a reply nor an error, the command can be sent again.
  struct Outcome {
    const StreamTrace::Answer* recorded = nullptr;
    std::string_view error = {};
  };
  // Calls `act` for each unanswered command, oldest first.
  void settle(uint64_t last_sequence,
              absl::FunctionRef<void(ForwardedCommand&, const Outcome&)> act);

 private:
  using State = ForwardedCommand::State;

  bool settles_without_errors() const;
  uint64_t newest_executed(uint64_t last_sequence) const;
  Outcome outcome_of(const ForwardedCommand& command, uint64_t executed) const;
  bool may_publish_late(const ForwardedCommand& command, uint64_t executed) const;
  bool may_have_been_busy(const ForwardedCommand& command) const;

  Node& node_;
  const ClusterView& cluster_;
  CommandQueue& queue_;
  StreamTrace& trace_;
  const Session& session_;
  bool waits_for_log_ = false;
  int64_t give_up_us_ = ForwardedCommand::kNever;       // patience_us()
  int64_t pop_deadline_us_ = ForwardedCommand::kNever;  // patience_us()
  int64_t ask_us_ = 0;  // when to ask the leader where the stream ended
};

}  // namespace kvorum::server
