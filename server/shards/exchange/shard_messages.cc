#include "server/shards/exchange/shard_messages.h"

#include <utility>

#include "base/long_work.h"
#include "server/engine/access/user_files.h"
#include "server/engine/script_numbers.h"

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

SettingValues read_settings(FieldReader& fields, bool of_users = false) {
  const std::string_view bytes = fields.text();
  auto values = of_users && !bytes.empty() ? unpack_users(bytes) : unpack_settings(bytes);
  fields.require(values.has_value());
  return std::move(values).value_or(SettingValues());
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
  append_varint(figures.copied_percent, out);
  append_varint(figures.seconds_left, out);
  for (const std::string& digest : figures.settings) append_sized(digest, out);
}

Figures read_figures(FieldReader& fields) {
  Figures figures{fields.number(), fields.number(), fields.number<uint8_t>(100),
                  fields.number<uint32_t>()};
  for (std::string& digest : figures.settings) {
    if (&digest != &figures.settings.back() || !fields.rest().empty()) digest = fields.text();
  }
  return figures;
}

void append(const Offer& offer, std::string& out) {
  append_varint(offer.number, out);
  append_varint(offer.only_check ? 1 : 0, out);
  storage::append_id(offer.replaces, out);
  append_sized(storage::encode(offer.map), out);
  append_varint(offer.drops_keys ? 1 : 0, out);
}

void append(const Answer& answer, std::string& out) {
  append_varint(answer.number, out);
  append_sized(answer.obstacle, out);
  append_varint(answer.is_temporary ? 1 : 0, out);
}

void append(const Published& published, std::string& out) {
  append_sized(published.channel, out);
  append_sized(published.text, out);
  append_varint(published.id.publisher, out);
  append_varint(published.id.serial, out);
  append_varint(published.id.index, out);
  append_delay(published.delay_us, out);
}

void append(const Missed& missed, std::string& out) {
  append_varint(static_cast<uint64_t>(missed.age_us), out);
}

void append(const Question& question, std::string& out) { append_varint(question.number, out); }

void append_needs(const Needs& needs, std::string& out) {
  append_varint(needs.version, out);
  append_varint(static_cast<uint64_t>(needs.time_ms), out);
  append_varint(static_cast<uint64_t>(needs.delay_ms), out);
  for (const std::vector<std::string>* names : {&needs.users, &needs.libraries}) {
    append_varint(names->size(), out);
    for (const std::string& name : *names) append_sized(name, out);
  }
  append_sized(pack_settings(needs.rules), out);
  append_sized(pack_settings(needs.digests), out);
  append_sized(needs.shortest_numbers ? kShortestNumbers : "", out);
  append_varint(static_cast<uint8_t>(needs.most_eviction), out);
  append_varint(needs.indexes, out);
}

Needs read_needs(FieldReader& fields) {
  Needs needs{fields.number<uint32_t>(), fields.number<int64_t>(INT64_MAX / 2),
              fields.number<int32_t>()};
  for (std::vector<std::string>* names : {&needs.users, &needs.libraries}) {
    for (uint64_t left = fields.number(); left > 0 && fields.ok(); --left)
      names->emplace_back(fields.text());
  }
  needs.rules = read_settings(fields, /*of_users=*/true);
  needs.digests = read_settings(fields);
  needs.shortest_numbers = fields.text() == kShortestNumbers;
  needs.most_eviction =
      storage::EvictionScope{fields.number(static_cast<uint8_t>(needs.most_eviction))};
  if (!fields.rest().empty()) needs.indexes = fields.number();
  return needs;
}

void append(const MoveBegin& begin, std::string& out) {
  append_varint(begin.attempt, out);
  append_needs(begin.needs, out);
}

void append(const MovePart& part, std::string& out) {
  append_varint(part.attempt, out);
  append_varint(part.effects.size(), out);
  base::append_long(out, part.effects);
}

void append(const MoveEnd& end, std::string& out) {
  append_varint(end.attempt, out);
  append_varint(end.keys, out);
  append_needs(end.needs, out);
}

void append(const MoveProgress& progress, std::string& out) {
  append_varint(progress.attempt, out);
  append_varint(progress.durable_bytes, out);
}

void append(const MoveRefusal& refusal, std::string& out) {
  append_varint(refusal.attempt, out);
  append_sized(refusal.failure.reason, out);
  append_varint(refusal.failure.is_final ? 1 : 0, out);
  append_varint(refusal.failure.half_may_fit ? 1 : 0, out);
}

void append(const Order& order, std::string& out) {
  append_varint(order.number, out);
  storage::append_id(order.deployment, out);
  append_varint(static_cast<uint8_t>(order.kind), out);
  append_sized(order.path, out);
  append_varint(order.moves.size(), out);
  for (const Order::Move& move : order.moves) {
    storage::append_id(move.receiver, out);
    storage::append_slots(move.slots, out);
  }
  append_varint(order.drains ? 1 : 0, out);
  const auto& [users, functions, options, replication] = order.settings;
  for (const SettingValues* part : {&users, &functions, &options, &replication})
    append_sized(pack_settings(*part), out);
  append_sized(order.indexes, out);
}

