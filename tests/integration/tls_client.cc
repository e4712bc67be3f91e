#include "tests/integration/tls_client.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <utility>

#include "base/check.h"

namespace kvorum::integration {

TlsAuthority::TlsAuthority(std::string directory, const std::string& name)
    : directory_(std::move(directory)), name_(name), own_(test_certificates::make_authority(name)) {
  test_certificates::save(own_file(), own_.certificate);
}

void TlsAuthority::issue(const std::string& name, const test_certificates::Request& request) const {
  const test_certificates::Certificate made = test_certificates::issue(request, &own_);
  test_certificates::save(file(name + ".crt"), made.certificate);
  test_certificates::save(file(name + ".key"), made.key);
}

std::vector<std::string> TlsAuthority::server_flags(const std::string& name) const {
  return {"--tls-cert-file",   file(name + ".crt"),  "--tls-key-file",
          file(name + ".key"), "--tls-ca-cert-file", own_file()};
}

TlsContext TlsAuthority::client(const std::string& name, int version) const {
  TlsContext context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  CHECK_EQ(SSL_CTX_load_verify_file(context.get(), own_file().c_str()), 1);
  SSL_CTX_set_min_proto_version(context.get(), version);
  SSL_CTX_set_max_proto_version(context.get(), version);
  if (name.empty()) return context;
  CHECK_EQ(SSL_CTX_use_certificate_chain_file(context.get(), file(name + ".crt").c_str()), 1);
  CHECK_EQ(
      SSL_CTX_use_PrivateKey_file(context.get(), file(name + ".key").c_str(), SSL_FILETYPE_PEM), 1);
  return context;
}

std::unique_ptr<TlsSession> TlsSession::open(const TlsContext& context, int socket,
                                             SSL_SESSION* resumed) {
  std::unique_ptr<TlsSession> session(new TlsSession(SSL_new(context.get())));
  SSL_set_fd(session->ssl_, socket);
  if (resumed != nullptr) SSL_set_session(session->ssl_, resumed);
  return SSL_connect(session->ssl_) == 1 ? std::move(session) : nullptr;
}

TlsSession::~TlsSession() {
  SSL_free(ssl_);
  ERR_clear_error();
}

bool TlsSession::send(std::string_view bytes) {
  size_t sent = 0;
  return bytes.empty() || SSL_write_ex(ssl_, bytes.data(), bytes.size(), &sent) == 1;
}

std::string TlsSession::receive() {
  char buffer[16 * 1024];
  size_t bytes = 0;
  return SSL_read_ex(ssl_, buffer, sizeof(buffer), &bytes) == 1 ? std::string(buffer, bytes) : "";
}

}  // namespace kvorum::integration
