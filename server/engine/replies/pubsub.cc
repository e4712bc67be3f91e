#include "server/engine/replies/pubsub.h"

#include <array>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "resp/reply_writer.h"
#include "server/engine/options/glob.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/sentinel_channels.h"
#include "server/engine/session/session.h"

namespace kvorum::server {
namespace {

// Between nodes a channel's name begins with its kind.
constexpr std::string_view kPlain = "c", kShard = "s";

}  // namespace

bool PubSub::subscribe(Session& session, Subscription kind, std::string_view name) {
  if (!session.subscriptions.change(kind).emplace(name).second) return false;
  session.subscriptions.name_bytes_ += name.size();
  const size_t count = with_table(*this, kind, [&](auto& table) {
    Listeners& listeners = table[std::string(name)];
    listeners.emplace(session.id, Listener{&session, session.activity.last_interaction_us});
    return listeners.size();
  });
  if (reporter_ != nullptr) reporter_->changed(kind, name, count - 1, count);
  return true;
}

bool PubSub::unsubscribe(Session& session, Subscription kind, std::string_view name) {
  if (session.subscriptions.change(kind).erase(std::string(name)) == 0) return false;
  session.subscriptions.name_bytes_ -= name.size();
  remove(session, kind, name);
  return true;
}

void PubSub::forget(Session& session) {
  base::LongLoop loop;
  for (const Subscription kind : kSubscriptionKinds) {
    for (const std::string& name : session.subscriptions.change(kind)) {
      loop.step_over(name.size());
      remove(session, kind, name);
    }
    session.subscriptions.change(kind).clear();
  }
  session.subscriptions.name_bytes_ = 0;
}

void PubSub::remove(const Session& session, Subscription kind, std::string_view name) {
  const size_t count = with_table(*this, kind, [&](auto& table) {
    const auto row = table.find(name);
    CHECK(row != table.end());
    row->second.erase(session.id);
    const size_t left = row->second.size();
    if (left == 0) table.erase(row);
    return left;
  });
  if (reporter_ != nullptr) reporter_->changed(kind, name, count + 1, count);
}

void PubSub::report_now() {
  if (reporter_ != nullptr) reporter_->report_now();
}

// The end of what each subscriber gets. It is encoded once, and only if there is a subscriber.
class PubSub::Payload {
 public:
  Payload(ReplyGates& gates, std::string_view message) : gates_(gates), message_(message) {}

  const SharedBytes& encoded() {
    if (!encoded_.bytes.empty()) return encoded_;
    constexpr size_t kFrameBytes = 32;
    const bool shares = message_.size() >= SharedOutput::kLeastMessageBytes;
    if (shares) text_.reserve(message_.size() + kFrameBytes);
    resp::ReplyWriter(text_, resp::Protocol::kResp2).bulk(message_);
    encoded_ = shares ? gates_.shared().share(std::move(text_)) : SharedBytes{text_, nullptr};
    return encoded_;
  }

