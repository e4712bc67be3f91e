#include "server/cluster/wire/packed_messages.h"

#include "storage/disk/sized_bytes.h"

namespace kvorum::server::peer {

std::string text_of(const Gap& gap) {
  std::string text;
  storage::append_varint(gap.node.value(), text);
  storage::append_varint(static_cast<uint64_t>(gap.age_us), text);
  return text;
}

std::optional<Gap> gap_in(const PackedMessage& message) {
  std::string_view rest = message.text;
  uint64_t node = 0, age_us = 0;
  if (message.channel != Gap::kChannel || !storage::take_varint(rest, node) ||
      !storage::take_varint(rest, age_us) || node > storage::NodeId::max().value() ||
      age_us > INT64_MAX / 8) {
    return std::nullopt;
  }
  return Gap{storage::NodeId{static_cast<storage::NodeId::rep>(node)},
             static_cast<int64_t>(age_us)};
}

void append_message(const PackedMessage& message, std::string& out) {
  for (const uint64_t number :
       {message.record.term.value(), message.record.lsn.value(), uint64_t{message.number},
        message.id.publisher, message.id.serial, uint64_t{message.id.index}}) {
    storage::append_varint(number, out);
  }
  storage::append_sized(message.channel, out);
  storage::append_sized(message.text, out);
}

bool take_message(std::string_view& bytes, PackedMessage& message) {
  uint64_t term = 0, lsn = 0, number = 0, index = 0;
  std::string_view rest = bytes;
  for (uint64_t* field :
       {&term, &lsn, &number, &message.id.publisher, &message.id.serial, &index}) {
    if (!storage::take_varint(rest, *field)) return false;
  }
  if (number > UINT32_MAX || index > UINT32_MAX) return false;
  if (!storage::take_sized(rest, message.channel) || !storage::take_sized(rest, message.text)) {
    return false;
  }
  message.record = {storage::Term{term}, storage::Lsn{lsn}};
  message.number = static_cast<uint32_t>(number);
  message.id.index = static_cast<uint32_t>(index);
  bytes = rest;
  return true;
}

}  // namespace kvorum::server::peer
