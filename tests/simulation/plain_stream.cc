// Reads the rows as docs/internals/wal-format.md, "Streams", describes them, and not with the
// server's code.
#include "tests/simulation/plain_stream.h"

#include "base/check.h"
#include "base/text.h"
#include "storage/disk/byte_order.h"
#include "storage/values/row.h"
#include "tests/simulation/command_model.h"

namespace kvorum::simulation {

namespace {

// What is left of a row's name or value.
struct StreamBytes {
  std::string_view rest;

  std::string_view bytes(size_t count) {
    CHECK(count <= rest.size());
    return std::exchange(rest, rest.substr(count)).substr(0, count);
  }
  uint8_t byte() { return static_cast<uint8_t>(bytes(1)[0]); }
  uint64_t varint() {
    uint64_t number = 0;
    CHECK(storage::take_varint(rest, number));
    return number;
  }
  uint64_t ordered_number() {
    uint64_t number = 0;
    for (int count = byte(); count > 0; --count) number = number << 8 | byte();
    return number;
  }
  std::string_view string() { return bytes(varint()); }
  PlainId id_in_value() { return {varint(), varint()}; }
  PlainId id_in_name() { return {ordered_number(), ordered_number()}; }
};

void add_stream_row(StreamBytes name, StreamBytes value, PlainStream& stream) {
  constexpr uint8_t kHead = 0, kEntry = 1, kGroup = 3, kConsumer = 4, kPending = 5,
                    kIdempotence = 6, kToken = 7;
  const uint8_t part = name.byte();
  if (part == kHead) {
    stream.exists = true;
    stream.last_id = value.id_in_value();
    value.id_in_value();  // the highest that was deleted
    stream.entries_added = value.varint();
  } else if (part == kEntry) {
    std::string& words = stream.entries[name.id_in_name()];
    for (uint64_t count = value.varint(); count > 0; --count) append_word(words, value.string());
  } else if (part == kGroup) {
    stream.groups[std::string(name.rest)].last_delivered = value.id_in_value();
  } else if (part == kConsumer || part == kPending) {
    // A row that outlives its group brings the group back here, which no command explains.
    PlainGroup& group = stream.groups[std::string(name.string())];
    if (part == kConsumer) return;
    constexpr uint64_t kReleased = uint64_t{1} << 63;
    const uint64_t time = value.varint();
    const uint64_t deliveries = value.varint();
    group.pending[name.id_in_name()] = {std::string(value.rest), deliveries,
                                        time > kReleased ? time - kReleased : 0, time};
  } else if (part == kIdempotence) {
    for (int i = 0; i < 3; ++i) value.varint();  // two limits, and the tokens ever added
    stream.duplicates = value.varint();
  } else if (part == kToken) {
    const std::string producer(name.string());
    stream.tokens[{producer, std::string(name.rest)}] = value.id_in_value();
  }
}

}  // namespace

PlainStream parse_plain_stream(std::string_view value) {
  PlainStream stream;
  for (storage::Row row; !value.empty();) {
    CHECK(storage::take_row(value, storage::RowTail::kValue, row));
    add_stream_row({row.name}, {row.value}, stream);
  }
  return stream;
}

PlainId parse_plain_id(const std::string& text) {
  return {std::stoull(text), std::stoull(text.substr(text.find('-') + 1))};
}

std::string print_plain_id(PlainId id) { return base::concat(id.first, "-", id.second); }

}  // namespace kvorum::simulation
