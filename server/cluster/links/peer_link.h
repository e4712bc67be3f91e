// This node's connection to one peer: dials it, says HELLO, proves the secret, checks the answer,
// then sends, short messages before long ones. When the connection is lost it dials again, after a
// longer pause each time, and at the next address if the peer has several. The peer's messages to
// us come on the connection that the peer has dialled. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "server/cluster/links/challenge.h"
#include "server/cluster/links/hello_check.h"
#include "server/cluster/links/peer_sightings.h"
#include "server/cluster/links/secrets.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/channel.h"

namespace kvorum::server {

class PeerLink final : public ChannelListener {
 public:
  static constexpr int64_t kConnectTimeoutUs = 1'000'000;
  static constexpr int64_t kHandshakeTimeoutUs = 1'000'000;  // for each answer
  static constexpr int64_t kMinBackoffUs = 50'000;
  static constexpr int64_t kMaxBackoffUs = 2'000'000;
  // While nobody listens at the address, or a node of another cluster does. A peer that starts
  // with an empty directory has to be dialled before it founds a second cluster (birth.h).
  static constexpr int64_t kMaxUnreachedBackoffUs = 200'000;
  static constexpr int64_t kRestartUs = 30'000'000;  // a shorter absence is no cause for a warning
  static constexpr int64_t kProvenAfterUs =
      1'000'000;                                      // ready for so long: the backoff begins anew
  static constexpr size_t kHostBytes = 128 * 1024;    // at a time; the rest waits here
  static constexpr size_t kFullBytes = 1024 * 1024;   // of bulk
  static constexpr size_t kStuckBytes = 1024 * 1024;  // of short messages: the peer reads nothing

  // No event comes from inside send, send_bulk, send_reply, send_append, full or the constructor.
  // An event's handler may call anything here but the destructor.
  struct Events {
    // The peer has proven who it is: messages may be sent. `hello` is its answer.
    std::function<void(const peer::Hello& hello)> ready;
    // The peer has answered HELLO with this error. Not called if anybody could have sent it.
    std::function<void(std::string_view error)> refused;
    // What was sent and not confirmed by other means may be lost.
    std::function<void()> lost;
    // There is room for bulk messages again (was_full before).
    std::function<void()> room;
    // Asks for the valid ones. Null: only that of the HELLO.
    std::function<Secrets()> secrets = nullptr;
    // Asks whether the link may come up with this answer to HELLO. Null: it may.
    std::function<absl::Status(const peer::Hello& theirs)> check = nullptr;
  };
  struct Identity {     // ours, and what we expect
    peer::Hello hello;  // with the secret
    storage::NodeId peer{0};
    std::vector<std::string> addresses;  // tried in turn, the best first; at least one
  };

  PeerLink(Host& host, Identity identity, Events events);

  // Dials if it is time to. Called every tick.
  void tick(int64_t now_us);
  bool ready() const { return state_ == State::kReady; }
  // What both sides understand (storage/disk/cluster_version.h). REQUIRES: ready().
  uint32_t version() const { return version_; }
  // Other addresses than before: the connection stays if its address is among them.
  // REQUIRES: not empty.
  void set_addresses(std::vector<std::string> addresses);
  // Our identity has changed (a cluster was born): hangs up and dials again with the new one.
  void set_hello(const peer::Hello& hello);
  // The same, but what has changed can wait for the next connection.
  void set_next_hello(const peer::Hello& hello) { identity_.hello = hello; }
  // Hangs up and logs why, unless the link is down. It is then dialled again as after any loss.
  void reconnect(std::string_view reason) {
    if (state_ != State::kDown) fail(reason);
  }
  // The peer has dialled us, and peer::check_hello has accepted it. An error says what this link
  // knows against it: its boot counter has fallen, or the link leads to another instance. Else the
  // peer is up, so the next tick dials it, whatever the backoff. kAborted: two processes run on
  // copies of its directory, and this link ends too.
  [[nodiscard]] absl::Status admit(const peer::Hello& theirs);

