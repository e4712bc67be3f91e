#include "server/shards/exchange/shard_links.h"

#include <utility>

namespace kvorum::server {

namespace {

template <class Fits>
const ShardLink* link_of_highest_term(const std::list<ShardLink>& links, const Fits& fits) {
  const ShardLink* best = nullptr;
  for (const ShardLink& each : links) {
    if (!each.known() || !fits(each)) continue;
    if (best == nullptr || each.status.sender.term > best->status.sender.term) best = &each;
  }
  return best;
}

}  // namespace

ShardLinks::~ShardLinks() {
  for (const ShardLink& each : links_) each.channel->close(0);
}

void ShardLinks::add(std::shared_ptr<LinkChannel> channel) {
  links_.push_back({std::move(channel)});
}

void ShardLinks::remove(LinkChannel& channel) {
  channel.close(0);
  links_.remove_if([&](const ShardLink& each) { return each.channel.get() == &channel; });
}

ShardLink* ShardLinks::find(const LinkChannel& channel) {
  for (ShardLink& each : links_) {
    if (each.channel.get() == &channel) return &each;
  }
  return nullptr;
}

ShardLink* ShardLinks::find_current(const LinkChannel& channel) {
  ShardLink* const found = find(channel);
  if (found == nullptr || !found->known()) return nullptr;
  const storage::Shard& other = found->status.sender;
  return to_cluster(other.id)->status.sender.term == other.term ? found : nullptr;
}

const ShardLink* ShardLinks::to_cluster(const storage::ShardId& id) const {
  return link_of_highest_term(links_,
                              [&](const ShardLink& each) { return each.status.sender.id == id; });
}

const ShardLink* ShardLinks::to_shard(const storage::ShardId& id,
                                      const storage::RandomId& deployment) const {
  return link_of_highest_term(links_, [&](const ShardLink& each) {
    return each.status.sender.id == id && each.status.serves_in(deployment);
  });
}

const ShardLink* ShardLinks::dialled_at(std::string_view address) const {
  return link_of_highest_term(links_, [&](const ShardLink& each) {
    return each.channel->dialled() && each.channel->address() == address;
  });
}

}  // namespace kvorum::server
