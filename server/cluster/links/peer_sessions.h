// Incoming connections from peers, on which their messages arrive. Each is a Session with
// Session::peer set. Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class PeerSessions {
 public:
  using Sessions = absl::btree_map<uint64_t, std::unique_ptr<Session>>;  // all, by id

  PeerSessions(Host& host, const Sessions& sessions) : host_(host), sessions_(sessions) {}

  // Closes the peer's connections other than `session`. Fails if two nodes have the same id.
  [[nodiscard]] absl::Status replace(Session& session, const peer::Hello& hello);
  void close_of(storage::NodeId peer, int64_t created_until_us);
  void close_where(absl::FunctionRef<bool(storage::NodeId peer)> unwanted);
  void session_closed(const Session& session) { parts_.erase(session.id); }

  // Adds a fragment of a long message. Returns the assembler if the message is complete, else null.
  // An invalid fragment closes the session.
  peer::PartAssembler* add_part(Session& session, const peer::Part& part);

  void heard(storage::NodeId peer, int64_t now_us) { heard_us_[peer] = now_us; }
  // When the peer's last message arrived (monotonic); 0: never.
  int64_t heard_us(storage::NodeId peer) const;

 private:
  Host& host_;
  const Sessions& sessions_;
  std::map<uint64_t, peer::PartAssembler> parts_;  // by session: a long message that is arriving
  std::map<storage::NodeId, int64_t> heard_us_;
};

}  // namespace kvorum::server
