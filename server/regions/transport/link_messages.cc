#include "server/regions/transport/link_messages.h"

#include <utility>

namespace kvorum::server::link {

using storage::append_sized;
using storage::append_varint;
using storage::FieldReader;
using storage::VersionVector;

namespace {

// Leaves room for the stamps that follow.
constexpr uint64_t kHighestStamp = uint64_t{1} << 62;

void append_flag(bool flag, std::string& out) { append_varint(flag ? 1 : 0, out); }

void append_fields(const Hello& hello, std::string& out) {
  append_varint(hello.version, out);
  storage::append_id(hello.federation, out);
  append_varint(hello.id.value(), out);
  append_sized(hello.name, out);
  storage::append_id(hello.incarnation, out);
  append_varint(hello.term.value(), out);
  append_varint(hello.lot, out);
  append_flag(hello.has_users, out);
  if (hello.lacks_requirepass) append_flag(true, out);
}

Hello take_hello(FieldReader& fields) {
  Hello hello{.version = fields.number<uint32_t>(),
              .federation = fields.id(),
              .id = storage::RegionId{fields.number<uint16_t>()},
              .name = std::string(fields.text()),
              .incarnation = fields.id(),
              .term = storage::Term{fields.number()},
              .lot = fields.number(),
              .has_users = fields.flag()};
  if (fields.ok() && !fields.done()) hello.lacks_requirepass = fields.flag();
  fields.require(storage::is_region_name(hello.name));
  return hello;
}

void append_fields(const Refusal& refusal, std::string& out) {
  append_varint(static_cast<uint8_t>(refusal.cause), out);
  append_sized(refusal.text, out);
}

Refusal take_refusal(FieldReader& fields) {
  constexpr size_t kLongestText = 1024;
  return {
      static_cast<Refusal::Cause>(fields.number(static_cast<uint8_t>(Refusal::Cause::kRolledBack))),
      std::string(fields.text().substr(0, kLongestText))};
}

void append_fields(const Start& start, std::string& out) {
  append_varint(start.epoch, out);
  start.has.append_to(out);
  append_varint(start.direct.size(), out);
  for (const storage::RegionId id : start.direct) append_varint(id.value(), out);
}

Start take_start(FieldReader& fields) {
  Start start{.epoch = fields.number(), .has = VersionVector::take(fields)};
  for (size_t left = fields.number(storage::kMaxRegions); left > 0; --left) {
    start.direct.push_back(storage::take_region_id(fields));
  }
  return start;
}

void append_fields(const Records& records, std::string& out) {
  append_varint(records.epoch, out);
  append_varint(records.newest.value(), out);
  append_flag(records.behind, out);
  append_sized(records.entries, out);
}

Records take_records(FieldReader& fields) {
  return {fields.number(), storage::Hlc{fields.number(kHighestStamp)}, fields.flag(),
          fields.text()};
}

void append_fields(const Status& status, std::string& out) {
  status.committed.append_to(out);
  status.shown.append_to(out);
  append_varint(status.taken_bytes, out);
  append_varint(static_cast<uint64_t>(status.clocks.own_ms), out);
  append_varint(status.asks, out);
  append_varint(status.answers, out);
  if (status.clocks.agreed_ms != 0)
    append_varint(static_cast<uint64_t>(status.clocks.agreed_ms), out);
}

Status take_status(FieldReader& fields) {
  constexpr int64_t kLatestMs = int64_t{1} << 48;
  Status status{.committed = VersionVector::take(fields),
                .shown = VersionVector::take(fields),
                .taken_bytes = fields.number(),
                .clocks = {.own_ms = fields.number(kLatestMs)},
                .asks = fields.number(),
                .answers = fields.number()};
  if (fields.ok() && !fields.done()) {
    status.clocks.agreed_ms = fields.number(kLatestMs);
    fields.require(status.clocks.agreed_ms != 0);
  }
  return status;
}

void append_fields(const CopyPart& part, std::string& out) { append_sized(part.effects, out); }

void append_fields(const CopyEnd& end, std::string& out) {
  append_varint(end.cut.value(), out);
  append_sized(storage::encode(end.table), out);
  append_sized(storage::encode(end.progress), out);
  append_sized(storage::encode(end.mark), out);
}

CopyEnd take_copy_end(FieldReader& fields) {
  const storage::Hlc cut{fields.number(kHighestStamp)};
  auto table = storage::decode_region_table(fields.text());
  auto progress = storage::decode_region_progress(fields.text());
  auto mark = storage::decode_region_mark(fields.text());
  if (!table.has_value() || !progress.has_value() || !mark.has_value()) {
    fields.require(false);
    return {};
  }
  return {cut, *std::move(table), *std::move(progress), *std::move(mark)};
}

void append_fields(const Check& check, std::string& out) {
  append_flag(check.is_answer, out);
  check.has.append_to(out);
  append_varint(check.keys.size(), out);
  for (const Check::Key& key : check.keys) {
    append_varint(key.database, out);
    append_sized(key.name, out);
    append_varint(key.digest, out);
  }
}

Check take_check(FieldReader& fields) {
  Check check{.is_answer = fields.flag(), .has = VersionVector::take(fields)};
  for (auto left = fields.number<uint16_t>(); left > 0 && fields.ok(); --left) {
    check.keys.push_back({fields.number<uint8_t>(storage::kLowDatabases - 1),
                          std::string(fields.text()), fields.number()});
  }
  return check;
}

void append_fields(const Notice& notice, std::string& out) {
  append_varint(notice.origin.value(), out);
  append_varint(notice.term.value(), out);
  append_varint(notice.number, out);
  append_varint(notice.reached.size(), out);
  for (const storage::RegionId id : notice.reached) append_varint(id.value(), out);
  append_varint(notice.version, out);
  append_varint(notice.limit_bytes, out);
  append_flag(notice.ranks_by_use, out);
  append_varint(notice.uses.size(), out);
  for (const Notice::Use& use : notice.uses) {
    append_varint(use.database, out);
    append_varint(use.frequency, out);
    append_flag(use.raised, out);
    append_sized(use.key, out);
  }
}

Notice take_notice(FieldReader& fields) {
  Notice notice{.origin = storage::take_region_id(fields),
                .term = storage::Term{fields.number()},
                .number = fields.number()};
  for (size_t left = fields.number(storage::kMaxRegions); left > 0; --left) {
    notice.reached.push_back(storage::take_region_id(fields));
  }
  notice.version = fields.number<uint32_t>();
  notice.limit_bytes = fields.number();
  notice.ranks_by_use = fields.flag();
  for (auto left = fields.number<uint16_t>(); left > 0 && fields.ok(); --left) {
    notice.uses.push_back({fields.number<uint8_t>(storage::kLowDatabases - 1),
                           fields.number<uint8_t>(), fields.flag(), fields.text()});
  }
  return notice;
}

// `kind`: the index in Message.
Message take_message(size_t kind, FieldReader& fields) {
  switch (kind) {
    case 0:
      return take_hello(fields);
    case 1:
      return take_refusal(fields);
    case 2:
      return take_start(fields);
    case 3:
      return take_records(fields);
    case 4:
      return take_status(fields);
    case 5:
      return CopyPart{fields.text()};
    case 6:
      return take_copy_end(fields);
    case 7:
      return take_check(fields);
    default:
      return take_notice(fields);
  }
}

}  // namespace

std::string encode(const Message& message) {
  std::string out;
  append_varint(message.index(), out);
  std::visit([&out](const auto& each) { append_fields(each, out); }, message);
  return out;
}

std::optional<Message> decode(std::string_view bytes) {
  FieldReader fields(bytes);
  Message message = take_message(fields.number(std::variant_size_v<Message> - 1), fields);
  // A later build may add fields to its Hello.
  const bool whole = std::holds_alternative<Hello>(message) ? fields.ok() : fields.done();
  return whole ? std::optional(std::move(message)) : std::nullopt;
}

}  // namespace kvorum::server::link
