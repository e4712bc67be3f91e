#include "server/migration/core/migration.h"

#include <algorithm>
#include <utility>

#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

std::shared_ptr<const KeyTransfer> Migration::begin_transfer(KeyTransfer::Order order) {
  return transfers_.emplace_back(
      std::make_shared<KeyTransfer>(node_.tasks(), node_.waits(), std::move(order)));
}

bool Migration::tick() {
  source_.tick();
  replicas_.tick();
  node_.migration_status().good_replicas = replicas_.count_good();
  readers_.tick();
  return tick_wanted();
}

void Migration::end_turn() {
  const bool waiting = readers_.any() || !transfers_.empty();
  if (!waiting && !replicas_.any() && !node_.migration_status().follows_source()) {
    source_busy_ = false;
    return;
  }
  if (node_.tasks().budget.claim_turn(turn_)) {
    source_busy_ = source_.work();
    replicas_.write();
  }
  source_.finish_switch();
  for (const auto& transfer : transfers_) transfer->work();
  std::erase_if(transfers_, [](const auto& each) { return each->outcome().has_value(); });
  node_.migration_status().delays_leaving =
      std::ranges::any_of(transfers_, [](const auto& each) { return each->delays_leaving(); });
  if (waiting) node_.waits().check();
}

void Migration::session_closed(Session& session) {
  replicas_.session_closed(session);
  node_.migration_status().good_replicas = replicas_.count_good();
  source_.visitors().session_closed(session);
}

}  // namespace kvorum::server
