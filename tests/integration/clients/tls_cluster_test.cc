// Nodes that talk to each other over TLS.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/resource.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "tests/integration/cluster_fixture.h"

namespace kvorum::integration {
namespace {

using testing::HasSubstr;

// Many clients that connect at the same moment, and send one PING each.
class HandshakeStorm {
 public:
  HandshakeStorm(const TlsContext& context, int port, size_t clients) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(static_cast<uint16_t>(port));
    for (size_t i = 0; i < clients; ++i) {
      const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
      std::ignore = ::connect(socket, reinterpret_cast<sockaddr*>(&address), sizeof(address));
      sockets_.push_back({socket, POLLOUT, 0});
      clients_.push_back({SSL_new(context.get())});
      SSL_set_fd(clients_.back().ssl, socket);
      SSL_set_connect_state(clients_.back().ssl);
    }
  }
  ~HandshakeStorm() {
    for (const One& client : clients_) {
      ::close(SSL_get_fd(client.ssl));
      SSL_free(client.ssl);
    }
  }

  // One turn of the clients' event loop. False when each has its answer, or has failed.
  bool turn() {
    // Twice what the server begins at a time, so that there is always a queue.
    constexpr size_t kHellosPerTurn = 2048;
    if (answered + failed == clients_.size()) return false;
    if (::poll(sockets_.data(), sockets_.size(), kPatienceMs) <= 0) return false;
    size_t hellos = 0;
    for (size_t i = 0; i < sockets_.size(); ++i) {
      if (sockets_[i].revents == 0) continue;
      if (sockets_[i].events == POLLIN) {
        step(clients_[i], sockets_[i]);
      } else if (hellos++ < kHellosPerTurn) {
        greet(clients_[i], sockets_[i]);
      }
    }
    return true;
  }

  size_t answered = 0, failed = 0;

 private:
  struct One {
    SSL* ssl;
    bool asked = false;
  };

  // Reads nothing yet, however fast the server answers.
  void greet(One& client, pollfd& socket) {
    SSL_set0_rbio(client.ssl, BIO_new(BIO_s_mem()));
    SSL_do_handshake(client.ssl);
    SSL_set_rfd(client.ssl, socket.fd);
    socket.events = POLLIN;
  }
  void step(One& client, pollfd& socket) {
    char reply[7];
    int result = client.asked ? 1 : SSL_write(client.ssl, "PING\r\n", 6);
    client.asked = result > 0;
    if (client.asked) result = SSL_read(client.ssl, reply, sizeof(reply));
    if (result <= 0 && SSL_get_error(client.ssl, result) == SSL_ERROR_WANT_READ) return;
    ++(result == 7 && std::string_view(reply, 7) == "+PONG\r\n" ? answered : failed);
    socket.fd = -1;
    ERR_clear_error();
  }

  std::vector<One> clients_;
  std::vector<pollfd> sockets_;
};

class TlsCluster : public ClusterFixture {
 protected:
  TlsCluster() {
    for (const char* name : {"1", "2", "3"}) authority_.issue(name, {.name = name});
    authority_.issue("client", {.name = "client", .alternative_names = "", .usage = ""});
  }
  ClusterProcess::Flags flags_of_node(const std::string& name) {
    ClusterProcess::Flags flags = authority_.server_flags(name);
    flags.insert(flags.end(), {"--tls-replication", "yes"});
    return flags;
  }
  // Each node with a certificate of its own.
  void start_with_tls(const ClusterProcess::Flags& flags) {
    cluster_ = std::make_unique<ClusterProcess>(3, flags);
    for (int i = 1; i <= 3; ++i) {
      cluster_->node(i).use_tls(authority_.client("client"));
      cluster_->node(i).launch(flags_of_node(std::to_string(i)));
    }
    ASSERT_TRUE(cluster_->start()) << cluster_->logs();
  }

  TemporaryDirectory files_;
  const TlsAuthority authority_{files_.path()};
};

TEST_F(TlsCluster, RunningClusterMovesToTlsNodeByNode) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, steady_and({"--cluster-secret", "s"})));
  int writes = 0;
  const auto step = [&](int node, Arguments options) {
    options.insert(options.begin(), {"CONFIG", "SET"});
    ASSERT_EQ(cluster_->ask(node, options), "OK");
    if (options[2] == "port") cluster_->node(node).use_tls(authority_.client("client"));
    for (int i = 1; i <= 3; ++i) {
      ASSERT_EQ(cluster_->ask(i, {"INCR", "n"}), std::to_string(++writes)) << cluster_->logs();
    }
  };
  for (int i = 1; i <= 3; ++i) {
    const std::string name = authority_.file(std::to_string(i));
    step(i, {"tls-cert-file", name + ".crt", "tls-key-file", name + ".key", "tls-ca-cert-file",
             authority_.own_file()});
  }
  for (int i = 1; i <= 3; ++i) step(i, {"tls-replication", "yes"});
  for (int i = 1; i <= 3; ++i) {
    EXPECT_TRUE(eventually(
        [&] { return cluster_->info_number(i, "tls", "tls_handshakes_completed") >= 2; }));
    step(i, {"tls-refuse-plain-peers", "yes"});
    EXPECT_EQ(cluster_->ask(i, {"REPLCONF", "HELLO"}),
              "-ERR this node takes other nodes only with TLS");
  }
  for (int i = 1; i <= 3; ++i)
    step(i, {"port", "0", "tls-port", std::to_string(cluster_->port(i))});
  EXPECT_THAT(cluster_->ask(1, {"CONFIG", "SET", "tls-port", "1"}), HasSubstr("address"));
  EXPECT_THAT(cluster_->ask(cluster_->a_follower(),
                            {"CONFIG", "SET", "maxmemory", "1gb", "tls-auth-clients", "no"}),
              HasSubstr("separate commands"));
  const std::string value(3'000'000, 'v');
  EXPECT_EQ(cluster_->ask(cluster_->a_follower(), {"SET", "long", value}), "OK");
  cluster_->kill(cluster_->leader());
  ASSERT_NE(cluster_->wait_for_leader(), 0) << cluster_->logs();
  EXPECT_TRUE(cluster_->ask(cluster_->a_follower(), {"GET", "long"}) == value);
  expect_equal_keyspaces();
}

