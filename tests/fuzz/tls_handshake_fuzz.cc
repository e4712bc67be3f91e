// What a client can send before its TLS handshake has ended. No input gets a client without a key
// in, is taken beyond the limit, or is answered at length. OpenSSL's queue of errors stays empty.
//
// Input: a byte that is the size of the pieces (0: one piece), then the client's bytes. If that
// byte is odd, a real client sends its hello first, and the bytes stand for its second flight.
#include <openssl/err.h>
#include <stdlib.h>

#include <cstddef>
#include <cstdint>
#include <ctime>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

#include "base/check.h"
#include "server/shell/net/tls/tls_stream.h"
#include "tests/support/certificates.h"

namespace kvorum::server {
namespace {

std::shared_ptr<const TlsContexts> contexts_to_fuzz(const std::string& protocols) {
  std::string directory = (std::filesystem::temp_directory_path() / "kvorum-tls-XXXXXX").string();
  CHECK(::mkdtemp(directory.data()) != nullptr);
  const test_certificates::Certificate own = test_certificates::issue({}, nullptr);
  Options options;
  options.tls_cert_file = options.tls_key_file = options.tls_ca_cert_file = directory + "/own.pem";
  options.tls_protocols = protocols;
  test_certificates::save(options.tls_cert_file, own.certificate + own.key);
  const auto contexts = load_tls_contexts(options, std::time(nullptr));
  std::filesystem::remove_all(directory);
  CHECK(contexts.ok());
  return *contexts;
}

void fuzz_handshake(size_t piece_bytes, std::string_view bytes) {
  constexpr size_t kMaxAnswerBytes = 8 * 1024;
  static const auto kServer = contexts_to_fuzz("");
  // In TLS 1.2 the second flight is not encrypted, so changes of it reach the parsers.
  static const auto kClient = contexts_to_fuzz("TLSv1.2");
  TlsStream stream(kServer);
  std::string out;
  if (piece_bytes % 2 == 1) {
    std::string hello;
    TlsStream(kClient, "127.0.0.1").handshake(hello);
    stream.feed(hello);
    CHECK(stream.handshake(out) == TlsStream::Handshake::kNeedsInput);
  }
  for (size_t fed = 0; fed < bytes.size();) {
    const std::string piece(bytes.substr(fed, piece_bytes == 0 ? bytes.size() : piece_bytes));
    stream.feed(piece);
    const TlsStream::Handshake state = stream.handshake(out);
    fed += piece.size();
    CHECK(state != TlsStream::Handshake::kDone);
    CHECK(ERR_peek_error() == 0 && out.size() <= kMaxAnswerBytes);
    if (state == TlsStream::Handshake::kFailed) {
      CHECK(*stream.error() != '\0');
      return;
    }
    CHECK(fed < TlsStream::kMaxHandshakeBytes && !stream.has_input());
  }
}

}  // namespace
}  // namespace kvorum::server

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls it by this name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  kvorum::server::fuzz_handshake(data[0], {reinterpret_cast<const char*>(data + 1), size - 1});
  return 0;
}
