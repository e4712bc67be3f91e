// A standalone server and its clients over TLS.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <sys/socket.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "base/text.h"
#include "tests/integration/cluster_process.h"

namespace kvorum::integration {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class Tls : public testing::Test {
 protected:
  void start(const ServerProcess::Flags& flags = {}) {
    authority_.issue("server");
    authority_.issue("client", {.name = "client", .usage = "clientAuth"});
    server_.configure(authority_.server_flags("server"));
    server_.use_tls(authority_.client("client"));
    ASSERT_TRUE(server_.start(flags)) << server_.error();
  }
  std::unique_ptr<Client> connect_as(const std::string& name, int version = 0) {
    return Client::connect("127.0.0.1", server_.port(), kPatienceMs,
                           authority_.client(name, version));
  }
  bool is_served(const std::string& name, int version = 0) {
    const auto client = connect_as(name, version);
    return client != nullptr && client->ask({"PING"}) == "PONG";
  }
  // Of the certificate that a new connection is shown.
  long serial() {
    const auto client = server_.connect();
    if (client == nullptr) return 0;
    return ASN1_INTEGER_get(X509_get0_serialNumber(SSL_get0_peer_certificate(client->tls().ssl())));
  }
  std::string info(const std::string& name) {
    return info_field(server_.ask({"INFO", "everything"}), name);
  }

  TemporaryDirectory files_;
  const TlsAuthority authority_{files_.path()};
  ServerProcess server_;
};

TEST_F(Tls, LongValuesAndPipelinesPassInBothVersions) {
  ASSERT_NO_FATAL_FAILURE(start());
  std::string value(8'000'003, ' ');
  for (size_t i = 0; i < value.size(); i += 97) value[i] = static_cast<char>('a' + i % 23);
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    const auto client = connect_as("client", version);
    ASSERT_NE(client, nullptr);
    client->append({"SET", "long", value});
    client->append({"DEL", "n"});
    client->append({"GET", "long"});
    for (int i = 0; i < 3000; ++i) client->append({"INCR", "n"});
    EXPECT_EQ(client->read().value().text, "OK");
    client->read();
    EXPECT_TRUE(client->read().value().text == value);
    for (int i = 1; i <= 3000; ++i) ASSERT_EQ(client->read().value().integer, i);
  }
  EXPECT_EQ(info("tcp_port"), std::to_string(server_.port()));
  EXPECT_EQ(info("listener2"), base::concat("name=tls,bind=127.0.0.1,port=", server_.port()));
}

TEST_F(Tls, WrongCertificatesGetNothingAndEachReasonIsLoggedOnce) {
  ASSERT_NO_FATAL_FAILURE(start());
  authority_.issue("expired", {.until_s = -60});
  authority_.issue("early", {.from_s = 3600});
  authority_.issue("for-servers", {.usage = "serverAuth"});
  TlsAuthority(files_.path(), "other").issue("foreign");
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    for (const char* name : {"", "expired", "early", "for-servers", "foreign"}) {
      EXPECT_FALSE(is_served(name, version)) << name;
    }
  }
  EXPECT_EQ(info("tls_handshakes_failed"), "10");
  EXPECT_TRUE(server_.logs("certificate is not yet valid"));
  ASSERT_EQ(server_.ask({"CONFIG", "SET", "tls-auth-clients", "optional"}), "OK");
  EXPECT_TRUE(is_served(""));
  EXPECT_FALSE(is_served("foreign"));
  ASSERT_EQ(server_.ask({"CONFIG", "SET", "tls-auth-clients", "no", "tls-protocols", "TLSv1.3"}),
            "OK");
  EXPECT_TRUE(is_served("foreign"));
  EXPECT_FALSE(is_served("client", TLS1_2_VERSION));
  server_.stop(SIGTERM);
  const std::string log = server_.log();
  EXPECT_NE(log.find("certificate has expired"), std::string::npos);
  EXPECT_EQ(log.find("certificate has expired"), log.rfind("certificate has expired"));
}

