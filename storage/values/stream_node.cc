#include "storage/values/stream_node.h"

#include <charconv>

#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/values/digest.h"

namespace kvorum::storage {

namespace {

// Redis's limit of bytes counts those of a listpack, the form that a node also has in a dump.
uint64_t listpack_bytes(uint64_t number) {
  if (number < 128) return 2;
  const uint64_t magnitude = static_cast<int64_t>(number) < 0 ? ~number : number;
  if (magnitude >> 12 == 0) return 3;
  if (magnitude >> 15 == 0) return 4;
  if (magnitude >> 23 == 0) return 5;
  return magnitude >> 31 == 0 ? 6 : 10;
}

uint64_t listpack_bytes(std::string_view word) {
  const bool padded = (word.size() > 1 && word.front() == '0') || word.starts_with("-0");
  if (!padded && word.size() <= 20) {
    int64_t number = 0;
    const char* const end = word.data() + word.size();
    const auto parsed = std::from_chars(word.data(), end, number);
    if (parsed.ec == std::errc() && parsed.ptr == end) {
      return listpack_bytes(static_cast<uint64_t>(number));
    }
  }
  const uint64_t bytes = word.size() + (word.size() < 64 ? 1 : word.size() < 4096 ? 2 : 5);
  return bytes + varint_size(bytes);
}

}  // namespace

bool is_full(const StreamNode& node, const NewStreamEntry& entry, const StreamNodeLimits& limits) {
  if (node.entries == 0) return false;
  if (limits.entries != 0 && node.entries >= limits.entries) return true;
  uint64_t bytes = node.bytes;
  for (const std::string_view word : entry.words) bytes += word.size();
  constexpr uint64_t kMaxNodeBytes = uint64_t{1} << 30;
  return bytes >= kMaxNodeBytes || (limits.bytes != 0 && bytes >= limits.bytes);
}

void add_to_node(const NewStreamEntry& entry, StreamNode& node) {
  const uint64_t fields = entry.words.size() / 2;
  uint64_t name_bytes = listpack_bytes(fields);
  uint64_t value_bytes = 0;
  uint64_t hash = 0;
  base::LongLoop loop;
  for (size_t i = 0; i < entry.words.size(); i += 2, loop.step()) {
    hash = hash_key(entry.words[i], hash);
    name_bytes += listpack_bytes(entry.words[i]);
    value_bytes += listpack_bytes(entry.words[i + 1]);
  }
  hash >>= 36;  // four bytes in the log; a collision only makes a node a little longer
  constexpr uint64_t kEmptyNodeBytes = 13;
  constexpr uint64_t kFlagBytes = 2;
  if (node.entries == 0) {
    node = {.first = entry.id, .bytes = kEmptyNodeBytes + name_bytes, .names_hash = hash};
  }
  node.last = entry.id;
  ++node.entries;
  node.bytes += kFlagBytes + listpack_bytes(entry.id.ms - node.first.ms) +
                listpack_bytes(entry.id.sequence - node.first.sequence) + value_bytes;
  // Names that equal the first entry's are left out. An entry ends with the number of its items.
  node.bytes += hash == node.names_hash ? listpack_bytes(fields + 3)
                                        : name_bytes + listpack_bytes(2 * fields + 4);
}

}  // namespace kvorum::storage
