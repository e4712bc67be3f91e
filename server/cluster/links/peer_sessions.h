// The connections that peers have dialled, on which their messages come. Each is a session of the
// node with Session::peer set. Belongs to the loop.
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

  // `session` is to be the peer's only connection. An error: two nodes have the same id.
  [[nodiscard]] absl::Status replace(Session& session, const peer::Hello& hello);
  void close_of(storage::NodeId peer, int64_t created_until_us);
  void close_where(absl::FunctionRef<bool(storage::NodeId peer)> unwanted);
  void session_closed(const Session& session) { parts_.erase(session.id); }

  // Returns the assembler if it has the whole message now, else null. A part that does not fit
  // closes the session.
  peer::PartAssembler* add_part(Session& session, const peer::Part& part);

  void heard(storage::NodeId peer, int64_t now_us) { heard_us_[peer] = now_us; }
  // When the peer last said anything (monotonic); 0: never.
  int64_t heard_us(storage::NodeId peer) const;

 private:
  Host& host_;
  const Sessions& sessions_;
  std::map<uint64_t, peer::PartAssembler> parts_;  // by session: a long message that is arriving
  std::map<storage::NodeId, int64_t> heard_us_;
};

}  // namespace kvorum::server
