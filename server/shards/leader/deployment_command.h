// One SHARD REBALANCE, DRAIN, STOP, REMOVE, BACKUP or ALIGN at the asked leader. It works in
// rounds, each of which sends an order to every shard and waits for all answers. It stores nothing,
// and an interrupted command can be repeated. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/steps.h"
#include "server/shards/leader/order_executor.h"
#include "server/shards/leader/shard_outcome.h"

namespace kvorum::server {

struct DeploymentRequest {
  // kWelcome is the last step of SHARD ADD, and goes only to the named shard.
  enum class Kind : uint8_t { kMove, kStop, kRemove, kBackUp, kAlign, kWelcome };

  Kind kind = Kind::kMove;
  std::vector<storage::ShardId> named = {};  // to drain or to remove
  bool dry_run = false;
  bool only_indexes = false;  // for kAlign
  std::string path = {};
  std::shared_ptr<ShardOutcome> outcome = std::make_shared<ShardOutcome>();
};

class DeploymentCommand {
 public:
  // Hands an order to this shard's own OrderExecutor.
  using OrderHere = std::function<void(const shard_link::Order&)>;

  // REQUIRES: this cluster has a map.
  DeploymentCommand(LeaderParts parts, OrderHere order_here, DeploymentRequest request);
  DeploymentCommand(const DeploymentCommand&) = delete;
  DeploymentCommand& operator=(const DeploymentCommand&) = delete;
  ~DeploymentCommand();

  // False: it has ended.
  [[nodiscard]] bool tick();
  void receive(const shard_link::Status& from, const shard_link::Answer& answer);

 private:
  struct Participant {
    storage::Shard shard;
    std::vector<shard_link::Order::Move> moves = {};
    // In this round.
    std::shared_ptr<LinkChannel> asked_over = nullptr;
    int64_t waits_since_us = 0;
    bool answered = false;
  };

  base::Steps move_slots();
  base::Steps remove_shards();
  [[nodiscard]] bool lacks_mark(const storage::Shard& shard) const;
  void mark_as_removed();
  // By the last answers. Empty: there is none.
  [[nodiscard]] std::string obstacle_to_removing() const;
  base::Steps back_up();
  base::Steps send_settings(shard_link::Order::Kind kind);
  [[nodiscard]] bool takes_part(const storage::Shard& shard) const;
  base::Steps round(shard_link::Order::Kind kind);
  [[nodiscard]] shard_link::Order order_for(const Participant& each) const;
  void keep_asking(Participant& each);
  // The steps are not continued afterwards.
  void fail(std::string_view code, std::string_view reason);

  const LeaderParts parts_;
  const TaskContext& task_ = parts_.context.task;
  const OrderHere order_here_;
  const DeploymentRequest request_;
  const storage::RandomId deployment_ = parts_.state.map()->deployment;
  const storage::ShardId self_ = parts_.context.cluster.identity().incarnation;
  std::vector<Participant> participants_;
  std::vector<storage::ShardMap> maps_;  // theirs, as of their last answers
  shard_link::Order::Kind kind_ = shard_link::Order::Kind::kReport;  // of this round
  uint64_t number_ = task_.host.random();
  bool has_begun_ = false;  // some shard may have done its part
  std::string indexes_;
  ShardSettings settings_;
  base::Steps steps_;
};

}  // namespace kvorum::server
