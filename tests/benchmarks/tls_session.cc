#include "tests/benchmarks/tls_session.h"

#include <openssl/ssl.h>

#include <array>
#include <utility>

#include "tests/benchmarks/connection.h"

namespace kvorum::load {

TlsSession::TlsSession(int socket_fd, std::string name) : name_(std::move(name)) {
  static SSL_CTX* const kContext = SSL_CTX_new(TLS_client_method());
  ssl_ = SSL_new(kContext);
  SSL_set_fd(ssl_, socket_fd);
  if (SSL_connect(ssl_) != 1) fail("the TLS handshake with " + name_ + " failed");
  SSL_set_bio(ssl_, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
}

TlsSession::~TlsSession() { SSL_free(ssl_); }

void TlsSession::encrypt(std::string_view plain, std::string& out) {
  if (plain.empty()) return;
  size_t bytes = 0;
  if (SSL_write_ex(ssl_, plain.data(), plain.size(), &bytes) != 1) {
    fail("cannot encrypt for " + name_);
  }
  BIO* records = SSL_get_wbio(ssl_);
  const size_t begin = out.size();
  out.resize(begin + BIO_ctrl_pending(records));
  BIO_read_ex(records, &out[begin], out.size() - begin, &bytes);
}

std::string_view TlsSession::decrypt(std::string_view received) {
  static std::string plain;
  static std::array<char, 16 * 1024> record;
  plain.clear();
  BIO* records = SSL_get_rbio(ssl_);
  size_t bytes = 0;
  BIO_write_ex(records, received.data(), received.size(), &bytes);
  while (BIO_ctrl_pending(records) > 0) {
    if (SSL_read_ex(ssl_, record.data(), record.size(), &bytes) == 1) {
      plain.append(record.data(), bytes);
    } else if (SSL_get_error(ssl_, 0) != SSL_ERROR_WANT_READ) {
      fail(name_ + " closed a connection, or sent something that is not TLS");
    }
  }
  return plain;
}

}  // namespace kvorum::load
