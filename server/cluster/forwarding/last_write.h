// Whether a session's last write has survived, for WAIT. A new leader does not know what the client
// wrote earlier, so the client's node reports a lost write to it. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstdint>

#include "replication/replica.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

enum class Fate : uint8_t {
  kOpen,  // not known yet
  kKept,  // committed, or in the log of the present leader
  kLost,  // another record is in its place, or a snapshot hides which one is
};

inline storage::Position last_write_of(const Session& session) {
  constexpr storage::Position kInNoLog{storage::Term{0}, storage::Lsn::max()};
  if (session.proxy.write_lost_at == session.last_write) return kInNoLog;
  return std::max(session.last_write, session.write_elsewhere);
}

inline Fate fate_of(const replication::Replica& replica, storage::Position record) {
  if (record == storage::Position()) return Fate::kKept;
  if (record.term == replica.term() && replica.leader() != storage::kNobody) return Fate::kKept;
  if (record > replica.commit() && !replica.leading()) return Fate::kOpen;
  return replica.log().ever_contained(record) ? Fate::kKept : Fate::kLost;
}

}  // namespace kvorum::server
