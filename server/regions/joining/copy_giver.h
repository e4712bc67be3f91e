// The primary region's side of a join: admits the new cluster, waits until all regions know that,
// and sends it the *copy*, its initial data. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "server/links/leader_connections.h"
#include "server/regions/joining/copy_source.h"
#include "server/regions/state/alarms.h"
#include "server/regions/state/own_note.h"
#include "server/regions/transport/link_messages.h"

namespace kvorum::server {

class Users;

class CopyGiver {
 public:
  CopyGiver(TaskContext& task, Persistence& persistence, const Ledger& ledger, OwnNote& note,
            RegionAlarms& alarms, Users& users, LinkChannel& channel, link::Hello joiner);

  void acknowledged(uint64_t taken_bytes) { taken_bytes_ = taken_bytes; }
  // Returns a refusal if the connection must be closed. `may_write`: a record may be logged.
  [[nodiscard]] std::optional<link::Refusal> step(bool may_write);
  // The joiner's region id; 0 until it is admitted.
  [[nodiscard]] storage::RegionId id() const { return id_; }

 private:
  [[nodiscard]] std::optional<link::Refusal> admit(bool may_write);
  [[nodiscard]] bool all_know_it();

  TaskContext& task_;
  Persistence& persistence_;
  const Ledger& ledger_;
  OwnNote& note_;
  RegionAlarms& alarms_;
  Users& users_;
  LinkChannel& channel_;
  const link::Hello joiner_;
  storage::RegionId id_{0};
  std::unique_ptr<CopySource> source_;
  uint64_t sent_bytes_ = 0, taken_bytes_ = 0;
  bool finished_ = false;
};

}  // namespace kvorum::server
