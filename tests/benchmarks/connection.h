#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "tests/benchmarks/options.h"
#include "tests/benchmarks/reply_scanner.h"
#include "tests/benchmarks/tls_session.h"

namespace kvorum::load {

// CLOCK_MONOTONIC.
int64_t now_ns();

// Ends the process: a load that lost a connection has measured nothing.
[[noreturn]] void fail(const std::string& message);

// One non-blocking TCP connection registered with an epoll instance (event data: the connection).
// Requests are written to output(), announced with expect_reply(), sent with flush(). With
// Endpoint::wait_replicas a batch of them ends with a WAIT, and all are answered when that is. Any
// failure ends the process.
class Connection {
 public:
  Connection(const Endpoint& endpoint, int epoll_fd);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Sends an inline command, and blocks until its reply, which must be no error. REQUIRES: no
  // request has been written.
  void set_up(const std::string& command);

  std::string& output() { return output_; }

  // The request's latency counts from `start_ns`.
  void expect_reply(int64_t start_ns) { starts_ns_.push_back(start_ns); }
  // The WAIT behind so many requests has been written. REQUIRES: Endpoint::wait_replicas.
  void expect_wait(uint64_t requests) { batches_.push_back(requests); }
  size_t awaited() const { return starts_ns_.size() - answered_; }

  // From now on receive() counts messages. The first of them is the confirmation.
  void subscribe();
  bool subscribed() const { return subscribed_; }

  // Sends what the socket takes; the rest goes when epoll says so.
  void flush();

  // Reads once and gives the requests answered; their start times come from take_start().
  ReplyCounts receive();
  int64_t take_start();

  // Start times of the requests not yet answered, oldest first.
  std::vector<int64_t> unanswered_starts_ns() const;
  const std::string& first_error() const { return scanner_.first_error(); }

 private:
  ReplyCounts read_replies(int recv_flags);
  void watch(int operation, bool writable);
  uint64_t finish_batches(uint64_t replies);

  const std::string name_;
  const bool waits_for_replicas_;
  const int epoll_fd_;
  int socket_fd_ = -1;
  bool subscribed_ = false;
  bool waits_for_room_ = false;
  std::unique_ptr<TlsSession> tls_;  // null: plain
  std::string output_;
  std::string encrypted_;  // with TLS, what is sent in place of output_
  size_t sent_ = 0;        // of either
  std::vector<int64_t> starts_ns_;
  size_t answered_ = 0;            // of starts_ns_
  std::deque<uint64_t> batches_;   // requests before each WAIT that is not yet answered
  uint64_t replies_in_batch_ = 0;  // of the oldest
  ReplyScanner scanner_;
};

}  // namespace kvorum::load
