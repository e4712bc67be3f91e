// Shuts out peers that have only a withdrawn cluster secret. Open connections may have proven that
// one, but closing them all would disturb clients. So each peer is asked to prove a valid secret,
// and only one that does not is disconnected. Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "server/cluster/links/peer_sessions.h"
#include "server/cluster/links/secrets.h"
#include "server/cluster/requests/node_requests.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

class SecretCheck {
 public:
  SecretCheck(const ClusterView& cluster, PeerSessions& sessions, NodeRequests& requests,
              Host& host, const Options& options, const TurnClock& clock)
      : cluster_(cluster),
        sessions_(sessions),
        requests_(requests),
        host_(host),
        options_(options),
        clock_(clock) {}

  void options_changed() { options_changed_ = true; }
  void tick();

 private:
  struct Question {
    std::shared_ptr<const NodeRequests::Call> call;
    std::string nonce;
    int64_t deadline_us = 0;  // TurnClock::patience_us()
  };

  void review_secrets();
  bool is_proven(const Question& question) const;
  void disconnect(storage::NodeId node);

  const ClusterView& cluster_;
  PeerSessions& sessions_;
  NodeRequests& requests_;
  Host& host_;
  const Options& options_;
  const TurnClock& clock_;
  bool options_changed_ = true;  // since the last tick
  Secrets secrets_;              // valid as of the last tick
  std::map<storage::NodeId, Question> questions_;
};

}  // namespace kvorum::server
