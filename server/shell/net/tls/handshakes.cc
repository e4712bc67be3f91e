#include "server/shell/net/tls/handshakes.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <iterator>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/shell/net/address.h"

namespace kvorum::server {

namespace {

// How long one turn works on handshakes. A single step may take longer.
constexpr int64_t kHandshakeTurnUs = 4000;
// How long the other side may take in all. The time in this node's queues does not count. One
// process that opens thousands of connections needs many seconds to come back to the first.
constexpr int64_t kHandshakeDeadlineUs = 30'000'000;
// OpenSSL holds some 50 KiB for a handshake. Beyond this many, connections wait without memory.
constexpr size_t kMaxBegunHandshakes = 1024;
// The deadline of those while others wait for their place.
constexpr int64_t kCrowdedDeadlineUs = 10'000'000;
// Connections that claim to be nodes wait for no place, so they have a limit of their own.
constexpr size_t kMaxNodeHandshakes = 32;
constexpr int64_t kHandshakeSweepUs = 100'000;
constexpr int64_t kHandshakeLogIntervalUs = 60'000'000;
constexpr size_t kMaxLoggedReasons = 32;

bool has_hung_up(int socket) {
  pollfd query = {socket, POLLRDHUP, 0};
  return ::poll(&query, 1, 0) == 1;
}

}  // namespace

// Deletes itself when its handle has been closed.
struct TlsHandshakes::Pending {
  TlsHandshakes* handshakes = nullptr;
  int socket = -1;
  std::string address;
  uv_poll_t watch;
  Queue::iterator in_all, in_queue;
  Queue* queue = nullptr;  // null: it waits for the other side
  int64_t waits_since_us = 0, waited_us = 0;
  bool node = false;
  bool done = false;  // only `output` is left
  std::unique_ptr<TlsStream> stream;
  std::string output;
};

TlsHandshakes::TlsHandshakes(uv_loop_t* loop, Host& host, const CertificateWatch& certificates,
                             Established established)
    : loop_(loop), host_(host), certificates_(certificates), established_(std::move(established)) {}

void TlsHandshakes::begin(int socket) {
  if (working_ == nullptr) {
    working_ = new uv_idle_t;
    uv_idle_init(loop_, working_);
    working_->data = this;
  }
  auto pending = std::make_unique<Pending>();
  if (uv_poll_init(loop_, &pending->watch, socket) != 0) {
    ::close(socket);
    return;
  }
  const int on = 1;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  pending->handshakes = this;
  pending->socket = socket;
  pending->address = peer_address_of(socket);
  pending->watch.data = pending.get();
  pending->in_all = all_.insert(all_.end(), pending.get());
  wait_for_socket(*pending.release());
}

void TlsHandshakes::wait_for_socket(Pending& pending) {
  pending.waits_since_us = host_.monotonic_us();
  uv_poll_start(&pending.watch, pending.output.empty() ? UV_READABLE : UV_WRITABLE,
                [](uv_poll_t* watch, int, int) {
                  auto* self = static_cast<Pending*>(watch->data);
                  self->handshakes->socket_ready(*self);
                });
}

void TlsHandshakes::socket_ready(Pending& pending) {
  if (pending.stream == nullptr && !read_greeting(pending)) return;
  uv_poll_stop(&pending.watch);
  pending.waited_us += host_.monotonic_us() - pending.waits_since_us;
  pending.queue = pending.node ? &of_nodes_ : pending.stream != nullptr ? &begun_ : &new_;
  pending.in_queue = pending.queue->insert(pending.queue->end(), &pending);
  work_soon();
}

void TlsHandshakes::work_soon() {
  uv_idle_start(working_, [](uv_idle_t* idle) { static_cast<TlsHandshakes*>(idle->data)->work(); });
}

// False if there is nothing to do for it now; it may be gone then.
bool TlsHandshakes::read_greeting(Pending& pending) {
  std::array<char, 4096> first;
  const ssize_t bytes = ::recv(pending.socket, first.data(), first.size(), MSG_PEEK | MSG_DONTWAIT);
  if (bytes < 0 && errno == EAGAIN) return false;
  if (bytes <= 0) {  // as the health check of a load balancer does
    ::close(remove(pending));
    return false;
  }
  const std::string_view hello(first.data(), static_cast<size_t>(bytes));
  if (!begins_like_tls(hello)) {
    fail(pending, "it sends plain text to the TLS port");
    return false;
  }
  if (hello.find(kNodeProtocol) == std::string_view::npos) return true;
  if (nodes_ == kMaxNodeHandshakes) {
    fail(**std::ranges::find_if(all_, &Pending::node), "too many handshakes of nodes are pending");
  }
  pending.node = true;
  ++nodes_;
  return true;
}

// Anybody can claim to be a node, so those get only every second step while clients wait.
TlsHandshakes::Pending* TlsHandshakes::next(bool nodes_first) {
  if (nodes_first && !of_nodes_.empty()) return of_nodes_.front();
  if (!begun_.empty()) return begun_.front();
  if (!new_.empty() && streams_ < kMaxBegunHandshakes) return new_.front();
  return of_nodes_.empty() ? nullptr : of_nodes_.front();
}

void TlsHandshakes::work() {
  const int64_t end_us = host_.monotonic_us() + kHandshakeTurnUs;
  while (Pending* pending = next(/*nodes_first=*/!served_node_last_)) {
    served_node_last_ = pending->node;
    std::exchange(pending->queue, nullptr)->erase(pending->in_queue);
    step(*pending);
    if (host_.monotonic_us() >= end_us) return;
  }
  uv_idle_stop(working_);
}

void TlsHandshakes::step(Pending& pending) {
  if (pending.stream == nullptr) {
    // After a long wait many have given up. A signature for each would make the others give up too.
    if (has_hung_up(pending.socket)) return fail(pending, "it disconnected before the handshake");
    if (certificates_.contexts() == nullptr) return fail(pending, "this node has no certificate");
    pending.stream = std::make_unique<TlsStream>(certificates_.contexts());
    ++streams_;
  }
  if (pending.output.empty()) {
    std::array<char, 16 * 1024> input;
    const ssize_t bytes = ::recv(pending.socket, input.data(), input.size(), MSG_DONTWAIT);
    if (bytes < 0 && errno == EAGAIN) return wait_for_socket(pending);
    if (bytes <= 0) return fail(pending, "it disconnected during the handshake");
    pending.stream->feed({input.data(), static_cast<size_t>(bytes)});
    const TlsStream::Handshake result = pending.stream->handshake(pending.output);
    if (result == TlsStream::Handshake::kFailed) {
      send_output(pending);  // the alert
      return fail(pending, pending.stream->error());
    }
    pending.done = result == TlsStream::Handshake::kDone;
  }
  send_output(pending);
  if (!pending.done || !pending.output.empty()) return wait_for_socket(pending);
  ++completed_;
  const int socket = remove(pending);
  established_(socket, std::move(pending.stream));
}

// An error is left to the next read: a client may have sent its commands and closed already.
void TlsHandshakes::send_output(Pending& pending) {
  std::string& output = pending.output;
  if (output.empty()) return;
  const ssize_t sent =
      ::send(pending.socket, output.data(), output.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent >= 0) {
    output.erase(0, static_cast<size_t>(sent));
  } else if (errno != EAGAIN) {
    output.clear();
  }
}

void TlsHandshakes::keep_at_most(size_t connections) {
  while (all_.size() > connections) {
    // The oldest of those in which no work has been invested, if there are any. Never the newest:
    // stalled handshakes would then keep everybody out, other nodes too.
    const auto newest = std::prev(all_.end());
    auto victim = std::find_if(all_.begin(), newest, [](const Pending* each) {
      return each->stream == nullptr && !each->node;
    });
    if (victim == newest) victim = std::ranges::find(all_.begin(), newest, false, &Pending::node);
    fail(victim == newest ? *all_.front() : **victim, "too many handshakes are pending");
  }
}

void TlsHandshakes::tick() {
  if (all_.empty()) return;
  const int64_t now_us = host_.monotonic_us();
  if (now_us - swept_us_ < kHandshakeSweepUs) return;
  swept_us_ = now_us;
  for (auto each = all_.begin(); each != all_.end();) {
    Pending& pending = **each++;
    const bool crowded = !new_.empty() && streams_ + new_.size() > kMaxBegunHandshakes;
    const int64_t deadline_us =
        crowded && pending.stream != nullptr ? kCrowdedDeadlineUs : kHandshakeDeadlineUs;
    // Also one that is in a queue: a client that sends byte by byte could always be there.
    const int64_t waits_us = pending.queue == nullptr ? now_us - pending.waits_since_us : 0;
    if (pending.waited_us + waits_us >= deadline_us) fail(pending, "the handshake takes too long");
  }
}

void TlsHandshakes::serve_now() {
  if (all_.empty()) return;
  std::vector<Pending*> waiting;
  std::vector<pollfd> sockets;
  for (Pending* pending : all_) {
    if (pending->queue != nullptr) continue;
    waiting.push_back(pending);
    const short events = pending->output.empty() ? POLLIN : POLLOUT;
    sockets.push_back({pending->socket, events, 0});
  }
  ::poll(sockets.data(), sockets.size(), 0);
  for (size_t i = 0; i < waiting.size(); ++i) {
    // One that has been removed meanwhile exists until the loop turns.
    if (sockets[i].revents != 0 && waiting[i]->socket >= 0) socket_ready(*waiting[i]);
  }
  work();
  tick();
}

void TlsHandshakes::fail(Pending& pending, std::string_view reason) {
  ++failed_;
  log_failure(pending.address, reason);
  const int socket = remove(pending);
  pending.stream.reset();
  // Closing with unread input resets the connection, and the client may never see the alert.
  std::array<char, 16 * 1024> ignored;
  ::recv(socket, ignored.data(), ignored.size(), MSG_DONTWAIT);
  ::close(socket);
}

int TlsHandshakes::remove(Pending& pending) {
  if (pending.queue != nullptr) pending.queue->erase(pending.in_queue);
  all_.erase(pending.in_all);
  if (pending.node) --nodes_;
  if (pending.stream != nullptr) --streams_;
  if (!new_.empty()) work_soon();  // a place may be free now
  uv_close(reinterpret_cast<uv_handle_t*>(&pending.watch),
           [](uv_handle_t* handle) { delete static_cast<Pending*>(handle->data); });
  return std::exchange(pending.socket, -1);
}

void TlsHandshakes::close() {
  while (!all_.empty()) ::close(remove(*all_.front()));
  if (working_ == nullptr) return;
  uv_close(reinterpret_cast<uv_handle_t*>(std::exchange(working_, nullptr)),
           [](uv_handle_t* handle) { delete reinterpret_cast<uv_idle_t*>(handle); });
}

void TlsHandshakes::log_failure(std::string_view address, std::string_view reason) {
  const int64_t now_us = host_.monotonic_us();
  std::erase_if(logged_us_,
                [&](const auto& each) { return now_us - each.second >= kHandshakeLogIntervalUs; });
  if (logged_us_.size() == kMaxLoggedReasons || !logged_us_.emplace(reason, now_us).second) return;
  host_.log(LogLevel::kWarning,
            base::concat("refused a connection for reasons of TLS: ", address, ": ", reason));
}

void TlsHandshakes::add_figures(TlsFigures& figures) const {
  figures.handshakes_pending = all_.size();
  figures.handshakes_completed = completed_;
  figures.handshakes_failed = failed_;
}

Greeting peek_at_greeting(int socket) {
  std::array<char, 2> first;
  const ssize_t bytes = ::recv(socket, first.data(), first.size(), MSG_PEEK | MSG_DONTWAIT);
  if (bytes <= 0) return Greeting::kNotYet;
  const bool tls = begins_like_tls({first.data(), static_cast<size_t>(bytes)});
  return tls ? Greeting::kTls : Greeting::kOther;
}

}  // namespace kvorum::server
