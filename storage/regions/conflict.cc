#include "storage/regions/conflict.h"

#include "storage/keyspace/effect.h"
#include "storage/values/collection.h"

namespace kvorum::storage {

std::string encode(const Conflict& conflict) {
  std::string out;
  append_varint(conflict.database, out);
  append_sized(conflict.key, out);
  append_varint(conflict.element.has_value() ? 1 : 0, out);
  if (conflict.element.has_value()) append_sized(*conflict.element, out);
  for (const RegionStamp& stamp : {conflict.loser, conflict.winner}) {
    append_hlc(stamp.hlc, out);
    append_varint(stamp.region.value(), out);
  }
  append_varint(conflict.type.has_value() ? 1 + static_cast<uint64_t>(*conflict.type) : 0, out);
  append_sized(conflict.value, out);
  append_varint(conflict.truncated ? 1 : 0, out);
  return out;
}

std::optional<Conflict> decode_conflict(std::string_view bytes) {
  FieldReader fields(bytes);
  Conflict conflict;
  conflict.database = fields.number<uint8_t>(kLowDatabases - 1);
  conflict.key = fields.text();
  if (fields.flag()) conflict.element = fields.text();
  for (RegionStamp* stamp : {&conflict.loser, &conflict.winner}) {
    *stamp = {fields.hlc(), RegionId{fields.number<uint16_t>()}};
  }
  const auto type = fields.number<uint8_t>(1 + static_cast<uint8_t>(ValueType::kSortedSet));
  if (type != 0) conflict.type = static_cast<ValueType>(type - 1);
  conflict.value = fields.text();
  conflict.truncated = fields.flag();
  fields.require(conflict.value.empty() ||
                 (conflict.type.has_value() && (*conflict.type == ValueType::kString ||
                                                are_rows(*conflict.type, conflict.value))));
  return fields.done() ? std::optional(conflict) : std::nullopt;
}

}  // namespace kvorum::storage
