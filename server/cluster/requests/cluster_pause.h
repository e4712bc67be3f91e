// Applies CLIENT PAUSE and UNPAUSE to all nodes. A pause is not logged, so it needs no leader and
// no disk: nodes exchange their state when it changes and when a link comes up. Commands are
// ordered by stamps: the current time, raised above every stamp that the node has seen. Belongs to
// the loop.
#pragma once

#include <cstdint>

#include "server/cluster/requests/node_requests.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/options/options.h"
#include "server/engine/session/client_pause.h"
#include "server/engine/session/command.h"

namespace kvorum::server {

class WaitingSessions;

class ClusterPause {
 public:
  ClusterPause(const ClusterView& cluster, NodeRequests& requests, const Options& options,
               const TurnClock& clock, ClientPause& client_pause, WaitingSessions& waits)
      : cluster_(cluster),
        requests_(requests),
        options_(options),
        clock_(clock),
        client_pause_(client_pause),
        waits_(waits) {}

  // Both answer the running command with OK when the connected nodes have confirmed, or after an
  // election timeout. In a transaction they answer at once.
  void pause(CommandContext& context, ClientPause::Mode mode, int64_t for_us);
  void unpause(CommandContext& context);

  void receive(const Session& from, const peer::Pause& told);
  void link_ready(storage::NodeId peer) { tell(peer); }

 private:
  void tell(storage::NodeId peer);
  int64_t next_stamp() const;
  void hold(ClientPause::Mode mode, int64_t for_us);
  void release();
  peer::Pause message(uint64_t number) const;
  void tell_and_reply(CommandContext& context);

  const ClusterView& cluster_;
  NodeRequests& requests_;
  const Options& options_;
  const TurnClock& clock_;
  ClientPause& client_pause_;
  WaitingSessions& waits_;
  ClientPause pause_;  // client_pause_ also has DEBUG SLEEP, which is for one node
  int64_t begun_ = 0;  // stamp of the newest pause
  int64_t ended_ = 0;  // the pauses up to this stamp are over
};

}  // namespace kvorum::server
