// Search commands among several shards, at a shard's leader: it asks the shards for their parts,
// and runs the parts that it is asked for. docs/internals/search.md has the design. Belongs to the
// loop.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <utility>

#include "server/shards/search/gathering.h"
#include "server/shards/search/index_change.h"

namespace kvorum::server {

class ShardSearch {
 public:
  ShardSearch(LeaderParts parts, PartCalls::WhyNoLink why_no_link)
      : parts_(parts), calls_(parts, std::move(why_no_link)) {}
  ~ShardSearch();

  // See ShardInterface.
  std::shared_ptr<GatheredParts> gather(const Session& session, resp::Arguments arguments);
  void change_everywhere(const Session& session, resp::Arguments arguments,
                         std::function<void(std::string)> done);

  void receive(const ShardLink& from, shard_link::PartRequest request) {
    calls_.runner().receive(from.channel, std::move(request));
  }
  void receive(const ShardLink& from, shard_link::PartReply piece) {
    calls_.receive(from.channel.get(), std::move(piece));
  }
  void tick();
  [[nodiscard]] bool tick_wanted() const { return calls_.wants_tick(); }
  // True if it may have given something to a link.
  bool end_turn();

 private:
  [[nodiscard]] shard_link::PartCommand command_of(const Session& session,
                                                   resp::Arguments arguments) const;

  const LeaderParts parts_;
  PartCalls calls_;
  std::list<std::weak_ptr<Gathering>> gatherings_;
  std::list<IndexChange> changes_;
};

}  // namespace kvorum::server
