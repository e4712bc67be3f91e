// An I/O thread's half of a client's connection: it reads, decrypts and parses ahead of the loop,
// and writes what the loop has handed over. The other half is a ThreadTransport, which makes and
// deletes this one. Between Order::Kind::kAccept and Report::Kind::kClosed it belongs to the
// thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "server/shell/net/socket_transport.h"
#include "server/shell/net/threads/mail.h"
#include "server/shell/net/tls/tls_stream.h"
#include "server/shell/net/transport.h"

namespace kvorum::server {

class IoThread;

class ServedSocket final : private TransportEvents {
 public:
  // No more input than this is read before the loop has used it. The rest stays in the socket.
  static constexpr size_t kMaxUnusedInputBytes = size_t{128} * 1024;

  // `tls`: null, or its handshake has ended. `other_half` is only named in reports.
  ServedSocket(IoThread& thread, ThreadTransport& other_half, SocketKind kind,
               std::shared_ptr<TlsStream> tls);

  // REQUIRES: the order is neither kWrite nor kStopThread.
  void carry_out(const Order& order);
  void write(std::string_view bytes);

  // --- For the loop.
  // The total bytes written to the socket.
  uint64_t sent_bytes() const { return sent_bytes_.load(std::memory_order_acquire); }
  // REQUIRES: kInputEnded has been reported.
  Transfer input_end() const { return input_end_; }

 private:
  // TransportEvents.
  std::span<char> input_room() override;
  void received(Transfer transfer) override;
  void write_finished(bool succeeded) override;
  void closed() override { report(Report::Kind::kClosed); }

  void accept(int socket);
  void start_reading();
  void stop_reading();
  void end_input(Transfer how);
  void count_sent(size_t bytes);
  void fail_writing();
  void tell_if_sent();
  void report(Report::Kind kind);

  IoThread& thread_;
  ThreadTransport& other_half_;
  const SocketKind kind_;
  std::shared_ptr<TlsStream> tls_;  // until the transport has it
  Transport* transport_ = nullptr;
  size_t readable_bytes_ = kMaxUnusedInputBytes;
  bool reading_ = false;
  bool in_long_argument_ = false;  // no argument began in the last read, and that was full
  Transfer input_end_;             // kDone until the input ends
  size_t writing_bytes_ = 0;       // of the transport's write_later(); 0: none is under way
  std::string unwritten_;          // output that waits for write_later() to finish
  bool write_failed_ = false;
  bool asked_if_sent_ = false;
  std::atomic<uint64_t> sent_bytes_ = 0;
};

}  // namespace kvorum::server
