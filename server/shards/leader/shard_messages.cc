#include "server/shards/leader/shard_messages.h"

#include <utility>

namespace kvorum::server::shard_link {

namespace {

using storage::append_sized;
using storage::append_varint;
using storage::FieldReader;

storage::ShardMap read_map(FieldReader& fields) {
  std::optional<storage::ShardMap> map = storage::decode_shard_map(fields.text());
  fields.require(map.has_value());
  return std::move(map).value_or(storage::ShardMap());
}

void append(const Unknown&, std::string&) {}

void append(const Status& status, std::string& out) {
  append_shard(status.sender, out);
  append_varint(status.map.has_value() ? 1 : 0, out);
  if (status.map.has_value()) append_sized(storage::encode(*status.map), out);
}

Status read_status(FieldReader& fields) {
  Status status{read_shard(fields), std::nullopt};
  if (!fields.flag()) return status;
  const storage::ShardMap& map = status.map.emplace(read_map(fields));
  fields.require(fields.ok() && (map.stopped() || map.shards[map.self].id == status.sender.id));
  return status;
}

void append(const Figures& figures, std::string& out) {
  append_varint(figures.keys, out);
  append_varint(figures.memory_bytes, out);
}

void append(const Offer& offer, std::string& out) {
  append_varint(offer.number, out);
  append_varint(offer.only_check ? 1 : 0, out);
  storage::append_id(offer.replaces, out);
  append_sized(storage::encode(offer.map), out);
}

void append(const Answer& answer, std::string& out) {
  append_varint(answer.number, out);
  append_sized(answer.obstacle, out);
}

void append(const Published& published, std::string& out) {
  append_sized(published.channel, out);
  append_sized(published.text, out);
  append_varint(published.id.publisher, out);
  append_varint(published.id.serial, out);
  append_varint(published.id.index, out);
}

void append(const Question& question, std::string& out) { append_varint(question.number, out); }

Message read_message(FieldReader& fields) {
  switch (fields.number()) {
    case 1:
      return read_status(fields);
    case 2:
      return Figures{fields.number(), fields.number()};
    case 3:
      return Offer{fields.number(), fields.flag(), fields.id(), read_map(fields)};
    case 4:
      return Answer{fields.number(), std::string(fields.text())};
    case 5:
      return Published{std::string(fields.text()),
                       std::string(fields.text()),
                       {fields.number(), fields.number(), fields.number<uint32_t>()}};
    case 6:
      return Question{fields.number()};
    default:
      return Unknown();
  }
}

}  // namespace

std::string encode(const Message& message) {
  std::string out(1, static_cast<char>(message.index()));
  std::visit([&](const auto& each) { append(each, out); }, message);
  return out;
}

std::optional<Message> decode(std::string_view bytes) {
  FieldReader fields(bytes);
  Message message = read_message(fields);
  return fields.ok() ? std::optional(std::move(message)) : std::nullopt;
}

}  // namespace kvorum::server::shard_link