// There is no secret, so only the certificates keep the third node out.
TEST_F(TlsCluster, NodeWithWrongCertificateGetsNothing) {
  ASSERT_NO_FATAL_FAILURE(start_with_tls({"--cluster-secret", ""}));
  EXPECT_EQ(cluster_->ask(1, {"REPLCONF", "HELLO"}),
            "-ERR this TLS connection was not opened by a node");
  authority_.issue("expired", {.until_s = -60});
  authority_.issue("early", {.from_s = 3600});
  TlsAuthority(files_.path(), "other").issue("foreign");
  const std::vector<std::array<std::string, 3>> cases = {
      {"expired", "certificate has expired", "certificate has expired"},
      {"early", "certificate is not yet valid", "certificate is not yet valid"},
      {"foreign", "unable to get local issuer", "unable to get local issuer"},
      {"client", "its certificate does not name the host", "names none of its nodes"}};
  cluster_->kill(3);
  ASSERT_NE(cluster_->wait_for_leader(), 0);
  for (const auto& [name, when_dialled, when_dialling] : cases) {
    ClusterProcess::Flags flags = flags_of_node(name);
    flags.insert(flags.end(), {"--tls-verify-peer-name", "no"});
    cluster_->node(3).launch(flags);
    ServerProcess& first = cluster_->node(1);
    EXPECT_TRUE(first.logs("the TLS handshake failed: " + when_dialled)) << first.log();
    EXPECT_TRUE(eventually([&, &reason = when_dialling] {
      return testing::Value(first.log(), testing::ContainsRegex("of TLS: [^\n]*" + reason));
    })) << first.log();
    cluster_->kill(3);
    EXPECT_THAT(cluster_->node(3).log(), testing::Not(HasSubstr("): connected"))) << name;
  }
  ASSERT_TRUE(cluster_->start(3, flags_of_node("3"))) << cluster_->logs();
  expect_equal_keyspaces();
}

TEST_F(TlsCluster, SharedCertificateNeedNotNameTheHosts) {
  authority_.issue("shared", {.name = "shared", .alternative_names = ""});
  ClusterProcess::Flags flags = flags_of_node("shared");
  flags.insert(flags.end(), {"--cluster-secret", ""});
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, flags));
  expect_equal_keyspaces();
}

// The leader's loop does not turn: it reads and writes its links from inside the script.
TEST_F(TlsCluster, BusyScriptIsKilledThroughAFollower) {
  ASSERT_NO_FATAL_FAILURE(start_with_tls(steady_and({"--busy-reply-threshold", "20"})));
  const int leader = cluster_->leader(), follower = cluster_->a_follower();
  const auto runner = cluster_->connect(follower);
  runner->append({"EVAL", "while true do end", "0"});
  runner->send();
  ASSERT_TRUE(eventually([&] { return cluster_->ask(leader, {"GET", "k"}).starts_with("-BUSY"); }));
  EXPECT_EQ(cluster_->ask(follower, {"SCRIPT", "KILL"}), "OK");
  EXPECT_TRUE(runner->read().value().is_error());
  EXPECT_EQ(cluster_->ask(follower, {"INCR", "n"}), "1");
}

TEST_F(TlsCluster, FiveThousandClientsAtOnceCostNoElection) {
  constexpr size_t kClients = 5000;
  rlimit files{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &files), 0);
  files.rlim_cur = files.rlim_max;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &files), 0);
  ASSERT_GT(files.rlim_max, kClients + 500);
  ASSERT_NO_FATAL_FAILURE(start_with_tls({"--cluster-secret", "s"}));
  const int leader = cluster_->leader(), follower = cluster_->a_follower();
  const std::string term = cluster_->info(leader, "quorum", "term");
  const auto watcher = cluster_->connect(leader);
  cluster_->kill(follower);
  // The clients verify nothing, so that they are faster than the server.
  const TlsContext context = authority_.client("client");
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_NONE, nullptr);
  // A system may prefer P-384, which is too slow for so many handshakes before their timeout.
  ASSERT_EQ(SSL_CTX_set1_groups_list(context.get(), "X25519:P-256"), 1);
  HandshakeStorm storm(context, cluster_->port(leader), kClients);
  storm.turn();
  cluster_->node(follower).launch(flags_of_node(std::to_string(follower)));
  while (!cluster_->in_order(follower) && storm.turn()) {
  }
  // It has overtaken the clients that came before it.
  EXPECT_GT(std::stoi(info_field(watcher->ask({"INFO", "tls"}), "tls_handshakes_pending")), 500);
  while (storm.turn()) {
  }
  EXPECT_EQ(storm.answered, kClients) << cluster_->logs();
  for (int i = 1; i <= 3; ++i) EXPECT_EQ(cluster_->info(i, "quorum", "term"), term);
}

}  // namespace
}  // namespace kvorum::integration
