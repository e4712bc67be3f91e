#include "server/cluster/links/challenge.h"

#include <nettle/hmac.h>

#include <array>
#include <cstdint>

#include "base/secret.h"
#include "base/text.h"
#include "server/cluster/wire/peer_fields.h"
#include "server/cluster/wire/peer_words.h"

namespace kvorum::server::peer {
namespace {

constexpr size_t kNonceDigits = 32, kMacDigits = 2 * SHA256_DIGEST_SIZE;

// Each kind of proof has a label of its own, so that none can be sent back as another.
constexpr std::string_view kDiallerLabel = "kvorum dialler";
constexpr std::string_view kAnswerLabel = "kvorum answer";
constexpr std::string_view kRefusalLabel = "kvorum refusal";
constexpr std::string_view kRepeatedLabel = "kvorum again";

const uint8_t* bytes_of(std::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}

std::string_view secret_field(resp::Arguments hello) {
  return hello.size() > kHelloSecretAt ? hello[kHelloSecretAt] : std::string_view();
}

// The HELLO as it came, with an empty secret: what encode_without_secret() gives its sender. So the
// proof also covers fields that only a later version knows. REQUIRES: it has a secret field.
std::string claims_in(resp::Arguments hello) {
  FieldWriter out(kHello, hello.size() - kHelloVersionAt);
  for (size_t i = kHelloVersionAt; i < hello.size(); ++i)
    out.bytes(i == kHelloSecretAt ? "" : hello[i]);
  return out.take();
}

}  // namespace

std::string mac(std::string_view secret, std::initializer_list<std::string_view> parts) {
  std::string text;
  for (const std::string_view part : parts) text += base::concat(part.size(), ":", part);
  hmac_sha256_ctx context{};
  hmac_sha256_set_key(&context, secret.size(), bytes_of(secret));
  hmac_sha256_update(&context, text.size(), bytes_of(text));
  std::array<uint8_t, SHA256_DIGEST_SIZE> digest{};
  hmac_sha256_digest(&context, digest.size(), digest.data());
  std::string digits;
  for (const uint8_t byte : digest) digits += hex(uint64_t{byte}).substr(14);
  return digits;
}

std::string draw_nonce(Host& host) {
  const uint64_t first = host.random();
  return hex(first) + hex(host.random());
}

bool asks_for_challenge(resp::Arguments hello) {
  return hello.size() > kHelloVersionAt &&
         base::parse_integer<uint32_t>(hello[kHelloVersionAt]).has_value() &&
         secret_field(hello).empty();
}

std::string repeated_proof(std::string_view secret, std::string_view nonce, storage::NodeId prover,
                           storage::NodeId asker) {
  return mac(secret, {kRepeatedLabel, nonce, std::to_string(prover.value()),
                      std::to_string(asker.value())});
}

Proof::Proof(std::string_view secret, storage::NodeId dialled, std::string_view challenge,
             std::string_view nonce, std::string_view claims)
    : secret_(secret), dialled_(dialled) {
  const std::string node = std::to_string(dialled.value());
  field_ = base::concat(node, " ", nonce, " ",
                        mac(secret_, {kDiallerLabel, challenge, nonce, node, claims}));
}

Proof Proof::make(const Hello& ours, storage::NodeId dialled, std::string_view challenge,
                  std::string_view nonce) {
  return {ours.secret, dialled, challenge, nonce, encode_without_secret(ours)};
}

std::optional<Proof> Proof::check(std::string_view secret, std::string_view challenge,
                                  resp::Arguments hello) {
  const std::string_view given = secret_field(hello);
  const size_t blank = given.find(' ');
  const auto dialled = base::parse_integer<uint16_t>(given.substr(0, blank));
  if (blank == std::string_view::npos || !dialled.has_value()) return std::nullopt;
  Proof right(secret, storage::NodeId{*dialled}, challenge, given.substr(blank + 1, kNonceDigits),
              claims_in(hello));
  if (!base::same_secret(given, right.field_)) return std::nullopt;
  return right;
}

std::string Proof::answer(Hello ours) const {
  ours.secret = mac(secret_, {kAnswerLabel, field_, encode_without_secret(ours)});
  return encode(ours);
}

bool Proof::proves_answer(resp::Arguments answer) const {
  const std::string_view given = secret_field(answer);
  return !given.empty() &&
         base::same_secret(given, mac(secret_, {kAnswerLabel, field_, claims_in(answer)}));
}

std::string Proof::refusal(std::string_view error) const {
  return base::concat(error, " ", mac(secret_, {kRefusalLabel, field_, error}));
}

std::optional<std::string_view> Proof::proven_refusal(std::string_view line) const {
  if (line.size() <= kMacDigits) return std::nullopt;
  const std::string_view error = line.substr(0, line.size() - kMacDigits - 1);
  if (!base::same_secret(line, refusal(error))) return std::nullopt;
  return error;
}

}  // namespace kvorum::server::peer
