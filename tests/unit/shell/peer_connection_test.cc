#include "server/shell/net/peer_connection.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/text.h"

namespace kvorum::server {
namespace {

using Slot = Dialler::Slot;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

constexpr Slot kPeer{2};

// A listening socket of 127.0.0.1, with blocking calls for what it accepts.
class FakePeer {
 public:
  FakePeer() : listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    EXPECT_EQ(::bind(listener_, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size), 0);
    EXPECT_EQ(::listen(listener_, 8), 0);
    port_ = ntohs(address.sin_port);
  }
  ~FakePeer() {
    hang_up();
    ::close(listener_);
  }

  int port() const { return port_; }
  std::string address() const { return base::concat("127.0.0.1:", port_); }
  void accept() { socket_ = ::accept(listener_, nullptr, nullptr); }
  // With a full backlog, the kernel drops the packets of further attempts to connect.
  void fill_backlog() {
    sockaddr_in address{};
    socklen_t size = sizeof(address);
    ASSERT_EQ(::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size), 0);
    ASSERT_EQ(::listen(listener_, 0), 0);
    socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ASSERT_EQ(::connect(socket_, reinterpret_cast<sockaddr*>(&address), size), 0);
    pollfd queued{listener_, POLLIN, 0};
    ASSERT_EQ(::poll(&queued, 1, 30'000), 1);
  }
  void hang_up() {
    if (socket_ >= 0) ::close(socket_);
    socket_ = -1;
  }
  void send(std::string_view bytes) {
    EXPECT_EQ(::send(socket_, bytes.data(), bytes.size(), 0), static_cast<ssize_t>(bytes.size()));
  }
  // What has arrived, at most so many bytes; never waits.
  std::string read(size_t bytes) {
    std::string text(bytes, '\0');
    const ssize_t got = ::recv(socket_, text.data(), bytes, MSG_DONTWAIT);
    text.resize(got > 0 ? static_cast<size_t>(got) : 0);
    return text;
  }

 private:
  int listener_;
  int socket_ = -1;
  int port_ = 0;
};

// The name "ports-1-2" has two addresses: 127.0.0.1 with port 1, and with port 2.
int resolve_ports(const char* host, const char* port, const addrinfo* hints, addrinfo** found) {
  const std::vector<std::string> parts = absl::StrSplit(host, '-');
  if (parts[0] != "ports") return ::getaddrinfo(host, port, hints, found);
  for (size_t i = 1; i < parts.size(); ++i, found = &(*found)->ai_next) {
    if (const int error = ::getaddrinfo("127.0.0.1", parts[i].c_str(), hints, found)) return error;
  }
  return 0;
}

class PeerConnectionTest : public testing::Test, protected Dialler::Events {
 protected:
  PeerConnectionTest() {
    EXPECT_EQ(uv_loop_init(&loop_), 0);
    uv_prepare_init(&loop_, &before_poll_);
    before_poll_.data = this;
    uv_prepare_start(&before_poll_, [](uv_prepare_t* handle) {
      auto* self = static_cast<PeerConnectionTest*>(handle->data);
      self->connections_.end_turn();
    });
    uv_timer_init(&loop_, &timer_);  // so that no turn of the loop waits for ever
    uv_timer_start(
        &timer_, [](uv_timer_t*) {}, 1, 1);
  }
  ~PeerConnectionTest() override {
    connections_.close();
    uv_close(reinterpret_cast<uv_handle_t*>(&before_poll_), nullptr);
    uv_close(reinterpret_cast<uv_handle_t*>(&timer_), nullptr);
    uv_run(&loop_, UV_RUN_DEFAULT);
    EXPECT_EQ(uv_loop_close(&loop_), 0);
  }

  void connected(Slot peer) override { note(peer, "connected"); }
  void received(Slot, std::string_view bytes) override { received_ += bytes; }
  void sent(Slot peer) override {
    ++sent_events_;
    if (on_sent_) on_sent_(peer);
  }
  void closed(Slot peer, std::string_view reason) override {
    note(peer, base::concat("closed: ", reason));
    if (on_closed_) on_closed_(peer);
  }
  void note(Slot peer, std::string_view what) {
    EXPECT_FALSE(inside_call_) << what;
    events_.push_back(base::concat(peer, " ", what));
  }

  // Runs the loop until the condition holds.
  bool turn_until(const std::function<bool()>& condition) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (!condition()) {
      if (std::chrono::steady_clock::now() > deadline) return false;
      uv_run(&loop_, UV_RUN_ONCE);
    }
    return true;
  }
  bool turn_until_events(size_t count) {
    return turn_until([&] { return events_.size() >= count; });
  }
  void dial(Slot peer, const std::string& address) {
    inside_call_ = true;
    connections_.dial(peer, address);
    inside_call_ = false;
  }
  void connect() {
    dial(kPeer, peer_.address());
    ASSERT_TRUE(turn_until_events(1));
    peer_.accept();
  }
  // Reads at the other end until so many bytes have come.
  std::string read(size_t bytes) {
    std::string text;
    EXPECT_TRUE(turn_until([&] {
      text += peer_.read(bytes - text.size());
      return text.size() == bytes;
    }));
    return text;
  }

