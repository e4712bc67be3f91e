// TLS for one connection, without I/O: ciphertext is fed in, and what has to be sent is appended to
// the caller's string `out`. One thread at a time.
#pragma once

#include <openssl/bio.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "server/shell/net/tls/openssl.h"
#include "server/shell/net/tls/tls_contexts.h"
#include "server/shell/net/transport.h"

namespace kvorum::server {

class TlsStream {
 public:
  // The most plaintext in one record.
  static constexpr size_t kRecordBytes = 16 * 1024;
  // A handshake fails if it is incomplete after this many received bytes.
  static constexpr size_t kMaxHandshakeBytes = kMaxChainBytes + 16 * 1024;

  enum class Handshake : uint8_t { kNeedsInput, kDone, kFailed };

  // The server side.
  explicit TlsStream(std::shared_ptr<const TlsContexts> contexts);
  // The client side of a connection to `host`.
  TlsStream(std::shared_ptr<const TlsContexts> contexts, std::string host);
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;

  // Does not ask for kNodeProtocol. REQUIRES: the handshake has not begun.
  void offer_no_protocol();
  // Also accepts this node's own certificate with more or fewer names. Only for a server that has
  // to prove a secret next. REQUIRES: the handshake has not begun.
  void accept_nested_names() { accepts_nested_names_ = true; }

  // `ciphertext` must stay valid until the next handshake(), read() or peek() returns; that call
  // copies what it has not used. REQUIRES: !has_input().
  void feed(std::string_view ciphertext);
  // read() may return something without another feed().
  bool has_input() const;

  // Goes on as far as the input allows. After kFailed, `out` may have an alert for the other side.
  Handshake handshake(std::string& out);
  // Why something has failed; a static text.
  const char* error() const { return end_.reason; }

  // --- After the handshake.

  // Decrypts into `room`. kNotNow: more input is needed. Every later call repeats an EOF or error.
  // REQUIRES: `room` is not empty.
  Transfer read(std::span<char> room, std::string& out);
  // Returns the outcome that reading one byte would have, without consuming the byte.
  Transfer peek(std::string& out);
  // True after the other side's close_notify, or after an error.
  bool input_ended() const { return !end_.done(); }
  // False if the connection has failed. REQUIRES: `plaintext` is not empty.
  [[nodiscard]] bool write(std::string_view plaintext, std::string& out);
  // Appends a close_notify alert.
  void end_output(std::string& out);

  // The other side's certificate; null unless one was presented and verified.
  X509* certificate() const;
  // The other side has asked for kNodeProtocol.
  bool claims_to_be_node() const;
  // True if the other side's certificate has the same names as this node's for that role, or names
  // one of `hosts`. Always true with `tls-verify-peer-name no`. REQUIRES: certificate().
  bool is_named_as_node(std::span<const std::string> hosts) const;

 private:
  static const BIO_METHOD* bio_method();
  void open(const TlsContexts::Side& side);
  const char* refusal_of_certificate() const;
  bool decrypt(int result);
  void refuse_renegotiation(size_t sent_before);
  void fail(const char* reason);
  void keep_input();

  const std::shared_ptr<const TlsContexts> contexts_;
  const std::string dialled_host_;  // empty on the server side
  OpenSslPointer<SSL> connection_;
  std::string_view input_;  // not yet given to OpenSSL: the caller's bytes, or of kept_
  std::string kept_;
  std::string* output_ = nullptr;  // `out` of the running call
  size_t handshake_bytes_ = 0;
  bool accepts_nested_names_ = false;
  Transfer end_;  // kDone until the input has ended or something has failed
};

// True if a connection with these first bytes speaks TLS. No command begins like that.
bool begins_like_tls(std::string_view first_bytes);

}  // namespace kvorum::server
