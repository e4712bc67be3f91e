#include "server/cluster/wire/packed_messages.h"

#include "storage/disk/sized_bytes.h"

namespace kvorum::server::peer {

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