  // REQUIRES of all: ready().
  // Votes, acks, heartbeats: overtakes everything queued by send_bulk.
  void send(const peer::Message& message);
  // Appends with records, snapshots, forwarded commands, published messages: in order among
  // themselves.
  void send_bulk(const peer::Message& message);
  // Replies to forwarded commands, in order. They take turns with the bulk, so that neither waits
  // for all of the other. REQUIRES: it is no longer than a part.
  void send_reply(const peer::Message& message);
  // An append whose records are a block shared with other links.
  void send_append(const replication::Message& message, std::shared_ptr<const std::string> records);
  // No room: more bulk now would only wait here. (Nothing is refused.)
  bool full() const { return bulk_bytes_ > kFullBytes; }
  bool has_replies() const { return !replies_.empty(); }
  bool replies_full() const { return reply_bytes_ > kFullBytes / 2; }

  void connected() override;
  void received(std::string_view bytes) override;  // HELLO's answer, errors
  void sent() override;
  void closed(std::string_view reason) override { fail_unreachable(reason); }

  // Its address, or the one that was tried last.
  const std::string& address() const { return identity_.addresses[address_]; }
  // Where others should look for the peer: at its first address, unless that has failed while it
  // answered at another. An open connection may be older than the first address. REQUIRES: ready().
  const std::string& best_address() const {
    return identity_.addresses[retried_first_ ? address_ : 0];
  }

  // For INFO and logs.
  std::string_view state_text() const;  // connecting, handshake, up, down
  // Why it is not up: of the last attempt. Empty once it is.
  std::string_view last_error() const { return last_error_; }
  bool nobody_listens() const { return last_error_.ends_with("connection refused"); }
  // True if the last attempt reached a separately created cluster with the same id.
  bool met_other_incarnation() const;
  int64_t ready_at_us() const { return ready_at_us_; }  // monotonic
  size_t queued_bytes() const { return control_bytes_ + bulk_bytes_ + reply_bytes_; }

 private:
  enum class State : uint8_t { kDown, kDialling, kHandshake, kReady };

  // A long message, sent whole or in parts: head, records if there are any, tail.
  struct Bulk {
    std::string head;
    std::shared_ptr<const std::string> records;
    std::string_view tail;
    size_t taken = 0;  // bytes that have left in parts
    size_t bytes() const {
      return head.size() + (records == nullptr ? 0 : records->size()) + tail.size();
    }
    void copy(size_t from, size_t bytes, std::string& out) const;
  };

  void dial(int64_t now_us);
  void answer(const resp::Reply& reply);
  Secrets secrets() const {
    return events_.secrets ? events_.secrets() : Secrets{identity_.hello.secret};
  }
  void dial_again_now();
  void prove(std::string_view challenge);
  void refused(std::string_view error);
  absl::Status check(const resp::Reply& reply, peer::Hello& theirs);
  void come_up(const peer::Hello& theirs);
  // Hangs up, unless the connection is gone already, and says why, once.
  void fail(std::string_view reason, LogLevel level = LogLevel::kWarning);
  // Like fail(), but warns only after kRestartUs: the peer may just be restarting.
  void fail_unreachable(std::string_view reason);
  void go_down(std::string_view reason);
  void log_once(std::string_view reason, LogLevel level);

  void enqueue(Bulk bulk);
  void pump();
  void pump_once(size_t room);
  void send_next_bulk(std::string& batch, size_t& given);

  Host& host_;
  Channel channel_;
  Identity identity_;
  size_t address_ = 0;  // index of the one in use
  // The first address was dialled again because the peer had answered at a later one.
  bool retried_first_ = false;
  Events events_;
  State state_ = State::kDown;
  SecretChoice secret_;
  std::optional<peer::Proof> proof_;  // once this connection has had its challenge
  uint32_t version_ = 0;
  std::string last_error_;
  // For each address what was logged last; no reason: the link has been up since.
  std::vector<std::pair<std::string, LogLevel>> logged_;
  peer::PeerSightings sightings_;
  int64_t dial_at_us_ = 0;
  int64_t deadline_us_ = 0;  // of connecting, of the handshake
  int64_t ready_at_us_ = 0;
  int64_t down_since_us_;
  Backoff backoff_{kMinBackoffUs, 2, kMaxBackoffUs};

  std::deque<std::string> control_;
  std::deque<Bulk> bulk_;
  std::deque<std::string> replies_;
  size_t control_bytes_ = 0;
  size_t bulk_bytes_ = 0;
  size_t reply_bytes_ = 0;
  size_t reply_turn_bytes_ = 0;  // of replies since the last bulk
  bool was_full_ = false;
  bool stuck_ = false;  // too many short messages wait: the next tick hangs up
};

}  // namespace kvorum::server