  size_t open_sockets() {
    size_t count = 0;
    uv_walk(
        &loop_,
        [](uv_handle_t* handle, void* counted) {
          if (handle->type == UV_TCP && !uv_is_closing(handle)) ++*static_cast<size_t*>(counted);
        },
        &count);
    return count;
  }

  uv_loop_t loop_;
  uv_prepare_t before_poll_;
  uv_timer_t timer_;
  PeerConnections connections_{&loop_, *this, resolve_ports};
  FakePeer peer_;
  std::vector<std::string> events_;
  std::string received_;
  int sent_events_ = 0;
  bool inside_call_ = false;
  std::function<void(Slot)> on_sent_, on_closed_;
};

TEST_F(PeerConnectionTest, HeadsAndBodiesArriveInTheOrderTheyWereSent) {
  connect();
  EXPECT_THAT(events_, ElementsAre("2 connected"));
  const auto body = std::make_shared<const std::string>("BODY");
  connections_.send_shared(kPeer, "head ", body);
  connections_.send(kPeer, " alone ");
  connections_.send_shared(kPeer, "", body);
  EXPECT_EQ(connections_.unsent_bytes(kPeer), 20u);
  EXPECT_EQ(read(20), "head BODY alone BODY");
  EXPECT_EQ(connections_.unsent_bytes(kPeer), 0u);
  EXPECT_EQ(connections_.sent_bytes(), 20u);
  EXPECT_EQ(sent_events_, 1);
}

TEST_F(PeerConnectionTest, AddressesThatHaveNotAnsweredAreTriedLast) {
  FakePeer first, second;
  first.fill_backlog();
  second.fill_backlog();
  const std::string name =
      base::concat("ports-", first.port(), "-", second.port(), "-", peer_.port(), ":1");
  // As PeerLink does when connecting takes too long.
  for (int silent = 0; silent < 2; ++silent) {
    dial(kPeer, name);
    ASSERT_TRUE(turn_until([&] { return open_sockets() == 1; }));
    ASSERT_THAT(events_, IsEmpty());
    connections_.hang_up(kPeer);
  }
  // The address that works is also the first one after a connection has ended.
  for (size_t connections = 1; connections <= 2; ++connections) {
    dial(kPeer, name);
    ASSERT_TRUE(turn_until_events(connections));
    ASSERT_EQ(events_.back(), "2 connected");
    connections_.hang_up(kPeer);
  }
}

TEST_F(PeerConnectionTest, WhatThePeerAnswersIsReceived) {
  connect();
  peer_.send("+OK\r\n");
  EXPECT_TRUE(turn_until([&] { return received_ == "+OK\r\n"; }));
  EXPECT_EQ(connections_.received_bytes(), 5u);
}

TEST_F(PeerConnectionTest, ABodyThatWaitsForTheSocketIsSharedAndNotCopied) {
  connect();
  const auto body = std::make_shared<const std::string>(std::string(1 << 20, 'x'));
  constexpr size_t kBodies = 32;  // far more than the kernel buffers
  for (size_t i = 0; i < kBodies; ++i) connections_.send_shared(kPeer, "", body);
  for (int i = 0; i < 10; ++i) uv_run(&loop_, UV_RUN_ONCE);
  const size_t unsent = connections_.unsent_bytes(kPeer);
  EXPECT_GT(unsent, 0u);
  EXPECT_GE(static_cast<size_t>(body.use_count()), unsent >> 20);
  EXPECT_EQ(read(kBodies << 20), std::string(kBodies << 20, 'x'));
  EXPECT_TRUE(turn_until([&] { return connections_.unsent_bytes(kPeer) == 0; }));
  EXPECT_EQ(body.use_count(), 1);
}

// The loop does not run meanwhile, however much waits for the socket.
TEST_F(PeerConnectionTest, FlushNowSendsAmidATurn) {
  connect();
  constexpr size_t kBytes = 16 << 20;
  connections_.send(kPeer, std::string(kBytes, 'x'));
  for (int i = 0; i < 5; ++i) uv_run(&loop_, UV_RUN_ONCE);
  ASSERT_GT(connections_.unsent_bytes(kPeer), 0u);
  const int told = sent_events_;
  connections_.send(kPeer, "alive");
  std::string received;
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (received.size() < kBytes + 5 && std::chrono::steady_clock::now() < deadline) {
    received += peer_.read(1 << 20);
    connections_.flush_now();
  }
  EXPECT_TRUE(received.ends_with("xalive")) << received.size();
  EXPECT_EQ(sent_events_, told) << "the node is told at the end of a turn";
  EXPECT_TRUE(turn_until([&] { return sent_events_ > told; }));
}

// A sender that refills its window whenever bytes have left never stalls.
TEST_F(PeerConnectionTest, RefillingTheBufferAsItEmptiesSendsEverything) {
  connect();
  size_t left = 3000;
  on_sent_ = [&](Slot peer) {
    while (left > 0 && connections_.unsent_bytes(peer) < 4096) {
      connections_.send(peer, std::string(1024, 'y'));
      --left;
    }
  };
  connections_.send(kPeer, "first");
  EXPECT_EQ(read(5 + 3000 * 1024).substr(0, 6), "firsty");
  EXPECT_TRUE(turn_until([&] { return connections_.unsent_bytes(kPeer) == 0; }));
}

TEST_F(PeerConnectionTest, APeerThatIsNotThereIsReportedOnceAndOutsideOfTheCall) {
  const FakePeer other;
  std::string gone;
  {
    const FakePeer closed;
    gone = closed.address();
  }
  dial(kPeer, gone);
  ASSERT_TRUE(turn_until_events(1));
  EXPECT_THAT(events_, ElementsAre("2 closed: connection refused"));
  EXPECT_EQ(connections_.unsent_bytes(kPeer), 0u);
}

TEST_F(PeerConnectionTest, APeerThatClosedMayBeDialledAgainAtOnce) {
  on_closed_ = [&](Slot peer) {
    on_closed_ = nullptr;
    dial(peer, peer_.address());
  };
  connect();
  peer_.hang_up();
  ASSERT_TRUE(turn_until_events(3));
  EXPECT_THAT(events_,
              ElementsAre("2 connected", "2 closed: it closed the connection", "2 connected"));
}

TEST_F(PeerConnectionTest, NothingIsHeardOfAConnectionThatWasHungUp) {
  connect();
  peer_.send("late");
  connections_.send(kPeer, "never read");
  connections_.hang_up(kPeer);
  dial(kPeer, peer_.address());
  ASSERT_TRUE(turn_until_events(2));
  EXPECT_THAT(events_, ElementsAre("2 connected", "2 connected"));
  EXPECT_THAT(received_, IsEmpty());
}

TEST_F(PeerConnectionTest, WhatIsSentToALostConnectionIsDropped) {
  connect();
  peer_.hang_up();
  on_closed_ = [&](Slot peer) { EXPECT_EQ(connections_.unsent_bytes(peer), 0u); };
  EXPECT_TRUE(turn_until([&] {
    if (events_.size() < 2) connections_.send(kPeer, std::string(65536, 'z'));
    return events_.size() == 2;
  }));
  EXPECT_THAT(events_[1], StartsWith("2 closed: "));
}

TEST_F(PeerConnectionTest, AHostNameIsLookedUpAndEachOfItsAddressesTried) {
  // On most machines localhost is first looked up as ::1, where nobody listens.
  dial(kPeer, base::concat("localhost:", peer_.port()));
  ASSERT_TRUE(turn_until_events(1));
  EXPECT_THAT(events_, ElementsAre("2 connected"));
}

TEST_F(PeerConnectionTest, AnInvalidAddressIsReported) {
  dial(kPeer, "no-port");
  dial(Slot{3}, "no.such.host.invalid:7000");
  ASSERT_TRUE(turn_until_events(2));
  EXPECT_THAT(events_[0], HasSubstr("not an address: no-port"));
  EXPECT_THAT(events_[1], StartsWith("3 closed: its name cannot be looked up: "));
}

TEST_F(PeerConnectionTest, ClosingDuringALookupOrConnectReportsNothing) {
  dial(kPeer, "localhost:1");
  dial(Slot{3}, peer_.address());
  connections_.close();
  for (int i = 0; i < 10; ++i) uv_run(&loop_, UV_RUN_ONCE);
  EXPECT_THAT(events_, IsEmpty());
}

TEST_F(PeerConnectionTest, TheKernelQueuesLittleForAPeerThatDoesNotRead) {
  constexpr size_t kBytes = 8 << 20;
  connect();
  connections_.send(kPeer, std::string(kBytes, 'x'));
  for (int turn = 0; turn < 20; ++turn) uv_run(&loop_, UV_RUN_ONCE);
  EXPECT_GT(connections_.unsent_bytes(kPeer), kBytes - (1 << 20));
  EXPECT_EQ(read(kBytes).size(), kBytes);
}

}  // namespace
}  // namespace kvorum::server
