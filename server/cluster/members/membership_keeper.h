// The changes of the membership that a leader makes by itself. A member whose data directory is not
// the one that the membership knows (it is new, wiped or restored) becomes a learner, bound to the
// new directory. A learner becomes a voter when it has caught up, unless it is to stay a learner.
// Each is a record that changes one voter (Raft dissertation, section 4.2.2). A member that answers
// at another address than the membership has gets that address there. The cluster's version rises
// to what all members have noted (version_keeper.h). Pure; belongs to the loop.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "replication/replica.h"

namespace kvorum::server {

class MembershipKeeper {
 public:
  // What the link to a member has proven.
  struct Found {
    storage::InstanceId instance{};
    std::string address;  // where it answers
  };
  // nullopt: no link to it is up.
  using Find = std::function<std::optional<Found>(storage::NodeId)>;

  // The membership to propose next; nullopt: all is well, or a change is under way.
  // REQUIRES: replica.settled().
  static std::optional<replication::Membership> next(const replication::Replica& replica,
                                                     const Find& find, uint32_t noted_by_all);
};

}  // namespace kvorum::server
