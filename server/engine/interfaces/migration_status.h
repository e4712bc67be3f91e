// What the engine knows of a source and of MIGRATE. server/migration/ keeps it up to date.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kvorum::server {

// What the log says of the source, the Redis or Valkey that REPLICAOF has named.
enum class SourcePhase : uint8_t {
  kNone,
  kLoading,    // the source's full copy (RDB) is only partly loaded
  kFollowing,  // only the source's commands change the data
};

struct MigrationStatus {
  [[nodiscard]] bool follows_source() const { return source != SourcePhase::kNone; }

  SourcePhase source = SourcePhase::kNone;
  bool holds_writes = false;  // MIGRATE is under way, and its keys must not change
  // Stopping or handing leadership over would now leave MIGRATE's keys at both servers.
  bool delays_leaving = false;
  size_t good_replicas = 0;  // Redis replicas of this node that count for min-replicas-to-write
};

}  // namespace kvorum::server
