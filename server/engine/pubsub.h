// Channels, patterns and shard channels, and their subscribers. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "base/text.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class ReplyGates;
class Session;

// What a session can subscribe to. Without a cluster a shard channel is a second set of channels.
enum class Subscription : uint8_t { kChannel, kPattern, kShardChannel };

class PubSub {
 public:
  // Sends the message to the other nodes, which call deliver().
  using FanOut = std::function<void(std::string_view channel, std::string_view message,
                                    storage::Position gate, uint32_t number)>;
  // The channel as FanOut and deliver() name it, with its kind.
  static std::string fanned_out_name(Subscription kind, std::string_view channel);
  static constexpr int64_t kAnyTime = INT64_MAX;

  PubSub(ReplyGates& gates, FanOut fan_out) : gates_(gates), fan_out_(std::move(fan_out)) {}

  // False: the session was subscribed already.
  bool subscribe(Session& session, Subscription kind, std::string_view name);
  // False: the session was not subscribed.
  bool unsubscribe(Session& session, Subscription kind, std::string_view name);
  void forget(Session& session);  // disconnect, RESET

  // Sends the message to every subscriber of the channel and of patterns that match it, at this
  // node and at the others, each copy gated on `gate`; returns how many got it here.
  // `kind`: kChannel or kShardChannel. `number`: among the messages in the record `gate`; 0: it is
  // not there.
  size_t publish(Subscription kind, std::string_view channel, std::string_view message,
                 storage::Position gate, uint32_t number = 0);
  // The same for this node's subscribers of a plain channel alone.
  size_t send_here(std::string_view channel, std::string_view message, storage::Position gate,
                   int64_t connected_by_us = kAnyTime);
  size_t receivers(Subscription kind, std::string_view channel) const;  // of publish()
  // Sends a message from another node to the subscribers that had connected by then (monotonic).
  void deliver(std::string_view fanned_out, std::string_view message,
               int64_t connected_by_us = kAnyTime);

  // Channels or shard channels with subscribers that match the glob, sorted.
  std::vector<std::string_view> channels(Subscription kind, std::string_view pattern) const;
  // Sessions that subscribed to exactly this channel or shard channel.
  size_t subscribers(Subscription kind, std::string_view channel) const;
  size_t channel_count() const { return channels_.size(); }
  size_t pattern_count() const { return patterns_.size(); }
  size_t shard_channel_count() const { return shard_channels_.size(); }

 private:
  using Listeners = absl::btree_map<uint64_t, Session*>;  // by id
  using Channels = absl::flat_hash_map<std::string, Listeners, base::TextHash, std::equal_to<>>;

  const Channels& of(Subscription kind) const {
    return kind == Subscription::kShardChannel ? shard_channels_ : channels_;
  }
  size_t send(const Channels& channels, std::string_view kind, std::string_view channel,
              std::string_view message, storage::Position gate, int64_t connected_by_us);

  ReplyGates& gates_;
  const FanOut fan_out_;
  Channels channels_, shard_channels_;
  absl::btree_map<std::string, Listeners, std::less<>> patterns_;
};

}  // namespace kvorum::server