TEST_F(Tls, MinProtocolOfTheSystemHoldsWithoutTlsProtocols) {
  const std::string path = files_.file("openssl.cnf");
  std::ofstream(path) << "openssl_conf=init\n[init]\nssl_conf=ssl\n[ssl]\nsystem_default=all\n"
                         "[all]\nMinProtocol=TLSv1.3\n";
  Surroundings surroundings;
  surroundings.environment.emplace_back("OPENSSL_CONF", path);
  server_.place(surroundings);
  ASSERT_NO_FATAL_FAILURE(start());
  EXPECT_TRUE(is_served("client", TLS1_3_VERSION));
  EXPECT_FALSE(is_served("client", TLS1_2_VERSION));
  ASSERT_EQ(server_.ask({"CONFIG", "SET", "tls-protocols", "TLSv1.2 TLSv1.3"}), "OK");
  EXPECT_TRUE(is_served("client", TLS1_2_VERSION));
}

TEST_F(Tls, PlainTextAndRenegotiationEndTheConnection) {
  ASSERT_NO_FATAL_FAILURE(start());
  RawConnection plain(server_.port());
  plain.send("PING\r\n");
  EXPECT_EQ(plain.read_to_end(), "");
  EXPECT_TRUE(server_.logs("it sends plain text to the TLS port"));
  const auto client = connect_as("client", TLS1_2_VERSION);
  ASSERT_EQ(SSL_renegotiate(client->tls().ssl()), 1);
  EXPECT_NE(SSL_do_handshake(client->tls().ssl()), 1);
  EXPECT_TRUE(eventually([&] { return info("connected_clients") == "1"; }));
}

TEST_F(Tls, HandshakeWithServerWithoutCertificateEndsAtOnce) {
  ASSERT_TRUE(server_.start());
  EXPECT_EQ(connect_as(""), nullptr);
  EXPECT_TRUE(server_.logs("there is no certificate for it"));
}

TEST_F(Tls, RepliesFollowEitherKindOfHalfClose) {
  ASSERT_NO_FATAL_FAILURE(start());
  for (const bool by_alert : {true, false}) {
    const auto client = server_.connect();
    SSL* ssl = client->tls().ssl();
    client->append({"SET", "k", "v"});
    client->append({"GET", "k"});
    client->send();
    by_alert ? SSL_shutdown(ssl) : ::shutdown(SSL_get_fd(ssl), SHUT_WR);
    EXPECT_EQ(client->read().value().text, "OK");
    EXPECT_EQ(client->read().value().text, "v");
    EXPECT_FALSE(client->read().has_value());
    EXPECT_NE(SSL_get_shutdown(ssl) & SSL_RECEIVED_SHUTDOWN, 0);
  }
}

TEST_F(Tls, WaiterThatHasSaidGoodbyeGetsNoElement) {
  ASSERT_NO_FATAL_FAILURE(start());
  const auto waiter = server_.connect();
  waiter->append({"BLPOP", "jobs", "0"});
  waiter->send();
  ASSERT_TRUE(eventually([&] { return info("blocked_clients") == "1"; }));
  SSL_shutdown(waiter->tls().ssl());  // the socket stays open
  ASSERT_TRUE(eventually([&] { return info("blocked_clients") == "0"; }));
  EXPECT_EQ(server_.ask({"LPUSH", "jobs", "a"}), "1");
  EXPECT_EQ(server_.ask({"LLEN", "jobs"}), "1");
}

