// Everything that the engine knows of sources, replicas, MIGRATE and the change stream.
// server/migration/ implements it. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/host/dialler.h"

namespace kvorum::server {

class Session;

// What the log says of the source, the Redis or Valkey that REPLICAOF has named.
enum class SourcePhase : uint8_t {
  kNone,
  kLoading,    // the data is a part of its copy
  kFollowing,  // only its commands change the data
};

struct MigrationStatus {
  [[nodiscard]] bool follows_source() const { return source != SourcePhase::kNone; }

  SourcePhase source = SourcePhase::kNone;
  bool holds_writes = false;  // MIGRATE is under way, and its keys must not change
};

class MigrationInterface {
 public:
  virtual ~MigrationInterface() = default;

  // See RecordLog::Events::keyspace_changed.
  virtual void keyspace_changed() = 0;
  // True: there is more to do at once.
  virtual bool tick() = 0;
  [[nodiscard]] virtual bool tick_wanted() const = 0;
  // Before the cluster ends its turn, so that records made here leave with it.
  virtual void end_turn() = 0;
  virtual void session_closed(Session& session) = 0;
  // Who is to hear of the connections that Host::migration_dialler() has opened.
  virtual Dialler::Events& dialler_events() = 0;
};

}  // namespace kvorum::server
