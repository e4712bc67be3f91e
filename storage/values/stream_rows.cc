#include "storage/values/stream_rows.h"

#include <bit>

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
char* store_ordered(char* to, uint64_t number) {
  const int size = (static_cast<int>(std::bit_width(number)) + 7) / 8;
  *to++ = static_cast<char>(size);
  for (int shift = 8 * (size - 1); shift >= 0; shift -= 8) {
    *to++ = static_cast<char>(number >> shift);
  }
  return to;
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

bool is_ordered_id(std::string_view bytes, StreamId& id) {
  return take_ordered(bytes, id.ms) && take_ordered(bytes, id.sequence) && bytes.empty();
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

std::string stream_name::entry(StreamId id) { return part_name(StreamPart::kEntry, {}, id); }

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

// --- Writing.

void append_stream_row(const StreamHead& head, std::string& out) {
  const char name = static_cast<char>(StreamPart::kHead);
  const StreamNode& node = head.open_node;
  append_row_of_numbers(
      {&name, 1},
      {head.last_id.ms, head.last_id.sequence, head.max_deleted_id.ms, head.max_deleted_id.sequence,
       head.entries_added, node.first.ms, node.first.sequence, node.last.ms, node.last.sequence,
       node.entries, node.bytes, node.names_hash},
      out);
}

void append_stream_row(const NewStreamEntry& entry, std::string& out) {
  uint64_t bytes = varint_size(entry.words.size());
  for (const std::string_view word : entry.words) bytes += varint_size(word.size()) + word.size();
  // The value is written in its place, as it may be long.
  append_row({.name = stream_name::entry(entry.id)}, RowTail::kNothing, out);
  out += Varints<2>({bytes, entry.words.size()}).view();
  base::LongLoop loop;
  for (const std::string_view word : entry.words) {
    append_sized(word, out);
    loop.step();
  }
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
  append_row_of_numbers(stream_name::consumer(consumer.group, consumer.name), {consumer.seen_ms},
                        out);
}

void append_stream_row(const StreamPending& pending, std::string& out) {
  std::string value(Varints<2>({pending.delivered_ms, pending.deliveries}).view());
  base::append_long(value, pending.consumer);
  append_row({.name = stream_name::pending(pending.group, pending.id), .value = value},
             RowTail::kValue, out);
}

void append_owned_row(const StreamPending& pending, std::string& out) {
  append_row_of_numbers(stream_name::owned(pending.group, pending.consumer, pending.id),
                        {pending.delivered_ms, pending.deliveries}, out);
}

// --- Reading.

bool parse_stream_row(const Row& row, StreamHead& head) {
  StreamNode& node = head.open_node;
  return row.name.size() == 1 &&
         are_varints(row.value, head.last_id.ms, head.last_id.sequence, head.max_deleted_id.ms,
                     head.max_deleted_id.sequence, head.entries_added, node.first.ms,
                     node.first.sequence, node.last.ms, node.last.sequence, node.entries,
                     node.bytes, node.names_hash);
}

bool parse_stream_row(const Row& row, StreamEntry& entry) {
  entry.packed = row.value;
  return is_ordered_id(row.name.substr(1), entry.id) && take_varint(entry.packed, entry.words);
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

bool parse_stream_row(const Row& row, StreamConsumer& consumer) {
  consumer.name = row.name.substr(1);
  return take_sized(consumer.name, consumer.group) && are_varints(row.value, consumer.seen_ms);
}

bool parse_stream_row(const Row& row, StreamPending& pending) {
  std::string_view name = row.name.substr(1);
  if (!take_sized(name, pending.group)) return false;
  if (part_of(row.name) == StreamPart::kOwned) {
    return take_sized(name, pending.consumer) && is_ordered_id(name, pending.id) &&
           are_varints(row.value, pending.delivered_ms, pending.deliveries);
  }
  pending.consumer = row.value;
  return is_ordered_id(name, pending.id) &&
         take_varints(pending.consumer, pending.delivered_ms, pending.deliveries);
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
    case StreamPart::kOwned:
      break;
  }
  return false;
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
