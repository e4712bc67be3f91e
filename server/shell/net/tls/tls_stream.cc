#include "server/shell/net/tls/tls_stream.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <utility>

#include "base/buffers.h"
#include "base/check.h"
#include "server/shell/net/tls/certificate_facts.h"

namespace kvorum::server {

TlsStream::TlsStream(std::shared_ptr<const TlsContexts> contexts) : contexts_(std::move(contexts)) {
  open(contexts_->accepting);
  SSL_set_accept_state(connection_.get());
}

TlsStream::TlsStream(std::shared_ptr<const TlsContexts> contexts, std::string host)
    : contexts_(std::move(contexts)), dialled_host_(std::move(host)) {
  open(contexts_->dialling);
  SSL_set_connect_state(connection_.get());
  if (!is_numeric_host(dialled_host_)) {
    std::string name = dialled_host_;  // the macro would cast a const away
    SSL_ctrl(connection_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
             name.data());
  }
}

void TlsStream::offer_no_protocol() {
  CHECK_EQ(SSL_set_alpn_protos(connection_.get(), nullptr, 0), 0);
}

// OpenSSL reads a record's header and its body apart. With this BIO both come from one recv(), and
// all records of a reply leave with one send().
const BIO_METHOD* TlsStream::bio_method() {
  static const BIO_METHOD* const kMethod = [] {
    BIO_METHOD* method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "kvorum");
    BIO_meth_set_read_ex(method, [](BIO* bio, char* room, size_t size, size_t* bytes) {
      std::string_view& input = static_cast<TlsStream*>(BIO_get_data(bio))->input_;
      BIO_clear_retry_flags(bio);
      *bytes = input.copy(room, size);
      input.remove_prefix(*bytes);
      if (*bytes == 0) BIO_set_retry_read(bio);
      return *bytes == 0 ? 0 : 1;
    });
    BIO_meth_set_write_ex(method, [](BIO* bio, const char* data, size_t size, size_t* bytes) {
      static_cast<TlsStream*>(BIO_get_data(bio))->output_->append(data, size);
      *bytes = size;
      return 1;
    });
    BIO_meth_set_ctrl(
        method, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return method;
  }();
  return kMethod;
}

void TlsStream::open(const TlsContexts::Side& side) {
  connection_.reset(SSL_new(side.context.get()));
  BIO* bio = BIO_new(bio_method());
  CHECK(connection_ != nullptr && bio != nullptr) << take_openssl_error();
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(connection_.get(), bio, bio);
}

void TlsStream::feed(std::string_view ciphertext) {
  CHECK(input_.empty());
  input_ = ciphertext;
}

bool TlsStream::has_input() const {
  return !input_.empty() || input_ended() || SSL_pending(connection_.get()) > 0;
}

void TlsStream::keep_input() {
  if (input_.empty() || input_ended()) {
    input_ = {};
    if (!kept_.empty()) base::clear_and_free(kept_);
  } else if (kept_.empty()) {
    kept_ = input_;
    input_ = kept_;
  }
}

void TlsStream::fail(const char* reason) { end_ = {Transfer::Outcome::kFailed, 0, reason}; }

TlsStream::Handshake TlsStream::handshake(std::string& out) {
  output_ = &out;
  // What follows the handshake in the same read does not count, so the limit cuts the input.
  const std::string_view all = input_;
  input_ = all.substr(0, kMaxHandshakeBytes - handshake_bytes_);
  const size_t offered = input_.size();
  const int result = SSL_do_handshake(connection_.get());
  handshake_bytes_ += offered - input_.size();
  input_ = all.substr(offered - input_.size());
  if (result == 1) {
    if (const char* refusal = refusal_of_certificate()) fail(refusal);
  } else if (SSL_get_error(connection_.get(), result) != SSL_ERROR_WANT_READ) {
    const long verdict = SSL_get_verify_result(connection_.get());
    const char* reason = take_openssl_error();
    fail(verdict != X509_V_OK ? X509_verify_cert_error_string(verdict) : reason);
  } else if (handshake_bytes_ == kMaxHandshakeBytes) {
    fail("the handshake is too long");
  }
  ERR_clear_error();
  keep_input();
  return input_ended() ? Handshake::kFailed
         : result == 1 ? Handshake::kDone
                       : Handshake::kNeedsInput;
}

// What OpenSSL has not checked; null: there is no objection.
const char* TlsStream::refusal_of_certificate() const {
  X509* theirs = certificate();
  if (dialled_host_.empty()) {
    // A client could go from one resumed session to the next for ever.
    const bool expired = theirs != nullptr && SSL_session_reused(connection_.get()) == 1 &&
                         X509_cmp_current_time(X509_get0_notAfter(theirs)) < 0;
    return expired ? X509_verify_cert_error_string(X509_V_ERR_CERT_HAS_EXPIRED) : nullptr;
  }
  if (theirs == nullptr) return "it shows no certificate";  // tls-ciphers may allow that
  if (is_named_as_node({&dialled_host_, 1})) return nullptr;
  return "its certificate does not name the host that was dialled (see tls-verify-peer-name)";
}

// True if SSL_read_ex() or SSL_peek_ex() has brought plaintext.
bool TlsStream::decrypt(int result) {
  if (result == 1) return true;
  const int error = SSL_get_error(connection_.get(), result);
  if (error == SSL_ERROR_ZERO_RETURN) {
    end_ = {Transfer::Outcome::kEnded, 0, ""};
  } else if (error != SSL_ERROR_WANT_READ) {
    fail(take_openssl_error());
  }
  return false;
}

Transfer TlsStream::read(std::span<char> room, std::string& out) {
  output_ = &out;
  const size_t sent_before = out.size();
  size_t total = 0;
  // has_input() saves the call that would only say that there is no more.
  while (total < room.size() && !input_ended() && has_input()) {
    size_t bytes = 0;
    if (!decrypt(SSL_read_ex(connection_.get(), &room[total], room.size() - total, &bytes))) break;
    total += bytes;
  }
  refuse_renegotiation(sent_before);
  keep_input();
  if (total > 0) return {Transfer::Outcome::kDone, static_cast<uint32_t>(total), ""};
  return input_ended() ? end_ : Transfer{Transfer::Outcome::kNotNow, 0, ""};
}

Transfer TlsStream::peek(std::string& out) {
  output_ = &out;
  const size_t sent_before = out.size();
  char first = 0;
  size_t bytes = 0;
  const bool found = !input_ended() && decrypt(SSL_peek_ex(connection_.get(), &first, 1, &bytes));
  refuse_renegotiation(sent_before);
  keep_input();
  if (input_ended()) return end_;
  return {found ? Transfer::Outcome::kDone : Transfer::Outcome::kNotNow, found ? 1U : 0U, ""};
}

// OpenSSL answers each attempt with a warning and goes on. The warnings would pile up for a client
// that does not read.
void TlsStream::refuse_renegotiation(size_t sent_before) {
  if (output_->size() == sent_before || input_ended()) return;
  if (SSL_version(connection_.get()) == TLS1_2_VERSION) fail("renegotiation is not allowed");
}

bool TlsStream::write(std::string_view plaintext, std::string& out) {
  if (end_.outcome == Transfer::Outcome::kFailed) return false;
  output_ = &out;
  size_t bytes = 0;
  if (SSL_write_ex(connection_.get(), plaintext.data(), plaintext.size(), &bytes) == 1) return true;
  fail(take_openssl_error());
  return false;
}

void TlsStream::end_output(std::string& out) {
  if (end_.outcome == Transfer::Outcome::kFailed) return;
  output_ = &out;
  if (SSL_shutdown(connection_.get()) < 0) ERR_clear_error();
}

X509* TlsStream::certificate() const {
  if (SSL_get_verify_result(connection_.get()) != X509_V_OK) return nullptr;
  return SSL_get0_peer_certificate(connection_.get());
}

bool TlsStream::claims_to_be_node() const {
  const unsigned char* protocol = nullptr;
  unsigned bytes = 0;
  SSL_get0_alpn_selected(connection_.get(), &protocol, &bytes);
  return bytes > 0;  // no other protocol is ever selected
}

bool TlsStream::is_named_as_node(std::span<const std::string> hosts) const {
  X509& theirs = *certificate();
  // A server's certificate is compared with this node's own for servers, and so a client's.
  const TlsContexts::Side& own = dialled_host_.empty() ? contexts_->dialling : contexts_->accepting;
  return !contexts_->verifies_peer_name || has_same_names(theirs, *own.certificate) ||
         (accepts_nested_names_ && has_nested_names(theirs, *own.certificate)) ||
         std::ranges::any_of(hosts, [&](const auto& host) { return names_host(theirs, host); });
}

bool begins_like_tls(std::string_view first_bytes) {
  // A record of the type "handshake", then the major version.
  return first_bytes == "\x16" || first_bytes.starts_with("\x16\x03");
}

}  // namespace kvorum::server
