#include "server/shards/exchange/unconfirmed_messages.h"

#include <cstddef>

#include "storage/regions/fields.h"

namespace kvorum::server {

std::string encode_unconfirmed(const UnconfirmedMessages& unconfirmed) {
  std::string out;
  storage::append_varint(unconfirmed.term.value(), out);
  storage::append_varint(static_cast<uint64_t>(unconfirmed.unix_ms), out);
  storage::append_varint(unconfirmed.messages.size(), out);
  for (const std::string& message : unconfirmed.messages) storage::append_sized(message, out);
  storage::append_varint(unconfirmed.receivers.size(), out);
  for (const UnconfirmedMessages::Receiver& receiver : unconfirmed.receivers) {
    storage::append_id(receiver.shard, out);
    storage::append_varint(receiver.lacks_earlier ? 1 : 0, out);
    storage::append_varint(receiver.confirmed, out);
  }
  for (const int64_t age_us : unconfirmed.ages_us)
    storage::append_varint(static_cast<uint64_t>(age_us), out);
  return out;
}

std::optional<UnconfirmedMessages> decode_unconfirmed(std::string_view bytes) {
  storage::FieldReader fields(bytes);
  UnconfirmedMessages unconfirmed{storage::Term{fields.number()},
                                  fields.number<int64_t>(INT64_MAX / 2)};
  for (uint64_t left = fields.number(); left > 0 && fields.ok(); --left)
    unconfirmed.messages.emplace_back(fields.text());
  for (size_t left = fields.number(storage::kMaxShards); left > 0 && fields.ok(); --left) {
    unconfirmed.receivers.push_back(
        {fields.id(), fields.flag(), fields.number<uint64_t>(unconfirmed.messages.size())});
  }
  while (!fields.rest().empty() && unconfirmed.ages_us.size() < unconfirmed.messages.size())
    unconfirmed.ages_us.push_back(fields.number<int64_t>(INT64_MAX / 32));
  if (!fields.ok()) return std::nullopt;
  return unconfirmed;
}

}  // namespace kvorum::server
