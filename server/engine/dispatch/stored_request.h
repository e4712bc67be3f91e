// The keys and values of request ids in the system database. docs/internals/wal-format.md has the
// bytes. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kvorum::server {

// Each user has ids of its own: nobody gets another one's reply.
struct RequestKey {
  std::string_view user;
  uint64_t user_id = 0;  // Account::id()
  std::string_view id;
};
[[nodiscard]] std::string encode(const RequestKey& key);
// nullopt: it is another key of the system database.
[[nodiscard]] std::optional<RequestKey> decode_request_key(std::string_view key);

struct StoredRequest {
  [[nodiscard]] size_t encoded_bytes() const;

  uint64_t fingerprint = 0;
  uint8_t protocol = 0;               // the version of RESP
  std::optional<uint16_t> slot = {};  // of its keys, if one of several shards has run it
  std::string_view reply = {};
};
[[nodiscard]] std::string encode(const StoredRequest& request);
[[nodiscard]] std::optional<StoredRequest> decode_stored_request(std::string_view value);

}  // namespace kvorum::server
