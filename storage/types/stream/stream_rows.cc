#include "storage/types/stream/stream_rows.h"

#include <bit>
#include <cstring>

#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/sized_bytes.h"

namespace kvorum::storage {

namespace {

// Some numbers as varints, without an allocation.
template <size_t kCount>
class Varints {
 public:
  explicit Varints(const uint64_t (&numbers)[kCount]) {
    char* end = bytes_;
    for (const uint64_t number : numbers) end = store_varint(end, number);
    size_ = static_cast<size_t>(end - bytes_);
  }
  [[nodiscard]] std::string_view view() const { return {bytes_, size_}; }

 private:
  char bytes_[kCount * kMaxVarintBytes];
  size_t size_;
};

template <typename... Numbers>
bool take_varints(std::string_view& bytes, Numbers&... numbers) {
  return (take_varint(bytes, numbers) && ...);
}

template <typename... Numbers>
bool are_varints(std::string_view bytes, Numbers&... numbers) {
  return take_varints(bytes, numbers...) && bytes.empty();
}

// The number of bytes, then these, the highest first: short, and ordered as the numbers are.
// REQUIRES: room for the longest number.
char* store_ordered(char* to, uint64_t number) {
  const int size = (static_cast<int>(std::bit_width(number)) + 7) / 8;
  *to++ = static_cast<char>(size);
  if (size != 0) store_little_endian(to, std::byteswap(number << (64 - 8 * size)));
  return to + size;
}

bool take_ordered(std::string_view& bytes, uint64_t& number) {
  if (bytes.empty()) return false;
  const size_t size = static_cast<uint8_t>(bytes.front());
  if (size > sizeof(number) || size >= bytes.size() || (size > 0 && bytes[1] == 0)) return false;
  uint64_t result = 0;
  for (size_t i = 1; i <= size; ++i) result = result << 8 | static_cast<uint8_t>(bytes[i]);
  number = result;
  bytes.remove_prefix(1 + size);
  return true;
}

void append_ordered(uint64_t number, std::string& out) {
  char bytes[1 + sizeof(uint64_t)];
  out.append(bytes, store_ordered(bytes, number));
}

bool take_ordered_id(std::string_view& bytes, StreamId& id) {
  return take_ordered(bytes, id.ms) && take_ordered(bytes, id.sequence);
}

bool is_ordered_id(std::string_view bytes, StreamId& id) {
  return take_ordered_id(bytes, id) && bytes.empty();
}

// A pending entry's row has one number for its time or, if it is released, its place.
constexpr uint64_t kReleasedBit = kMaxStreamTimeMs + 1;

uint64_t time_or_place(const StreamPending& pending) {
  return pending.released != 0 ? kReleasedBit | pending.released : pending.delivered_ms;
}

// A row with a consumer is not released, whatever its number: RESTORE of earlier builds could store
// a negative time.
void set_time_or_place(uint64_t number, StreamPending& pending) {
  const bool released = number > kReleasedBit && pending.consumer.empty();
  pending.released = released ? number - kReleasedBit : 0;
  pending.delivered_ms = released ? 0 : number;
}

std::string part_name(StreamPart part, std::initializer_list<std::string_view> owners,
                      std::string_view rest) {
  std::string name(1, static_cast<char>(part));
  for (const std::string_view owner : owners) append_sized(owner, name);
  base::append_long(name, rest);
  return name;
}

std::string part_name(StreamPart part, std::initializer_list<std::string_view> owners,
                      StreamId id) {
  char bytes[2 * (1 + sizeof(uint64_t))];
  const char* end = store_ordered(store_ordered(bytes, id.ms), id.sequence);
  return part_name(part, owners, std::string_view(bytes, static_cast<size_t>(end - bytes)));
}

template <size_t kCount>
void append_row_of_numbers(std::string_view name, const uint64_t (&numbers)[kCount],
                           std::string& out) {
  append_row({.name = name, .value = Varints<kCount>(numbers).view()}, RowTail::kValue, out);
}

constexpr size_t kMaxEntryNameBytes = 1 + 2 * (1 + sizeof(uint64_t));

char* store_entry_name(char* to, StreamId id) {
  *to = static_cast<char>(StreamPart::kEntry);
  return store_ordered(store_ordered(to + 1, id.ms), id.sequence);
}

// Most words are short, and a call would cost more than the copying.
inline char* store_sized_word(char* to, std::string_view word) {
  const size_t size = word.size();
  to = store_varint(to, size);
  const auto copy_ends = [&](size_t bytes) {
    std::memcpy(to, word.data(), bytes);
    std::memcpy(to + size - bytes, word.data() + size - bytes, bytes);
  };
  if (size >= 8 && size <= 16) {
    copy_ends(8);
  } else if (size >= 4 && size < 8) {
    copy_ends(4);
  } else {
    word.copy(to, size);
  }
  return to + size;
}

template <typename Entry>
void append_entry_row(const Entry& entry, uint64_t words, std::string& out) {
  uint64_t value_bytes = varint_size(words);
  entry.visit_words([&value_bytes](std::string_view word) {
    value_bytes += (word.size() < 0x80 ? 1 : varint_size(word.size())) + word.size();
  });
  // A short row is appended at once, a long one word by word.
  constexpr size_t kShortBytes = 512;
  char row[1 + kMaxEntryNameBytes + 2 * kMaxVarintBytes + kShortBytes];
  char* end = store_entry_name(row + 1, entry.id);
  row[0] = static_cast<char>(end - row - 1);
  end = store_varint(store_varint(end, value_bytes), words);
  if (value_bytes <= kShortBytes) {
    entry.visit_words([&end](std::string_view word) { end = store_sized_word(end, word); });
    return base::append_long(out, {row, end});
  }
  base::append_long(out, {row, end});
  base::LongLoop loop;
  entry.visit_words([&](std::string_view word) {
    append_sized(word, out);
    loop.step();
  });
}

// Calls `use` with the numbers of a head, in the order of its row.
template <typename Head, typename Use>
auto with_head_numbers(Head& head, Use use) {
  auto& node = head.open_node;
  return use(head.last_id.ms, head.last_id.sequence, head.max_deleted_id.ms,
             head.max_deleted_id.sequence, head.entries_added, node.first.ms, node.first.sequence,
             node.last.ms, node.last.sequence, node.entries, node.bytes, node.names_hash);
}

template <typename Part>
bool parses_as(const Row& row) {
  Part part;
  return parse_stream_row(row, part);
}

bool is_entry_row(const Row& row) {
  StreamEntry entry;
  if (!parse_stream_row(row, entry) || entry.words == 0 || entry.words % 2 != 0) return false;
  std::string_view word;
  for (base::LongLoop loop; entry.words > 0; --entry.words, loop.step()) {
    if (!take_sized(entry.packed, word)) return false;
  }
  return entry.packed.empty();
}

}  // namespace

// --- Names.

std::string stream_name::entry(StreamId id) {
  char name[kMaxEntryNameBytes];
  return {name, store_entry_name(name, id)};
}

std::string stream_name::node(StreamId first) { return part_name(StreamPart::kNode, {}, first); }

std::string stream_name::group(std::string_view group) {
  return part_name(StreamPart::kGroup, {}, group);
}

std::string stream_name::consumer(std::string_view group, std::string_view consumer) {
  return part_name(StreamPart::kConsumer, {group}, consumer);
}

std::string stream_name::pending(std::string_view group, StreamId id) {
  return part_name(StreamPart::kPending, {group}, id);
}

std::string stream_name::owned(std::string_view group, std::string_view consumer, StreamId id) {
  return part_name(StreamPart::kOwned, {group, consumer}, id);
}

std::string stream_name::idempotence() {
  return part_name(StreamPart::kIdempotence, {}, std::string_view());
}

std::string stream_name::token(std::string_view producer, std::string_view token) {
  return part_name(StreamPart::kToken, {producer}, token);
}

std::string stream_name::by_age(const StreamPending& pending) {
  const bool released = pending.released != 0;
  std::string name = part_name(StreamPart::kPendingByAge, {pending.group}, released ? "0" : "1");
  append_ordered(released ? pending.released : pending.delivered_ms, name);
  append_ordered(pending.id.ms, name);
  append_ordered(pending.id.sequence, name);
  return name;
}

std::string stream_name::of_producer(const StreamToken& token) {
  return part_name(StreamPart::kTokenOfProducer, {token.producer}, token.id).append(token.token);
}

std::string stream_name::by_age(const StreamToken& token) {
  std::string name = part_name(StreamPart::kTokenByAge, {}, token.id);
  append_sized(token.producer, name);
  return name.append(token.token);
}

std::string stream_name::reference(StreamPart index, const StreamReference& reference) {
  std::string name = part_name(index, {}, reference.id);
  name += reference.group;
  return name;
}

// --- Writing.

void append_stream_row(const StreamHead& head, std::string& out) {
  with_head_numbers(head, [&out](auto... numbers) {
    constexpr size_t kMaxValueBytes = sizeof...(numbers) * kMaxVarintBytes;
    static_assert(varint_size(kMaxValueBytes) == 1);
    char row[3 + kMaxValueBytes];
    char* end = row + 3;
    ((end = store_varint(end, numbers)), ...);
    row[0] = 1;  // the length of the name
    row[1] = static_cast<char>(StreamPart::kHead);
    row[2] = static_cast<char>(end - row - 3);
    base::append_long(out, {row, end});
  });
}

void append_stream_row(const NewStreamEntry& entry, std::string& out) {
  append_entry_row(entry, entry.words.size(), out);
}

void append_stream_row(const StreamEntry& entry, std::string& out) {
  append_entry_row(entry, entry.words, out);
}

void append_stream_row(const StreamNode& node, std::string& out) {
  append_row_of_numbers(
      stream_name::node(node.first),
      {node.last.ms, node.last.sequence, node.entries, node.bytes, node.names_hash}, out);
}

void append_stream_row(const StreamGroup& group, std::string& out) {
  append_row_of_numbers(stream_name::group(group.name),
                        {group.last_id.ms, group.last_id.sequence, group.entries_read}, out);
}

void append_stream_row(const StreamConsumer& consumer, std::string& out) {
  const std::string name = stream_name::consumer(consumer.group, consumer.name);
  if (consumer.active_ms == consumer.seen_ms) {
    return append_row_of_numbers(name, {consumer.seen_ms}, out);
  }
  append_row_of_numbers(name, {consumer.seen_ms, consumer.active_ms + 1}, out);  // never: 0
}

void append_stream_row(const StreamPending& pending, std::string& out) {
  std::string value(Varints<2>({time_or_place(pending), pending.deliveries}).view());
  base::append_long(value, pending.consumer);
  append_row({.name = stream_name::pending(pending.group, pending.id), .value = value},
             RowTail::kValue, out);
}

void append_stream_row(const StreamIdempotence& idempotence, std::string& out) {
  append_row_of_numbers(stream_name::idempotence(),
                        {idempotence.duration_s, idempotence.max_tokens, idempotence.tokens_added,
                         idempotence.duplicates},
                        out);
}

void append_stream_row(const StreamToken& token, std::string& out) {
  append_row_of_numbers(stream_name::token(token.producer, token.token),
                        {token.id.ms, token.id.sequence}, out);
}

void visit_index_rows(const Row& row, absl::FunctionRef<void(const Row&)> visit) {
  if (part_of(row.name) == StreamPart::kPending) {
    StreamPending pending;
    parse_stream_row(row, pending);
    visit({.name = stream_name::by_age(pending), .value = row.value});
    visit({.name = stream_name::reference(StreamPart::kPendingById, {pending.id, pending.group})});
    if (pending.released != 0) return;
    visit({.name = stream_name::owned(pending.group, pending.consumer, pending.id),
           .value = row.value.substr(0, row.value.size() - pending.consumer.size())});
  } else if (part_of(row.name) == StreamPart::kGroup) {
    StreamGroup group;
    parse_stream_row(row, group);
    visit(
        {.name = stream_name::reference(StreamPart::kGroupByLastId, {group.last_id, group.name})});
  } else if (part_of(row.name) == StreamPart::kToken) {
    StreamToken token;
    parse_stream_row(row, token);
    visit({.name = stream_name::of_producer(token)});
    visit({.name = stream_name::by_age(token)});
  }
}

// --- Reading.

bool parse_stream_row(const Row& row, StreamHead& head) {
  return row.name.size() == 1 && with_head_numbers(head, [&row](auto&... numbers) {
           return are_varints(row.value, numbers...);
         });
}

void load_stream_head(const Row& row, StreamHead& head) {
  with_head_numbers(head, [at = row.value.data()](auto&... numbers) mutable {
    const auto load = [&at](uint64_t& number) {
      uint64_t value = 0;  // a local one can stay in a register
      at = row_format::load_varint(at, value);
      number = value;
    };
    (load(numbers), ...);
  });
}

bool parse_entry_name(std::string_view name, StreamId& id) {
  return is_ordered_id(name.substr(1), id);
}

bool parse_stream_row(const Row& row, StreamEntry& entry) {
  entry.packed = row.value;
  entry.fields = {};
  return parse_entry_name(row.name, entry.id) && take_varint(entry.packed, entry.words);
}

bool parse_stream_row(const Row& row, StreamNode& node) {
  return is_ordered_id(row.name.substr(1), node.first) &&
         are_varints(row.value, node.last.ms, node.last.sequence, node.entries, node.bytes,
                     node.names_hash);
}

bool parse_stream_row(const Row& row, StreamGroup& group) {
  group.name = row.name.substr(1);
  return are_varints(row.value, group.last_id.ms, group.last_id.sequence, group.entries_read);
}

bool parse_consumer_name(std::string_view name, StreamConsumer& consumer) {
  consumer.name = name.substr(1);
  return take_sized(consumer.name, consumer.group);
}

bool parse_pending_name(std::string_view name, StreamPending& pending) {
  name.remove_prefix(1);
  return take_sized(name, pending.group) && is_ordered_id(name, pending.id);
}

bool parse_stream_row(const Row& row, StreamConsumer& consumer) {
  std::string_view value = row.value;
  if (!parse_consumer_name(row.name, consumer) || !take_varint(value, consumer.seen_ms)) {
    return false;
  }
  uint64_t after_active_ms = consumer.seen_ms + 1;
  if (!value.empty() && !are_varints(value, after_active_ms)) return false;
  consumer.active_ms = after_active_ms - 1;
  return true;
}

bool parse_stream_row(const Row& row, StreamPending& pending) {
  std::string_view name = row.name.substr(1);
  if (!take_sized(name, pending.group)) return false;
  pending.consumer = row.value;
  uint64_t number = 0;
  const bool has_delivery = take_varints(pending.consumer, number, pending.deliveries);
  if (part_of(row.name) == StreamPart::kOwned && !take_sized(name, pending.consumer)) return false;
  set_time_or_place(number, pending);
  if (part_of(row.name) == StreamPart::kPendingByAge) {
    uint64_t age = 0;
    name.remove_prefix(1);
    if (!take_ordered(name, age)) return false;
  }
  return is_ordered_id(name, pending.id) && has_delivery;
}

bool parse_stream_row(const Row& row, StreamIdempotence& idempotence) {
  return row.name.size() == 1 &&
         are_varints(row.value, idempotence.duration_s, idempotence.max_tokens,
                     idempotence.tokens_added, idempotence.duplicates);
}

bool parse_stream_row(const Row& row, StreamToken& token) {
  std::string_view& rest = token.token = row.name.substr(1);
  switch (part_of(row.name)) {
    case StreamPart::kTokenOfProducer:
      return take_sized(rest, token.producer) && take_ordered_id(rest, token.id);
    case StreamPart::kTokenByAge:
      return take_ordered_id(rest, token.id) && take_sized(rest, token.producer);
    default:
      return take_sized(rest, token.producer) &&
             are_varints(row.value, token.id.ms, token.id.sequence);
  }
}

bool parse_stream_row(const Row& row, StreamReference& reference) {
  reference.group = row.name.substr(1);
  return take_ordered_id(reference.group, reference.id);
}

bool is_stream_row(const Row& row) {
  if (row.name.empty() || row.expiry_ms != 0) return false;
  switch (part_of(row.name)) {
    case StreamPart::kHead:
      return parses_as<StreamHead>(row);
    case StreamPart::kEntry:
      return is_entry_row(row);
    case StreamPart::kNode:
      return parses_as<StreamNode>(row);
    case StreamPart::kGroup:
      return parses_as<StreamGroup>(row);
    case StreamPart::kConsumer:
      return parses_as<StreamConsumer>(row);
    case StreamPart::kPending:
      return parses_as<StreamPending>(row);
    case StreamPart::kIdempotence:
      return parses_as<StreamIdempotence>(row);
    case StreamPart::kToken:
      return parses_as<StreamToken>(row);
    default:
      return false;
  }
}

bool are_stream_rows(std::string_view rows) {
  bool first = true;
  Row row;
  for (base::LongLoop loop; !rows.empty(); first = false, loop.step()) {
    if (!take_row(rows, RowTail::kValue, row) || !is_stream_row(row)) return false;
    if (first != (part_of(row.name) == StreamPart::kHead)) return false;
  }
  return !first;
}

}  // namespace kvorum::storage
