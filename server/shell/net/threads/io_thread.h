// A thread with a libuv loop of its own, which carries out the orders for its connections.
#pragma once

#include <uv.h>

#include <array>
#include <cstddef>
#include <memory>
#include <span>

#include "absl/status/statusor.h"
#include "server/shell/net/threads/mail.h"

namespace kvorum::server {

class IoThread {
 public:
  // File descriptors per thread: the doorbell's, and those that libuv opens for a loop.
  static constexpr size_t kOpenFiles = 8;

  // `reports` outlives the thread. `number` is for its name.
  static absl::StatusOr<std::unique_ptr<IoThread>> start(size_t number, Mailbox<Report>& reports);
  // Waits until the thread has carried out all orders. REQUIRES: all connections got kClose.
  ~IoThread();
  IoThread(const IoThread&) = delete;
  IoThread& operator=(const IoThread&) = delete;

  // Any thread.
  Mailbox<Order>& orders() { return orders_; }

  // --- On this thread, for its connections.
  uv_loop_t* loop() { return &loop_; }
  std::span<char> read_buffer() { return read_buffer_; }
  // Bytes and marks are appended here before their report().
  Mail<Report>& outgoing() { return outgoing_; }
  void report(const Report& report);
  // The loop is so far behind that more input should stay in the sockets.
  bool loop_is_behind() const { return waiting_bytes_ > (size_t{4} << 20); }

 private:
  explicit IoThread(Mailbox<Report>& reports) : reports_(reports) {}
  absl::Status open(size_t number);
  void carry_out_orders();
  void end_turn();
  void close_handles();

  Mailbox<Report>& reports_;
  Mailbox<Order> orders_;
  uv_thread_t thread_;
  bool has_loop_ = false, has_thread_ = false;
  uv_loop_t loop_;
  uv_prepare_t before_poll_;
  uv_idle_t looking_again_;  // while it is active, the poll does not block
  bool reported_in_turn_ = false;
  size_t waiting_bytes_ = 0;  // in reports_ at the last post, unless the loop has spoken since
  Mail<Order> incoming_;
  Mail<Report> outgoing_;
  std::array<char, size_t{64} * 1024> read_buffer_;
};

}  // namespace kvorum::server
