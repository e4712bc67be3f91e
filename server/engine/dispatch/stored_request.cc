#include "server/engine/dispatch/stored_request.h"

#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/access/logins.h"
#include "storage/disk/sized_bytes.h"
#include "storage/keyspace/hash_slot.h"
#include "storage/keyspace/witness_keys.h"

namespace kvorum::server {

namespace {

using storage::kRequestOfDefaultUser;
using storage::kRequestOfNamedUser;

constexpr uint8_t kSlotFollows = 0x80;  // in the byte of the protocol

}  // namespace

std::string encode(const RequestKey& key) {
  return key.user == kDefaultUser
             ? base::concat(kRequestOfDefaultUser, key.id)
             : base::concat(kRequestOfNamedUser, key.user, " ", key.user_id, " ", key.id);
}

std::optional<RequestKey> decode_request_key(std::string_view key) {
  if (key.starts_with(kRequestOfDefaultUser))
    return RequestKey{kDefaultUser, 0, key.substr(kRequestOfDefaultUser.size())};
  if (!key.starts_with(kRequestOfNamedUser)) return std::nullopt;
  key.remove_prefix(kRequestOfNamedUser.size());
  const size_t first_blank = key.find(' '), second_blank = key.find(' ', first_blank + 1);
  if (second_blank == std::string_view::npos) return std::nullopt;
  const auto user_id =
      base::parse_integer<uint64_t>(key.substr(0, second_blank).substr(first_blank + 1));
  if (!user_id.has_value()) return std::nullopt;
  return RequestKey{key.substr(0, first_blank), *user_id, key.substr(second_blank + 1)};
}

size_t StoredRequest::encoded_bytes() const {
  return sizeof(fingerprint) + sizeof(protocol) + (slot.has_value() ? sizeof(*slot) : 0) +
         reply.size();
}

std::string encode(const StoredRequest& request) {
  std::string value;
  storage::append_little_endian(request.fingerprint, value);
  value += static_cast<char>(request.protocol | (request.slot.has_value() ? kSlotFollows : 0));
  if (request.slot.has_value()) storage::append_little_endian(*request.slot, value);
  base::append_long(value, request.reply);
  return value;
}

std::optional<StoredRequest> decode_stored_request(std::string_view value) {
  using storage::take_little_endian;
  StoredRequest request;
  if (!take_little_endian(value, request.fingerprint) ||
      !take_little_endian(value, request.protocol))
    return std::nullopt;
  if ((request.protocol & kSlotFollows) != 0) {
    request.protocol ^= kSlotFollows;
    uint16_t& slot = request.slot.emplace();
    if (!take_little_endian(value, slot) || slot >= storage::kHashSlots) return std::nullopt;
  }
  request.reply = value;
  return value.empty() ? std::nullopt : std::optional(request);
}

}  // namespace kvorum::server
