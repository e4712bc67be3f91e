// The Redis replicas that follow this node, and the feeds (replication streams) of disconnected
// ones that may resume. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "server/migration/feed/outside_replica.h"

namespace kvorum::server {

class OutsideReplicas {
 public:
  explicit OutsideReplicas(Node& node) : node_(node) {}

  // The options take effect with the session's SYNC or PSYNC.
  ReplconfOptions& options_of(const Session& session) { return options_[session.id]; }
  // REQUIRES: the session is not a replica yet.
  OutsideReplica& add(Session& session);
  // Null: the session is not a replica.
  OutsideReplica* find(const Session& session);
  // Returns the feed with this id, rewound to `offset`; null if it is unknown or cannot resume
  // there. Closes any connection that still uses the feed.
  std::shared_ptr<Feed> take_feed(std::string_view id, int64_t offset);
  // For a replica that has the stream `id` up to `offset`. After kNotYetKnown, ask again later.
  [[nodiscard]] ReplicaWrites writes_at(std::string_view id, int64_t offset);
  void session_closed(const Session& session);

  [[nodiscard]] bool any() const { return !replicas_.empty(); }
  [[nodiscard]] size_t count_good() const;
  // Writes to each replica for one time slice.
  void write();
  [[nodiscard]] bool has_more() const;
  void tick();
  // The lowest OutsideReplica::position(); Lsn::max() without replicas.
  [[nodiscard]] storage::Lsn slowest_position() const;
  [[nodiscard]] std::vector<FollowerView> views() const;

 private:
  struct LeftFeed {
    std::shared_ptr<Feed> feed;
    int64_t left_us = 0;  // monotonic
  };

  Node& node_;
  // By the ids of sessions.
  std::map<uint64_t, ReplconfOptions> options_;
  std::map<uint64_t, OutsideReplica> replicas_;
  std::deque<LeftFeed> left_;  // oldest first
};

}  // namespace kvorum::server
