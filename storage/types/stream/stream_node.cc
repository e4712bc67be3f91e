#include "storage/types/stream/stream_node.h"

#include "base/long_work.h"
#include "storage/values/digest.h"
#include "storage/values/listpack_size.h"

namespace kvorum::storage {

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
