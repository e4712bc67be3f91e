// Either end of an authenticated connection between leaders: messages, heartbeats, and the timeout.
// Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "resp/parser.h"
#include "server/links/leader_connections.h"
#include "server/links/link_setting.h"
#include "server/links/link_wire.h"
#include "server/links/message_stream.h"

namespace kvorum::server {

inline constexpr std::string_view kLinkSecretChanged = "$0-secret has changed";

class ProvenChannel final : public LinkChannel, public std::enable_shared_from_this<ProvenChannel> {
 public:
  // Callbacks to the owner of the underlying connection.
  struct Socket {
    std::function<size_t()> unsent_bytes;
    std::function<void(std::string bytes)> write;
    // Called once, however the channel ends. The owner then drops the channel.
    std::function<void(int64_t pause_us)> end;
  };

  ProvenChannel(const LinkSetting& setting, link_wire::End end, std::string address, Socket socket);

  void send(std::string message) override;
  [[nodiscard]] size_t queued_bytes() const override { return outgoing_.bytes(); }
  void close(int64_t pause_us) override;
  [[nodiscard]] bool dialled() const override { return end_ == link_wire::End::kDialler; }
  [[nodiscard]] const std::string& address() const override { return address_; }

  // --- For the owner. A method that calls Events may cause any channel to end.
  // `unit`: without REPLCONF and the protocol's word.
  void receive(resp::Arguments unit);
  void tick();
  // Fills the socket's buffer up to a limit, and completes a pending close().
  void flush();
  // A secret was withdrawn. The channel fails unless the other end proves a valid one within
  // the timeout.
  void ask_for_proof();
  // Ends the channel, and calls Events::closed unless close() was called before.
  void fail(std::string_view reason);

 private:
  enum class State : uint8_t { kOpen, kClosing, kEnded };

  void prove(std::string_view nonce);
  void check_proofs(std::string_view proofs);
  void write_unit(std::string_view word, std::string_view field);
  void write_units(size_t bytes);
  void finish();

  const LinkSetting& setting_;
  const link_wire::End end_;
  const std::string address_;
  const Socket socket_;
  OutgoingMessages outgoing_;
  // A copy, as send() may be called when setting_ is gone.
  const size_t max_message_bytes_ = setting_.protocol.max_message_bytes;
  IncomingMessages incoming_{max_message_bytes_};
  int64_t heard_us_, wrote_us_;  // TurnClock::patience_us()
  // Each end has its own timeout, and tells the other. 0: not yet.
  int64_t own_timeout_ms_ = 0, other_timeout_ms_ = 0;
  std::string nonce_;     // of ask_for_proof(); empty: no proof is awaited
  int64_t asked_us_ = 0;  // TurnClock::patience_us()
  State state_ = State::kOpen;
  int64_t pause_us_ = 0;  // of close()
};

}  // namespace kvorum::server
