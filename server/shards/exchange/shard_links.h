// A leader's open links, and what the other end of each has said last. Any cluster with the secret
// may have one, as SHARD CREATE has to ask clusters that are not shards yet. Both ends dial, so
// there may be several links to one cluster. Belongs to the loop.
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <string_view>

#include "server/links/leader_connections.h"
#include "server/shards/exchange/shard_messages.h"

namespace kvorum::server {

struct ShardLink {
  // False until its first status has come.
  [[nodiscard]] bool known() const { return !status.sender.members.empty(); }

  std::shared_ptr<LinkChannel> channel;
  shard_link::Status status = {};
  shard_link::Figures figures = {};
  std::optional<shard_link::Offer> offer = {};        // not answered yet
  std::optional<shard_link::Question> question = {};  // not answered yet
  std::optional<uint64_t> asked_attempt = {};         // of a MoveBegin that is not answered yet
  shard_link::ChangedUsers users = {};
  uint64_t told_users = 0;         // the revision of this shard's ChangedUsers that it was sent
  uint64_t confirmed_attempt = 0;  // it was told that this shard knows of that release
  bool told = false;               // it was sent this shard's newest status
  bool merged = false;             // `status` is in this shard's map
};

class ShardLinks {
 public:
  ShardLinks() = default;
  ShardLinks(const ShardLinks&) = delete;
  ShardLinks& operator=(const ShardLinks&) = delete;
  ~ShardLinks();

  void add(std::shared_ptr<LinkChannel> channel);
  // Closes it, too.
  void remove(LinkChannel& channel);
  [[nodiscard]] std::list<ShardLink>& all() { return links_; }

  // --- Null if there is none.
  [[nodiscard]] ShardLink* find(const LinkChannel& channel);
  // Like find(), but also null if that cluster has a newer leader.
  [[nodiscard]] ShardLink* find_current(const LinkChannel& channel);
  // The oldest link to the cluster's newest leader, so that messages keep their order.
  [[nodiscard]] const ShardLink* to_cluster(const storage::ShardId& id) const;
  // Like to_cluster(), but only if it serves in this deployment.
  [[nodiscard]] const ShardLink* to_shard(const storage::ShardId& id,
                                          const storage::RandomId& deployment) const;
  // The known() link that was dialled at this address.
  [[nodiscard]] const ShardLink* dialled_at(std::string_view address) const;

 private:
  std::list<ShardLink> links_;  // the oldest first
};

}  // namespace kvorum::server