Order read_order(FieldReader& fields) {
  Order order{fields.number(), fields.id(), Order::Kind{fields.number<uint8_t>()},
              std::string(fields.text())};
  for (size_t left = fields.number(storage::kMaxQueuedMoves); left > 0 && fields.ok(); --left)
    order.moves.push_back({fields.id(), read_slots(fields)});
  order.drains = fields.flag();
  order.settings = {read_settings(fields, /*of_users=*/true), read_settings(fields),
                    read_settings(fields), read_settings(fields)};
  if (!fields.rest().empty()) order.indexes = base::copy_of_long(fields.text());
  const bool aligns = order.kind == Order::Kind::kAlign || order.kind == Order::Kind::kWelcome;
  fields.require(!aligns || !order.settings.users.empty());
  return order;
}

void append(const ChangedUsers& changed, std::string& out) {
  append_user_histories(changed.histories, out);
  append_sized(pack_settings(changed.rules), out);
}

void append(const PartRequest& request, std::string& out) {
  append_varint(request.call, out);
  append_varint(std::to_underlying(request.kind), out);
  if (request.kind != PartRequest::Kind::kRun) return;
  const PartCommand& command = request.command;
  append_varint(command.words.size(), out);
  for (base::LongLoop loop; const std::string& word : command.words) {
    append_sized(word, out);
    loop.step_over(word.size());
  }
  append_sized(command.user, out);
  append_varint(command.protocol == resp::Protocol::kResp3 ? 1 : 0, out);
  append_varint(command.no_touch ? 1 : 0, out);
  append_varint(static_cast<uint64_t>(command.options.defaults.dialect), out);
  append_varint(std::to_underlying(command.options.defaults.scoring), out);
  append_varint(command.options.defaults.timeout_ms, out);
  append_varint(command.options.defaults.shortest_affix, out);
  append_sized(command.options.counts, out);
  append_varint(command.options.page_bytes, out);
  append_varint(command.options.only_checks ? 1 : 0, out);
}

PartRequest read_part_request(FieldReader& fields) {
  using Kind = PartRequest::Kind;
  PartRequest request{fields.number(), Kind{fields.number(std::to_underlying(Kind::kLock))}};
  if (request.kind != Kind::kRun) return request;
  PartCommand& command = request.command;
  base::LongLoop loop;
  for (size_t left = fields.number(); left > 0 && fields.ok(); --left)
    loop.step_over(command.words.emplace_back(fields.text()).size());
  fields.require(command.words.size() >= 2);
  command.user = fields.text();
  command.protocol = fields.flag() ? resp::Protocol::kResp3 : resp::Protocol::kResp2;
  command.no_touch = fields.flag();
  command.options.defaults = {
      fields.number(4),
      search::Scoring{fields.number(std::to_underlying(search::Scoring::kDocScore))},
      fields.number(), fields.number()};
  command.options.counts = fields.text();
  command.options.page_bytes = fields.number();
  command.options.only_checks = fields.flag();
  return request;
}

void append(const PartReply& reply, std::string& out) {
  append_varint(reply.call, out);
  append_varint(std::to_underlying(reply.outcome), out);
  append_varint(reply.slots.size(), out);
  for (const auto [first, last] : reply.slots) {
    append_varint(first, out);
    append_varint(last - first, out);
  }
  append_varint(reply.digest, out);
  append_sized(reply.bytes, out);
  append_varint(reply.has_more_pieces ? 1 : 0, out);
}

PartReply read_part_reply(FieldReader& fields) {
  PartReply reply{fields.number(),
                  PartOutcome{fields.number(std::to_underlying(PartOutcome::kAlreadyApplied))}};
  for (size_t left = fields.number(storage::kHashSlots); left > 0 && fields.ok(); --left) {
    const size_t first = fields.number(storage::kHashSlots - 1);
    reply.slots.push_back({first, first + fields.number(storage::kHashSlots - 1 - first)});
  }
  reply.digest = fields.number();
  reply.bytes = fields.text();
  reply.has_more_pieces = fields.flag();
  return reply;
}

Message read_message(FieldReader& fields) {
  switch (fields.number()) {
    case 1:
      return read_status(fields);
    case 2:
      return read_figures(fields);
    case 3:
      return Offer{fields.number(), fields.flag(), fields.id(), read_map(fields), fields.flag()};
    case 4:
      return Answer{fields.number(), std::string(fields.text()), fields.flag()};
    case 5:
      return Published{std::string(fields.text()),
                       std::string(fields.text()),
                       {fields.number(), fields.number(), fields.number<uint32_t>()},
                       fields.rest().empty() ? 0 : fields.number<int64_t>(INT64_MAX / 16)};
    case 6:
      return Question{fields.number()};
    case 7:
      return MoveBegin{fields.number(), read_needs(fields)};
    case 8:
      return MovePart{fields.number(), base::copy_of_long(fields.text())};
    case 9:
      return MoveEnd{fields.number(), fields.number(), read_needs(fields)};
    case 10:
      return MoveProgress{fields.number(), fields.number()};
    case 11:
      return MoveRefusal{fields.number(),
                         {std::string(fields.text()), fields.flag(), fields.flag()}};
    case 12:
      return read_order(fields);
    case 13:
      return ChangedUsers{read_user_histories(fields), read_settings(fields)};
    case 14:
      return Missed{fields.number<int64_t>(INT64_MAX / 4)};
    case 15:
      return read_part_request(fields);
    case 16:
      return read_part_reply(fields);
    default:
      return Unknown();
  }
}

}  // namespace

void append_delay(int64_t delay_us, std::string& published) {
  if (delay_us > 0) storage::append_varint(static_cast<uint64_t>(delay_us), published);
}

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
