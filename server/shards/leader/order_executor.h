// Carries out this shard's part of commands for the whole deployment, at the leader. Belongs to the
// loop.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "server/shards/moves/leader_parts.h"

namespace kvorum::server {

[[nodiscard]] bool is_shard_backup_path(std::string_view path);
// Where a shard puts its backup for SHARD BACKUP path.
[[nodiscard]] std::string shard_backup_directory(std::string_view path, const storage::ShardId& id);

class OrderExecutor {
 public:
  using Reply = std::function<void(const shard_link::Answer&)>;

  explicit OrderExecutor(LeaderParts parts) : parts_(parts) {}

  // `reply` is called in a later tick.
  void take(shard_link::Order order, Reply reply);
  // Call it right after the statuses were merged and told.
  void tick();

 private:
  // The obstacle; empty: none. nullopt: not known yet.
  using Result = std::shared_ptr<std::optional<std::string>>;
  struct Pending {
    shard_link::Order order;
    Reply reply;
    int64_t came_us = 0;
    Result result = nullptr;  // null: not begun
    storage::Lsn logged{0};   // its change of the settings
  };

  void carry_out(Pending& pending);
  [[nodiscard]] absl::Status take_settings(const shard_link::Order& order) const;
  void align(Pending& pending) const;
  [[nodiscard]] std::string queue_moves(const shard_link::Order& order);
  void back_up(const std::string& path, const Result& result) const;

  const LeaderParts parts_;
  std::list<Pending> pending_;
};

}  // namespace kvorum::server
