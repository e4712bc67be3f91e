#include "server/cluster/links/peer_sessions.h"

#include "absl/status/statusor.h"
#include "base/text.h"

namespace kvorum::server {

using storage::NodeId;

// Each peer has one connection. A second one from the same instance means that the first is dead,
// though the system has not noticed yet. One from another instance means that two nodes have the
// same id.
absl::Status PeerSessions::replace(Session& session, const peer::Hello& hello) {
  for (const auto& [id, other] : sessions_) {
    if (other.get() == &session || other->peer != hello.node) continue;
    if (other->peer_instance != hello.instance) {
      return absl::FailedPreconditionError(
          base::concat("node ", hello.node.value(), " is connected already from ",
                       other->connection.address, " with another data directory"));
    }
    other->close_now();
  }
  return absl::OkStatus();
}

void PeerSessions::close_of(NodeId peer, int64_t created_until_us) {
  for (const auto& [id, session] : sessions_) {
    if (session->peer != peer || session->activity.created_us > created_until_us) continue;
    session->close_now();
  }
}

void PeerSessions::close_where(absl::FunctionRef<bool(NodeId peer)> unwanted) {
  for (const auto& [id, session] : sessions_) {
    if (session->peer != storage::kNobody && unwanted(session->peer)) session->close_now();
  }
}

peer::PartAssembler* PeerSessions::add_part(Session& session, const peer::Part& part) {
  peer::PartAssembler& assembler = parts_[session.id];
  const absl::StatusOr<bool> whole = assembler.add(part);
  if (whole.ok()) return *whole ? &assembler : nullptr;
  host_.log(LogLevel::kWarning, base::concat("closed the connection of node ", session.peer.value(),
                                             ": ", whole.status().message()));
  session.close_now();
  return nullptr;
}

int64_t PeerSessions::heard_us(NodeId peer) const {
  const auto heard = heard_us_.find(peer);
  return heard == heard_us_.end() ? 0 : heard->second;
}

}  // namespace kvorum::server
