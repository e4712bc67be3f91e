// Channels, patterns and shard channels, and their subscribers. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "base/text.h"
#include "server/engine/replies/remote_subscribers.h"
#include "server/engine/session/subscription.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class ReplyGates;
class Session;

class PubSub {
 public:
  // Sends the message to the other nodes, which call deliver(). False: this node's subscribers have
  // had it (PublisherState::message_id).
  using FanOut =
      std::function<bool(Session& publisher, std::string_view channel, std::string_view message,
                         storage::Position gate, uint32_t number)>;
  // The channel as FanOut and deliver() name it, with its kind.
  static std::string fanned_out_name(Subscription kind, std::string_view channel);
  static bool is_shard_channel(std::string_view fanned_out);
  static constexpr int64_t kAnyTime = INT64_MAX;

  // Tells the other nodes how many subscribers there are here.
  class Reporter {
   public:
    virtual void changed(Subscription kind, std::string_view name, size_t before, size_t now) = 0;
    virtual void report_now() = 0;

   protected:
    ~Reporter() = default;
  };

  PubSub(ReplyGates& gates, FanOut fan_out) : gates_(gates), fan_out_(std::move(fan_out)) {}
  void report_to(Reporter& reporter) { reporter_ = &reporter; }

  // False: the session was subscribed already.
  bool subscribe(Session& session, Subscription kind, std::string_view name);
  // False: the session was not subscribed.
  bool unsubscribe(Session& session, Subscription kind, std::string_view name);
  void forget(Session& session);  // disconnect, RESET
  // Changes are reported at the end of the turn, but replies leave earlier. A command calls this so
  // that its report is ahead of whatever its client asks another node next.
  void report_now();

  // Sends the message to every subscriber of the channel and of patterns that match it, at this
  // node and at the others, each copy gated on `gate`; returns how many got it here.
  // `kind`: kChannel or kShardChannel. `number`: among the messages in the record `gate`; 0: it is
  // not there.
  size_t publish(Session& publisher, Subscription kind, std::string_view channel,
                 std::string_view message, storage::Position gate, uint32_t number = 0);
  // The same for this node's subscribers of a plain channel alone.
  size_t send_here(std::string_view channel, std::string_view message, storage::Position gate,
                   int64_t subscribed_by_us = kAnyTime);
  size_t receivers(Subscription kind, std::string_view channel) const;  // of publish()
  // Sends a message from another node to the sessions that had subscribed by `subscribed_by_us`
  // (monotonic).
  void deliver(std::string_view fanned_out, std::string_view message,
               int64_t subscribed_by_us = kAnyTime);
  // Closes the sessions that had subscribed by then, so that they notice a gap. Returns how many.
  // Sentinel's channels have no gaps.
  size_t disconnect(int64_t subscribed_by_us, bool spares_shard_channels = false);
  // The same for those that deliver() would send to, if they subscribed between these times.
  size_t disconnect_receivers(std::string_view fanned_out, int64_t after_us, int64_t by_us);

  // The subscribers of the other nodes. Everything below is about this node alone.
  RemoteSubscribers& remote() { return remote_; }
  // The channels or patterns that have subscribers, in no order. Valid until the next change.
  std::vector<std::string_view> names(Subscription kind) const;
  // Sessions that subscribed to exactly this name.
  size_t subscribers(Subscription kind, std::string_view name) const;
  bool anyone() const { return channel_count() + pattern_count() + shard_channel_count() > 0; }
  size_t channel_count() const { return channels_.size(); }
  size_t pattern_count() const { return patterns_.size(); }
  size_t shard_channel_count() const { return shard_channels_.size(); }

 private:
  struct Listener {
    Session* session;
    int64_t since_us;  // monotonic
  };
  using Listeners = absl::btree_map<uint64_t, Listener>;  // by id
  using Channels = absl::flat_hash_map<std::string, Listeners, base::TextHash, std::equal_to<>>;

  // Calls `use` with the table of this kind; that of patterns has another type.
  template <class Self, class Use>
  static auto with_table(Self& self, Subscription kind, const Use& use) {
    if (kind == Subscription::kPattern) return use(self.patterns_);
    return use(kind == Subscription::kChannel ? self.channels_ : self.shard_channels_);
  }
  void remove(const Session& session, Subscription kind, std::string_view name);
  static size_t close(const Listeners& listeners);
  class Payload;
  // Pushes to the listeners that subscribed by `subscribed_by_us`. The result counts the others
  // too.
  size_t send(const Listeners& listeners, std::initializer_list<std::string_view> first_parts,
              Payload& payload, storage::Position gate, int64_t subscribed_by_us);
  size_t send_to_shard_channel(std::string_view channel, std::string_view message,
                               storage::Position gate, int64_t subscribed_by_us);

  ReplyGates& gates_;
  const FanOut fan_out_;
  Channels channels_, shard_channels_;
  absl::btree_map<std::string, Listeners, std::less<>> patterns_;
  Reporter* reporter_ = nullptr;
  RemoteSubscribers remote_;
};

}  // namespace kvorum::server
