// Plugs the source, the replicas, MIGRATE and the change stream into the engine. Belongs to the
// loop.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "server/migration/changes/change_readers.h"
#include "server/migration/feed/outside_replicas.h"
#include "server/migration/source/source.h"
#include "server/migration/transfer/key_transfer.h"

namespace kvorum::server {

class Migration final : public LoopParticipant {
 public:
  explicit Migration(Node& node)
      : node_(node), source_(node), replicas_(node), readers_(node.tasks(), node.persistence()) {}

  Source& source() { return source_; }
  OutsideReplicas& replicas() { return replicas_; }
  ChangeReaders& readers() { return readers_; }
  // Starts a MIGRATE, which continues if its client disconnects. REQUIRES: see KeyTransfer.
  std::shared_ptr<const KeyTransfer> begin_transfer(KeyTransfer::Order order);

  void keyspace_changed() override { source_.keyspace_changed(); }
  bool tick() override;
  [[nodiscard]] bool tick_wanted() const override { return source_busy_ || replicas_.has_more(); }
  void end_turn() override;
  void session_closed(Session& session) override;

 private:
  Node& node_;
  Source source_;
  OutsideReplicas replicas_;
  ChangeReaders readers_;
  // Only the last transfer may have a connection. The others wait for their commit.
  std::vector<std::shared_ptr<KeyTransfer>> transfers_;
  uint64_t turn_ = 0;  // the loop turn in which work was last done
  bool source_busy_ = false;
};

// REQUIRES: the node was made with make_migration().
[[nodiscard]] inline Migration& migration_of(Node& node) {
  return static_cast<Migration&>(node.migration());
}

}  // namespace kvorum::server
