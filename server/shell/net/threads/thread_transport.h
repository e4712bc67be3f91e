// The loop's half of a client's connection that an I/O thread serves: it stands for the socket or
// TLS transport on that thread (ServedSocket). Like a socket, it has a bounded buffer in each
// direction. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "resp/commands_ahead.h"
#include "server/shell/net/socket_transport.h"
#include "server/shell/net/threads/io_threads.h"
#include "server/shell/net/threads/mail.h"
#include "server/shell/net/threads/served_socket.h"
#include "server/shell/net/transport.h"

namespace kvorum::server {

class ThreadTransport final : public Transport {
 public:
  // write_now() takes nothing while this much is with the thread and not yet in the socket. The
  // bound is lower when other clients use up the pool of IoThreads.
  static constexpr size_t kMaxUnsentBytes = size_t{256} * 1024;

  // Chooses a thread. accept() comes next, with what Transport::release() has returned.
  ThreadTransport(IoThreads& threads, SocketKind kind, std::shared_ptr<TlsStream> tls,
                  SocketAddresses addresses, TransportEvents& events);

  absl::Status accept(int socket) override;
  absl::Status connect(const sockaddr_storage& address, const std::string& source) override;
  void shut_down() override { order(Order::Kind::kShutDown); }
  void close() override;
  int release() override { return -1; }

  absl::Status start_reading() override;
  void stop_reading() override { reading_ = false; }
  Transfer read_now(std::span<char> room) override;
  void discard_input() override { order(Order::Kind::kDiscardInput); }

  // A failure shows only later: in write_finished(false), even without a write_later().
  Transfer write_now(std::string_view bytes) override;
  Transfer write_now(std::span<const std::string_view> pieces) override;
  bool write_later(std::string_view bytes) override;
  // has_room() follows when all_sent().
  void wait_for_room() override;
  size_t held_bytes() const override { return unsent_bytes() + unread_.size(); }
  size_t unconfirmed_bytes() const override;

  SocketAddresses addresses() const override { return addresses_; }
  int descriptor() const override { return descriptor_; }
  Readiness readiness(int events) const override;
  void probe_when_idle(int seconds) override;
  void end_when_machine_is_silent() override { order(Order::Kind::kEndIfSilent); }

  bool releasable() const override { return false; }
  const resp::FoundCommands* found_commands() const override { return &found_; }
  bool all_sent() const override { return write_failed_ || served_->sent_bytes() == handed_bytes_; }

  // --- For IoThreads.
  // `at_once`: events may be called. Otherwise they follow in a later turn of the loop.
  void take_input(std::string_view bytes, const resp::FoundCommands& found, bool at_once);
  // REQUIRES: `kind` is neither kInput nor kClosed.
  void take_report(Report::Kind kind, bool at_once);
  void call_due_events();
  // Deletes this object.
  void closed();

 private:
  ~ThreadTransport() override = default;

  void order(Order::Kind kind, size_t number = 0);
  size_t hand_over(std::span<const std::string_view> pieces, size_t most);
  size_t unsent_bytes() const;
  void count_bytes_while_above_share(size_t bytes);
  void ask_if_sent();
  bool has_input() const { return !unread_.empty() || !input_end_.done(); }
  void count_used(size_t bytes);
  void call_events_later();
  void call_events();

  IoThreads& threads_;
  IoThreads::Worker& worker_;
  TransportEvents& events_;
  const std::unique_ptr<ServedSocket> served_;
  bool reading_ = false, closing_ = false;
  bool due_ = false;  // IoThreads will call call_due_events()
  bool asked_if_sent_ = false;
  bool writes_later_ = false, wants_room_ = false;
  bool write_failed_ = false, failure_told_ = false;
  int descriptor_ = -1;    // the thread closes it, but only after close()
  size_t used_bytes_ = 0;  // of the input, since the thread was last told
  uint64_t handed_bytes_ = 0;
  uint64_t known_sent_bytes_ = 0;       // served_->sent_bytes() when it was last looked at
  size_t bytes_while_above_share_ = 0;  // its part of IoThreads::bytes_of_clients_above_share()
  resp::FoundCommands found_;
  std::string unread_;  // input that could not be delivered when it came
  Transfer input_end_;  // kDone until the thread reports the end of the input
  const SocketKind kind_;
  const SocketAddresses addresses_;
};

}  // namespace kvorum::server
