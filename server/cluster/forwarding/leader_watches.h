// Keeps the leader's copy of one client's watches complete. That copy lives in a stream, and ends
// with it. So an EXEC in a later stream is preceded by a "renewal": a WATCH of the same keys. The
// leader then sees the changes after the renewal, and this node's WatchSet those before it.
// docs/internals/ordering.md, Watches. Belongs to the loop.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "server/cluster/forwarding/command_queue.h"

namespace kvorum::server {

class LeaderWatches {
 public:
  LeaderWatches(Node& node, Session& session, CommandQueue& queue, CommandPool& pool)
      : node_(node), session_(session), queue_(queue), pool_(pool) {}

  void stream_begins() { keys_at_leader_ = 0; }
  // True if the command needs a new stream: the leader still watches the keys of an earlier
  // transaction, which this node has answered itself.
  bool would_meet_ended_watches(const ForwardedCommand& command) const;
  // For each command that has a ForwardedCommand::Watch.
  void sending(const ForwardedCommand& command);
  // For a WATCH or a renewal. Returns the reply for the client.
  std::string_view answered(const ForwardedCommand& watch, std::string_view reply);
  // The client is about to get the reply of this WATCH, the oldest command.
  void delivering(const ForwardedCommand& watch);

  // --- For the next command to be sent, if it ends a watch.
  // False: it needs a renewal, or this node has not applied all records before that yet.
  bool can_decide(const ForwardedCommand& exec) const;
  // True if it has to be answered nil here. REQUIRES: can_decide().
  bool must_answer_nil(const ForwardedCommand& exec) const;
  // Puts renewals before it. False: the leader has all keys already. REQUIRES: it is the oldest.
  bool renew();

 private:
  bool leader_alone_decides(const ForwardedCommand& exec) const;
  bool is_renewed(const ForwardedCommand& exec) const;
  bool has_applied_renewal() const;
  bool any_stays_expired(const WatchSet& set) const;

  Node& node_;
  Session& session_;
  CommandQueue& queue_;
  CommandPool& pool_;
  std::weak_ptr<WatchSet> set_at_leader_;
  size_t keys_at_leader_ = 0;  // the leader watches so many of the first keys of that set
};

}  // namespace kvorum::server
