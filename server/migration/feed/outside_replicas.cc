#include "server/migration/feed/outside_replicas.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/migration/feed/feed_id.h"

namespace kvorum::server {

namespace {

constexpr int64_t kFeedSliceUs = 2000;

}  // namespace

OutsideReplica& OutsideReplicas::add(Session& session) {
  return replicas_.try_emplace(session.id, node_, session, options_of(session)).first->second;
}

OutsideReplica* OutsideReplicas::find(const Session& session) {
  const auto found = replicas_.find(session.id);
  return found == replicas_.end() ? nullptr : &found->second;
}

std::shared_ptr<Feed> OutsideReplicas::take_feed(std::string_view id, int64_t offset) {
  std::shared_ptr<Feed> feed;
  const auto connected = std::find_if(replicas_.begin(), replicas_.end(), [&](const auto& each) {
    return each.second.resumable_feed() != nullptr &&
           each.second.resumable_feed()->matches(id, offset);
  });
  const auto left = std::find_if(left_.begin(), left_.end(), [&](const LeftFeed& each) {
    return each.feed->matches(id, offset);
  });
  if (connected != replicas_.end()) {
    feed = connected->second.resumable_feed();
    connected->second.drop("it has connected anew");
    replicas_.erase(connected);
  } else if (left != left_.end()) {
    feed = std::move(left->feed);
    left_.erase(left);
  }
  return feed != nullptr && feed->resume(id, offset, new_feed_id(node_)) ? feed : nullptr;
}

ReplicaWrites OutsideReplicas::writes_at(std::string_view id, int64_t offset) {
  for (const auto& [session, replica] : replicas_) {
    const std::shared_ptr<Feed> feed = replica.resumable_feed();
    if (feed != nullptr && feed->matches(id, offset)) return feed->writes_at(offset);
  }
  for (const LeftFeed& each : left_) {
    if (!each.feed->matches(id, offset)) continue;
    if (each.feed->writes_at(offset) == ReplicaWrites::kNotYetKnown) {
      // If the replica returns, Feed::resume() generates these bytes again.
      std::string unsent;
      TimeSlice time(node_.tasks().budget, kFeedSliceUs);
      each.feed->write(unsent, /*bytes=*/1 << 20, time);
    }
    return each.feed->writes_at(offset);
  }
  return ReplicaWrites::kUnknown;
}

void OutsideReplicas::session_closed(const Session& session) {
  constexpr size_t kMostLeftFeeds = 16;
  options_.erase(session.id);
  const OutsideReplica* const replica = find(session);
  if (replica == nullptr) return;
  if (std::shared_ptr<Feed> feed = replica->resumable_feed()) {
    if (left_.size() == kMostLeftFeeds) left_.pop_front();
    left_.push_back({std::move(feed), node_.clock().monotonic_us()});
  }
  replicas_.erase(session.id);
}

void OutsideReplicas::write() {
  for (auto& [id, replica] : replicas_) {
    TimeSlice time(node_.tasks().budget, kFeedSliceUs);
    replica.write(time);
  }
}

size_t OutsideReplicas::count_good() const {
  return static_cast<size_t>(
      std::ranges::count_if(replicas_, [](const auto& row) { return row.second.is_good(); }));
}

bool OutsideReplicas::has_more() const {
  return std::any_of(replicas_.begin(), replicas_.end(),
                     [](const auto& each) { return each.second.has_more(); });
}

void OutsideReplicas::tick() {
  for (auto& [id, replica] : replicas_) replica.tick();
  constexpr int64_t kAwaitedUs = 60'000'000;  // the log is kept so long for one that has left
  for (const LeftFeed& each : left_) {
    if (node_.clock().monotonic_us() - each.left_us > kAwaitedUs) each.feed->release_log();
  }
}

storage::Lsn OutsideReplicas::slowest_position() const {
  storage::Lsn lsn = storage::Lsn::max();
  for (const auto& [id, replica] : replicas_) lsn = std::min(lsn, replica.position());
  return lsn;
}

std::vector<FollowerView> OutsideReplicas::views() const {
  std::vector<FollowerView> views;
  views.reserve(replicas_.size());
  for (const auto& [id, replica] : replicas_) views.push_back(replica.view());
  return views;
}

}  // namespace kvorum::server
