// Something at a member's address takes connections and never answers: a proxy whose server is
// away, or a machine that is out of memory.
#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "base/check.h"
#include "tests/integration/cluster_fixture.h"

namespace kvorum::integration {
namespace {

class SilentListener {
 public:
  explicit SilentListener(int port) : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    const int yes = 1;
    CHECK_EQ(::setsockopt(socket_, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes)), 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(static_cast<uint16_t>(port));
    CHECK_EQ(::bind(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
    CHECK_EQ(::listen(socket_, 100), 0);
  }
  ~SilentListener() {
    stop_listening();
    for (const int each : taken_) ::close(each);
  }
  SilentListener(const SilentListener&) = delete;
  SilentListener& operator=(const SilentListener&) = delete;

  // Accepts the waiting connections; returns how many there were so far.
  size_t take() {
    pollfd ready{socket_, POLLIN, 0};
    while (::poll(&ready, 1, 0) == 1) taken_.push_back(::accept(socket_, nullptr, nullptr));
    return taken_.size();
  }
  // The connections stay open.
  void stop_listening() {
    if (socket_ >= 0) ::close(socket_);
    socket_ = -1;
  }

 private:
  int socket_;
  std::vector<int> taken_;
};

class SilentPeerTest : public ClusterFixture {};

TEST_F(SilentPeerTest, TheOthersServeAndTheMemberIsReconnectedWhenItAnswers) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, kSteady));
  const int silent = cluster_->a_follower();
  cluster_->kill(silent);
  SilentListener listener(cluster_->port(silent));
  EXPECT_TRUE(eventually([&] { return listener.take() >= 2; })) << cluster_->logs();
  // Both other nodes are restarted, so that the next leader has never known the member to answer.
  for (int node = 1; node <= 3; ++node) {
    if (node == silent) continue;
    EXPECT_EQ(cluster_->node(node).stop(SIGTERM), (Exit{0, 0})) << cluster_->logs();
    cluster_->node(node).launch();
    EXPECT_NE(cluster_->wait_for_leader(), 0) << cluster_->logs();
    EXPECT_EQ(cluster_->ask(node, {"SET", "key", std::to_string(node)}), "OK");
  }
  listener.take();
  listener.stop_listening();
  ASSERT_TRUE(cluster_->start(silent)) << cluster_->logs();
  expect_equal_keyspaces();
}

}  // namespace
}  // namespace kvorum::integration