TEST_F(Tls, NewClientKillsBusyScript) {
  ASSERT_NO_FATAL_FAILURE(start({"--busy-reply-threshold", "10"}));
  const auto runner = server_.connect();
  runner->append({"EVAL", "while true do end", "0"});
  runner->send();
  ASSERT_TRUE(eventually([&] { return server_.ask({"GET", "k"}).starts_with("-BUSY"); }));
  // One record, of which a busy server takes a part at a time: the rest waits in the transport.
  const auto killer = server_.connect();
  killer->append({"GET", std::string(12'000, 'k')});
  killer->append({"SCRIPT", "KILL"});
  EXPECT_THAT(killer->read().value().text, StartsWith("BUSY"));
  EXPECT_EQ(killer->read().value().text, "OK");
  EXPECT_TRUE(runner->read().value().is_error());
}

TEST_F(Tls, LimitsAreToldOverTls) {
  ASSERT_NO_FATAL_FAILURE(start({"--max-output-bytes", "1mb"}));
  const auto first = server_.connect(), greedy = server_.connect();
  ASSERT_EQ(first->ask({"SET", "k", std::string(500'000, 'x')}), "OK");
  for (int i = 0; i < 100; ++i) greedy->append({"GET", "k"});
  greedy->send();
  EXPECT_TRUE(eventually([&] { return info("client_output_buffer_limit_disconnections") == "1"; }));
  ASSERT_EQ(first->ask({"CONFIG", "SET", "maxclients", "1"}), "OK");
  EXPECT_EQ(server_.connect()->read().value().text, "ERR max number of clients reached");
}

TEST_F(Tls, CleanStopDeliversLongReply) {
  ASSERT_NO_FATAL_FAILURE(start());
  const auto client = server_.connect();
  ASSERT_EQ(client->ask({"SETRANGE", "k", "19999999", "x"}), "20000000");
  client->append({"GET", "k"});
  client->send();
  ASSERT_TRUE(eventually([&] { return !info("cmdstat_get").empty(); }));
  RawConnection silent(server_.port());
  server_.send_signal(SIGTERM);
  EXPECT_EQ(client->read().value().text.size(), 20'000'000U);
  EXPECT_EQ(server_.exit().code, 0);
}

TEST_F(Tls, FailedConfigSetChangesNothing) {
  ASSERT_NO_FATAL_FAILURE(start({"--slowlog-log-slower-than", "0"}));
  authority_.issue("next", {.serial = 2});
  authority_.issue("old", {.until_s = -60});
  const auto set = [&](const std::string& certificate, const std::string& key, int port) {
    return server_.ask({"CONFIG", "SET", "timeout", "77", "tls-key-file-pass", "S3cret",
                        "tls-cert-file", authority_.file(certificate), "tls-key-file",
                        authority_.file(key), "port", std::to_string(port)});
  };
  EXPECT_THAT(set("next.crt", "server.key", 0), HasSubstr("is not the key of"));
  EXPECT_THAT(set("old.crt", "old.key", 0), HasSubstr("is valid only from"));
  EXPECT_THAT(set("next.crt", "next.key", server_.port()), HasSubstr("Unable to listen"));
  EXPECT_EQ(serial(), 1);
  const auto client = server_.connect();
  EXPECT_EQ(client->command({"CONFIG", "GET", "timeout"}).value().elements[1].text, "0");
  EXPECT_EQ(set("next.crt", "next.key", 0), "OK");
  EXPECT_EQ(serial(), 2);
  const Reply slow = client->command({"SLOWLOG", "GET", "1"}).value();
  EXPECT_EQ(slow.elements[0].elements[3].elements[5].text, "(redacted)");
  EXPECT_THAT(server_.log(), Not(HasSubstr("S3cret")));
}

TEST_F(Tls, RewrittenFileStartsWithTls) {
  authority_.issue("server");
  const std::string file = files_.file("kvorum.toml");
  test_certificates::save(file, "[tls]\nauth-clients = \"no\"\n");
  server_.configure({"--config", file});
  ASSERT_TRUE(server_.start()) << server_.error();
  ASSERT_EQ(server_.ask({"CONFIG", "SET", "tls-cert-file", authority_.file("server.crt")}), "OK");
  ASSERT_EQ(server_.ask({"CONFIG", "SET", "tls-key-file", authority_.file("server.key")}), "OK");
  ASSERT_EQ(server_.ask({"CONFIG", "REWRITE"}), "OK");
  server_.stop(SIGTERM);
  server_.use_tls(authority_.client(""));
  ASSERT_TRUE(server_.start()) << server_.error();
  server_.stop(SIGTERM);
  EXPECT_FALSE(server_.start({"--tls-key-file", files_.file("missing")}));
  EXPECT_THAT(server_.error(), HasSubstr("tls-key-file: cannot read"));
}

TEST_F(Tls, HangUpSignalReloadsAndExpiryIsWarnedOf) {
  ASSERT_NO_FATAL_FAILURE(start({"--tls-auto-reload-interval", "0"}));
  authority_.issue("server", {.until_s = 3600, .serial = 0x2a});
  server_.send_signal(SIGHUP);
  EXPECT_TRUE(server_.logs("a TLS certificate expires soon: tls-cert-file, serial 2A"));
  EXPECT_EQ(serial(), 0x2a);
  EXPECT_NEAR(std::stod(info("tls_server_cert_expires_in_seconds")), 3600, 120);
  EXPECT_EQ(info("tls_client_cert_serial"), "none");
}

TEST_F(Tls, FilesReplacedOneAfterTheOtherAreReloaded) {
  ASSERT_NO_FATAL_FAILURE(start());
  const auto before = server_.connect();
  authority_.issue("next", {.serial = 2});
  const auto swap_link = [&](const std::string& ending) {
    std::filesystem::create_symlink("next" + ending, authority_.file("link"));
    std::filesystem::rename(authority_.file("link"), authority_.file("server" + ending));
  };
  swap_link(".crt");
  EXPECT_TRUE(server_.logs("the previous TLS certificates stay in use: tls-key-file"));
  EXPECT_EQ(serial(), 1);
  EXPECT_EQ(info("tls_last_reload_status"), "err");
  swap_link(".key");
  EXPECT_TRUE(eventually([&] { return serial() == 2; }));
  EXPECT_EQ(info("tls_last_reload_status"), "ok");
  EXPECT_EQ(before->ask({"PING"}), "PONG");
}

TEST_F(Tls, ResumedSessionEndsWithItsCertificate) {
  ASSERT_NO_FATAL_FAILURE(start());
  authority_.issue("brief", {.until_s = 4});
  const TlsContext context = authority_.client("brief");
  std::shared_ptr<SSL_SESSION> last;
  bool resumed = false;
  const auto is_answered = [&] {
    const RawConnection socket(server_.port());
    const auto session = TlsSession::open(context, socket.descriptor(), last.get());
    if (session == nullptr) return false;
    resumed = SSL_session_reused(session->ssl()) == 1;
    if (!session->send("PING\r\n") || session->receive() != "+PONG\r\n") return false;
    SSL_shutdown(session->ssl());
    last.reset(SSL_get1_session(session->ssl()), SSL_SESSION_free);
    return true;
  };
  ASSERT_TRUE(is_answered());
  EXPECT_TRUE(eventually([&] { return !is_answered(); }));
  EXPECT_TRUE(resumed);
}

TEST_F(Tls, BegunHandshakesInEveryPlaceKeepNobodyOut) {
  ASSERT_NO_FATAL_FAILURE(start({"--maxclients", "2"}));
  const auto watcher = server_.connect();
  const TlsContext context = authority_.client("client");
  const std::unique_ptr<SSL, decltype(&SSL_free)> greeter(SSL_new(context.get()), SSL_free);
  BIO* output = BIO_new(BIO_s_mem());
  SSL_set_bio(greeter.get(), BIO_new(BIO_s_mem()), output);
  SSL_connect(greeter.get());
  std::string hello(BIO_ctrl_pending(output), ' ');
  ASSERT_GT(BIO_read(output, hello.data(), static_cast<int>(hello.size())), 0);
  std::vector<std::unique_ptr<RawConnection>> stalled;
  for (int i = 0; i < 140; ++i) {
    stalled.push_back(std::make_unique<RawConnection>(server_.port()));
    stalled.back()->send(hello);
    ASSERT_EQ(stalled.back()->read(1), "\x16") << i;
  }
  EXPECT_EQ(info_field(watcher->ask({"INFO", "tls"}), "tls_handshakes_pending"), "129");
  EXPECT_TRUE(is_served("client"));
}

TEST_F(Tls, StalledHandshakesAreLimitedAndEnded) {
  ASSERT_NO_FATAL_FAILURE(start({"--maxclients", "10"}));
  std::vector<std::unique_ptr<RawConnection>> stalled;
  for (int i = 0; i < 300; ++i) {
    stalled.push_back(std::make_unique<RawConnection>(server_.port()));
    if (i % 2 == 0) stalled.back()->send("\x16\x03\x01");
  }
  EXPECT_LE(std::stoi(info("tls_handshakes_pending")), 10 + 128);
  for (const auto& connection : stalled) ASSERT_EQ(connection->read_to_end(), "");
  EXPECT_TRUE(server_.logs("the handshake takes too long"));
  EXPECT_EQ(info("tls_handshakes_pending"), "0");
}

}  // namespace
}  // namespace kvorum::integration
