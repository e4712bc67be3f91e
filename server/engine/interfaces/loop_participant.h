// A feature that is built on the engine and has work of its own on the loop, such as regions or
// migration. The node calls all of them in a fixed order.
#pragma once

#include <cstdint>

namespace kvorum::server {

class Session;

enum class StopStage : uint8_t {
  kPatient,  // the first two seconds
  kOverdue,  // whoever still waits needs a limit of its own
  kNow,      // in place of kOverdue after SHUTDOWN NOW: nobody waits
};

class LoopParticipant {
 public:
  virtual ~LoopParticipant() = default;

  // See RecordLog::Events::keyspace_changed.
  virtual void keyspace_changed() {}
  virtual void options_changed() {}
  // See Node::tick() and Node::tick_wanted().
  virtual bool tick() { return false; }
  [[nodiscard]] virtual bool tick_wanted() const { return false; }
  // Called before the cluster ends its turn, so that records made here leave with it.
  virtual void end_turn() {}
  virtual void session_closed(Session& /*session*/) {}
  // Asked at each tick of a clean stop.
  [[nodiscard]] virtual bool may_stop(StopStage /*stage*/) { return true; }
  // The process is about to wait for its background threads.
  virtual void close() {}
};

}  // namespace kvorum::server
