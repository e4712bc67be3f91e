#include "tests/benchmarks/target_load.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <ctime>
#include <limits>

namespace kvorum::load {
namespace {

constexpr int64_t kSecondNs = 1'000'000'000;
constexpr int64_t kSilenceLimitNs = 30 * kSecondNs;  // then the target counts as dead
constexpr int64_t kForeverNs = std::numeric_limits<int64_t>::max();
constexpr int64_t kAskReplicasAfterNs = 250'000;
constexpr int kEvents = 512;
constexpr uint64_t kMaxOutstanding = 4'000'000;  // a dead server must not eat the memory

volatile std::sig_atomic_t stop_flag = 0;

int64_t thread_cpu_ns() {
  timespec time;
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return int64_t{time.tv_sec} * kSecondNs + time.tv_nsec;
}

// Waits for ever: what is never answered shows as a silent target.
std::string wait_command(const Endpoint& endpoint) {
  if (endpoint.wait_replicas == 0) return "";
  const std::string number = std::to_string(endpoint.wait_replicas);
  const std::string head =
      endpoint.wait_for_sync ? "*4\r\n$7\r\nWAITAOF\r\n$1\r\n1\r\n$" : "*3\r\n$4\r\nWAIT\r\n$";
  return head + std::to_string(number.size()) + "\r\n" + number + "\r\n$1\r\n0\r\n";
}

}  // namespace

void TargetLoad::request_stop() { stop_flag = 1; }
bool TargetLoad::stop_requested() { return stop_flag != 0; }

TargetLoad::TargetLoad(const Options& options, const Endpoint& endpoint)
    : options_(options),
      endpoint_(endpoint),
      epoll_fd_(epoll_create1(EPOLL_CLOEXEC)),
      writer_(options),
      after_batch_(wait_command(endpoint)) {
  for (uint64_t i = 0; i < options.connections; ++i) {
    connections_.push_back(std::make_unique<Connection>(endpoint, epoll_fd_));
    for (const std::string& command : options.on_connect) connections_.back()->set_up(command);
  }
  for (const std::string& port : endpoint.replica_ports) {
    const Endpoint replica{"a replica of " + endpoint.name, endpoint.host, port, 0, ""};
    replicas_.push_back(std::make_unique<Connection>(replica, epoll_fd_));
  }
  for (; undelivered_ < options.subscribers; ++undelivered_) {
    subscribers_.push_back(std::make_unique<Connection>(endpoint, epoll_fd_));
    subscribers_.back()->subscribe();
  }
  await_messages();
}

void TargetLoad::await_messages() {
  last_reply_ns_ = now_ns();
  for (SliceResult unused; undelivered_ != 0; wait_and_receive(unused, kSecondNs)) {
    if (target_is_dead()) fail(name() + " has not sent a message for each request");
  }
}

TargetLoad::~TargetLoad() {
  connections_.clear();
  replicas_.clear();
  subscribers_.clear();
  close(epoll_fd_);
}

std::string TargetLoad::first_error() const {
  for (const auto& connection : connections_) {
    if (!connection->first_error().empty()) return connection->first_error();
  }
  return "";
}

SliceResult TargetLoad::run_slice() {
  SliceResult result;
  const ServerTime before = endpoint_.pid == 0 ? ServerTime{} : server_time(endpoint_.pid);
  const int64_t cpu_ns = thread_cpu_ns();
  result.start_ns = now_ns();
  issued_ = 0;
  last_reply_ns_ = result.start_ns;
  deadline_ns_ = options_.slice_ms == 0
                     ? kForeverNs
                     : result.start_ns + static_cast<int64_t>(options_.slice_ms) * 1'000'000;
  if (options_.rate == 0) {
    run_closed(result);
  } else {
    run_fixed_rate(result);
  }
  if (undelivered_ != 0) await_messages();
  result.elapsed_ns = now_ns() - result.start_ns;
  result.generator_cpu_ns = thread_cpu_ns() - cpu_ns;
  if (endpoint_.pid != 0) {
    const ServerTime after = server_time(endpoint_.pid);
    result.server = {after.main_thread_ns - before.main_thread_ns,
                     after.process_ns - before.process_ns};
  }
  give_up(result);
  return result;
}

bool TargetLoad::may_issue() const {
  return !stop_requested() && (options_.requests == 0 || issued_ < options_.requests);
}

bool TargetLoad::target_is_dead() const { return now_ns() - last_reply_ns_ > kSilenceLimitNs; }

void TargetLoad::run_closed(SliceResult& result) {
  for (const auto& connection : connections_) issue_batch(*connection);
  const int64_t patience_ns = replicas_.empty() ? kSecondNs : kAskReplicasAfterNs;
  while (outstanding_ != 0 && !target_is_dead()) {
    const uint64_t answered = result.requests;
    wait_and_receive(result, patience_ns);
    if (result.requests == answered) ask_replicas();
  }
}

void TargetLoad::ask_replicas() {
  const int64_t now = now_ns();
  if (now - std::max(last_reply_ns_, last_asked_ns_) < kAskReplicasAfterNs) return;
  last_asked_ns_ = now;
  for (const auto& replica : replicas_) {
    replica->output() += "REPLCONF GETACK *\r\n";  // has no reply
    replica->flush();
  }
}

void TargetLoad::issue_batch(Connection& connection) {
  const int64_t now = now_ns();
  // A sequence is finished, as its first requests may wait for its last.
  if (!may_issue() || (now >= deadline_ns_ && !writer_.inside_sequence())) return;
  const uint64_t left = options_.requests == 0 ? options_.pipeline : options_.requests - issued_;
  issue(connection, std::min(options_.pipeline, left), now);
}

void TargetLoad::issue(Connection& connection, uint64_t requests, int64_t start_ns) {
  for (uint64_t i = 0; i < requests; ++i) {
    writer_.append_request(connection.output());
    connection.expect_reply(start_ns);
  }
  if (!after_batch_.empty()) {
    connection.output() += after_batch_;
    connection.expect_wait(requests);
  }
  issued_ += requests;
  outstanding_ += requests;
  undelivered_ += requests * subscribers_.size();
  connection.flush();
}

void TargetLoad::run_fixed_rate(SliceResult& result) {
  const double interval_ns = static_cast<double>(kSecondNs) / static_cast<double>(options_.rate);
  double intervals = 0;  // since the start, until the next request is due
  while (!target_is_dead()) {
    const int64_t due_ns = result.start_ns + static_cast<int64_t>(intervals * interval_ns);
    const bool more = may_issue() && due_ns < deadline_ns_;
    if (!more && outstanding_ == 0) return;
    int64_t wait_ns = kSecondNs;
    if (more && outstanding_ < kMaxOutstanding) {
      const int64_t late_ns = now_ns() - due_ns;
      if (late_ns >= 0) {
        result.send_lag.record(late_ns);
        issue(*connections_[issued_ % connections_.size()], 1, due_ns);
        intervals += options_.random_arrivals ? std::exponential_distribution<>()(gaps_) : 1;
      }
      // After a send only look for replies: while it catches up they must not wait for it.
      wait_ns = std::max<int64_t>(0, -late_ns);
    } else if (!replicas_.empty()) {
      ask_replicas();
      wait_ns = kAskReplicasAfterNs;
    }
    wait_and_receive(result, wait_ns);
  }
}

void TargetLoad::wait_and_receive(SliceResult& result, int64_t timeout_ns) {
  std::array<epoll_event, kEvents> events;
  const timespec timeout{timeout_ns / kSecondNs, timeout_ns % kSecondNs};
  const int n = epoll_pwait2(epoll_fd_, events.data(), kEvents, &timeout, nullptr);
  if (n < 0 && errno != EINTR) fail(std::string("epoll_pwait2: ") + std::strerror(errno));
  for (int i = 0; i < n; ++i) {
    Connection& connection = *static_cast<Connection*>(events[static_cast<size_t>(i)].data.ptr);
    if (events[static_cast<size_t>(i)].events & EPOLLOUT) connection.flush();
    if (connection.subscribed()) {
      undelivered_ -= connection.receive().replies;
      continue;
    }
    receive(result, connection);
    if (options_.rate == 0 && connection.awaited() == 0) issue_batch(connection);
  }
}

void TargetLoad::receive(SliceResult& result, Connection& connection) {
  const ReplyCounts counts = connection.receive();
  if (counts.replies == 0) return;
  last_reply_ns_ = now_ns();
  for (uint64_t i = 0; i < counts.replies; ++i) {
    record(result, connection.take_start(), last_reply_ns_);
  }
  result.requests += counts.replies;
  result.errors += counts.errors;
  result.nils += counts.nils;
  outstanding_ -= counts.replies;
}

void TargetLoad::record(SliceResult& result, int64_t start_ns, int64_t end_ns) {
  result.latency.record(end_ns - start_ns);
  if (options_.window_ms == 0) return;
  const auto window = static_cast<size_t>((start_ns - result.start_ns) /
                                          (static_cast<int64_t>(options_.window_ms) * 1'000'000));
  if (window >= result.windows.size()) result.windows.resize(window + 1);
  result.windows[window].record(end_ns - start_ns);
}

void TargetLoad::give_up(SliceResult& result) {
  if (outstanding_ == 0) return;
  const int64_t now = now_ns();
  for (const auto& connection : connections_) {
    for (const int64_t start_ns : connection->unanswered_starts_ns()) record(result, start_ns, now);
  }
  result.unanswered = outstanding_;
}

}  // namespace kvorum::load