 private:
  ReplyGates& gates_;
  const std::string_view message_;
  std::string text_;
  SharedBytes encoded_;
};

size_t PubSub::send(const Listeners& listeners, std::initializer_list<std::string_view> first_parts,
                    Payload& payload, storage::Position gate, int64_t subscribed_by_us) {
  std::array<std::string, 2> heads;  // once for each protocol
  for (const auto& [id, listener] : listeners) {
    if (listener.since_us > subscribed_by_us) continue;
    Session& session = *listener.session;
    std::string& head = heads[session.protocol == resp::Protocol::kResp3];
    if (head.empty()) {
      resp::ReplyWriter writer(head, session.protocol);
      writer.push(first_parts.size() + 1);
      for (const std::string_view part : first_parts) writer.bulk(part);
    }
    gates_.push(session, head, gate, payload.encoded());
  }
  return listeners.size();
}

size_t PubSub::send_to_shard_channel(std::string_view channel, std::string_view message,
                                     storage::Position gate, int64_t subscribed_by_us) {
  const auto row = shard_channels_.find(channel);
  if (row == shard_channels_.end()) return 0;
  Payload payload(gates_, message);
  return send(row->second, {"smessage", channel}, payload, gate, subscribed_by_us);
}

size_t PubSub::send_here(std::string_view channel, std::string_view message, storage::Position gate,
                         int64_t subscribed_by_us) {
  Payload payload(gates_, message);
  size_t receivers = 0;
  if (const auto row = channels_.find(channel); row != channels_.end()) {
    receivers = send(row->second, {"message", channel}, payload, gate, subscribed_by_us);
  }
  base::LongLoop loop;
  for (const auto& [pattern, listeners] : patterns_) {
    loop.step_over(pattern.size() * channel.size());
    if (!glob_matches(pattern, channel)) continue;
    receivers += send(listeners, {"pmessage", pattern, channel}, payload, gate, subscribed_by_us);
  }
  return receivers;
}

std::string PubSub::fanned_out_name(Subscription kind, std::string_view channel) {
  return base::concat(kind == Subscription::kShardChannel ? kShard : kPlain, channel);
}

bool PubSub::is_shard_channel(std::string_view fanned_out) {
  return fanned_out.starts_with(kShard);
}

size_t PubSub::publish(Session& publisher, Subscription kind, std::string_view channel,
                       std::string_view message, storage::Position gate, uint32_t number) {
  if (!fan_out_(publisher, fanned_out_name(kind, channel), message, gate, number)) {
    return receivers(kind, channel);
  }
  if (kind == Subscription::kShardChannel) {
    return send_to_shard_channel(channel, message, gate, kAnyTime);
  }
  return send_here(channel, message, gate);
}

size_t PubSub::receivers(Subscription kind, std::string_view channel) const {
  size_t count = subscribers(kind, channel);
  if (kind == Subscription::kShardChannel) return count;
  base::LongLoop loop;
  for (const auto& [pattern, listeners] : patterns_) {
    loop.step_over(pattern.size() * channel.size());
    if (glob_matches(pattern, channel)) count += listeners.size();
  }
  return count;
}

void PubSub::deliver(std::string_view fanned_out, std::string_view message,
                     int64_t subscribed_by_us) {
  if (fanned_out.empty()) return;
  const std::string_view kind = fanned_out.substr(0, 1), channel = fanned_out.substr(1);
  if (kind == kPlain) send_here(channel, message, {}, subscribed_by_us);
  if (kind == kShard) send_to_shard_channel(channel, message, {}, subscribed_by_us);
}

// In the order of their ids, so that what happens does not depend on the addresses that the tables
// hash with.
size_t PubSub::disconnect(int64_t subscribed_by_us, bool spares_shard_channels) {
  Listeners chosen;
  base::LongLoop loop;
  for (const Subscription kind : kSubscriptionKinds) {
    if (spares_shard_channels && kind == Subscription::kShardChannel) continue;
    with_table(*this, kind, [&](const auto& table) {
      for (const auto& [name, listeners] : table) {
        if (is_sentinel_event(name)) continue;
        for (const auto& [id, listener] : listeners) {
          loop.step();
          if (listener.since_us <= subscribed_by_us) chosen.emplace(id, listener);
        }
      }
    });
  }
  return close(chosen);
}

size_t PubSub::disconnect_receivers(std::string_view fanned_out, int64_t after_us, int64_t by_us) {
  if (fanned_out.empty() || after_us >= by_us) return 0;
  const std::string_view channel = fanned_out.substr(1);
  Listeners chosen;
  base::LongLoop loop;
  const auto choose = [&](const Listeners& listeners) {
    for (const auto& [id, listener] : listeners) {
      loop.step();
      if (listener.since_us > after_us && listener.since_us <= by_us) chosen.emplace(id, listener);
    }
  };
  const Channels& channels = is_shard_channel(fanned_out) ? shard_channels_ : channels_;
  if (const auto row = channels.find(channel); row != channels.end()) choose(row->second);
  for (const auto& [pattern, listeners] : patterns_) {
    loop.step_over(pattern.size() * channel.size());
    if (!is_shard_channel(fanned_out) && glob_matches(pattern, channel)) choose(listeners);
  }
  return close(chosen);
}

size_t PubSub::close(const Listeners& listeners) {
  size_t closed = 0;
  base::LongLoop loop;
  for (const auto& [id, listener] : listeners) {
    loop.step();
    closed += listener.session->state() != SessionState::kClosed ? 1 : 0;
    listener.session->close_now();
  }
  return closed;
}

std::vector<std::string_view> PubSub::names(Subscription kind) const {
  return with_table(*this, kind, [](const auto& table) {
    std::vector<std::string_view> all;
    all.reserve(table.size());
    for (const auto& row : table) all.push_back(row.first);
    return all;
  });
}

size_t PubSub::subscribers(Subscription kind, std::string_view name) const {
  return with_table(*this, kind, [&](const auto& table) -> size_t {
    const auto row = table.find(name);
    return row == table.end() ? 0 : row->second.size();
  });
}

}  // namespace kvorum::server
