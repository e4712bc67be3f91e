// Decides how long a client's commands wait to be sent to a leader, and what the client is told
// after that. ForwardedClient acts on the decisions.
//
// A command is refused after waiting for a leader for write-timeout-ms in total, across all leader
// changes. Time spent at a leader (which may be this node) does not count: there a command may be
// postponed (CLIENT PAUSE, backpressure) as long as those of the leader's own clients. Belongs to
// the loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "server/cluster/forwarding/command_queue.h"
#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

// The error for a command that was not sent to any leader: it was certainly not executed.
std::string why_not_sent(const ClusterView& cluster);

class UnsentCommands {
 public:
  using GiveUp = absl::FunctionRef<void(ForwardedCommand&, std::string_view error)>;

  UnsentCommands(Node& node, const ClusterView& cluster, CommandQueue& queue,
                 const Session& session)
      : node_(node), cluster_(cluster), queue_(queue), session_(session) {}

  // Until when a command that begins to wait now has to be sent.
  [[nodiscard]] int64_t deadline_us() const;
  // Pauses the command's timeout while it is at a leader, and resumes it afterwards.
  void move_deadline(ForwardedCommand& command) const;
  // During an outage all commands that wait are overdue. `behind_own`: they wait for earlier
  // commands of their own client, not for a leader.
  void give_up_overdue(bool behind_own, GiveUp give_up);
  // A node that has just started takes commands before it has heard which ones the other members
  // have disabled (peer_renames.h).
  void give_up_disabled(GiveUp give_up);

 private:
  using State = ForwardedCommand::State;

  Node& node_;
  const ClusterView& cluster_;
  CommandQueue& queue_;
  const Session& session_;
};

}  // namespace kvorum::server
