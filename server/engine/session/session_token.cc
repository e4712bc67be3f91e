#include "server/engine/session/session_token.h"

#include <algorithm>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_format.h"
#include "base/text.h"
#include "storage/disk/crc32c.h"

namespace kvorum::server {

namespace {

// "k1-<cluster>-<term>-<lsn>-<checksum of all before it>", the numbers hexadecimal.
std::string session_token_text(uint64_t cluster, storage::Position position) {
  const std::string text =
      absl::StrFormat("k1-%x-%x-%x", cluster, position.term.value(), position.lsn.value());
  return absl::StrFormat("%s-%x", text, storage::crc32c(text));
}

}  // namespace

std::string replication_id_of(const storage::Incarnation& incarnation) {
  const std::string digits = absl::BytesToHexString(
      {reinterpret_cast<const char*>(incarnation.data()), incarnation.size()});
  return (digits + digits).substr(0, 40);
}

uint32_t cluster_number(const storage::Incarnation& incarnation) {
  return storage::crc32c({reinterpret_cast<const char*>(incarnation.data()), incarnation.size()});
}

std::string encode_token(const storage::Incarnation& incarnation, storage::Position position) {
  return session_token_text(cluster_number(incarnation), position);
}

absl::StatusOr<storage::Position> decode_token(const storage::Incarnation& incarnation,
                                               std::string_view token) {
  const absl::Status no_token =
      absl::InvalidArgumentError("invalid token: use one that CLIENT TOKEN has returned");
  constexpr size_t kMaxTokenBytes = 128, kTokenFields = 5;
  const auto fields = base::split(token.substr(0, kMaxTokenBytes), "-");
  if (fields.size() != kTokenFields) return no_token;
  const auto number = [&](size_t at) { return base::parse_hex<uint64_t>(fields[at]).value_or(0); };
  const uint64_t cluster = number(1);
  const storage::Position position{storage::Term{number(2)}, storage::Lsn{number(3)}};
  // Checks the prefix, the checksum and the spelling: a position has exactly one token.
  if (token != session_token_text(cluster, position)) return no_token;
  if (cluster != cluster_number(incarnation)) {
    return absl::FailedPreconditionError("the token is of another cluster");
  }
  return position;
}

}  // namespace kvorum::server
