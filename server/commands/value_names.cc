#include "server/commands/value_names.h"

#include <algorithm>

#include "base/long_work.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "storage/values/listpack_size.h"

namespace kvorum::server {

namespace {

constexpr size_t kMaxEmbeddedBytes = 44;  // of a string Redis keeps in one piece with its header
constexpr int64_t kSharedIntegers = 10000;

// A positive limit counts elements, and allows 8 KiB. -1 allows 4 KiB, -2 twice as much, up to -5.
bool is_listpack_list(const CommandContext& context, const storage::Entry& list) {
  const int64_t limit =
      std::max<int64_t>(context.node.options().values().list_max_listpack_size, -5);
  const storage::Elements elements = list.elements(context.node.keyspace().hash_seed());
  if (limit >= 0 && elements.size() > static_cast<uint64_t>(std::max<int64_t>(limit, 1))) {
    return false;
  }
  const uint64_t most_bytes = limit >= 0 ? uint64_t{8192} : uint64_t{2048} << -limit;
  uint64_t bytes = 7;  // of an empty listpack
  for (auto place = elements.begin(); !place.at_end() && bytes <= most_bytes; place.next()) {
    bytes += storage::listpack_bytes(place.row().name);
  }
  return bytes <= most_bytes;
}

}  // namespace

bool is_listpack_set(const CommandContext& context, const storage::Entry& entry) {
  if (entry.type() != storage::ValueType::kSet || !entry.raw()) return false;
  const Options& options = context.node.options().values();
  const storage::Elements members = entry.elements(context.node.keyspace().hash_seed());
  if (members.size() > static_cast<uint64_t>(options.set_max_listpack_entries)) return false;
  base::LongLoop loop;
  for (auto place = members.begin(); !place.at_end(); place.next(), loop.step()) {
    if (std::ssize(place.row().name) > options.set_max_listpack_value) return false;
  }
  return true;
}

std::string_view encoding_name(const CommandContext& context, const storage::Entry& entry) {
  switch (entry.type()) {
    case storage::ValueType::kString:
      break;
    case storage::ValueType::kHash:
      if (entry.raw()) return "hashtable";
      return entry.fields_expire() ? "listpackex" : "listpack";
    case storage::ValueType::kSet:
      if (!entry.raw()) return "intset";
      return is_listpack_set(context, entry) ? "listpack" : "hashtable";
    case storage::ValueType::kList:
      return is_listpack_list(context, entry) ? "listpack" : "quicklist";
    case storage::ValueType::kSortedSet:
      return entry.raw() ? "skiplist" : "listpack";
    default:
      return type_row(entry.type()).encoding;
  }
  const std::string_view text = entry.string();
  int64_t value = 0;
  if (entry.raw()) return "raw";
  if (parse_integer(text, value)) return "int";
  return text.size() <= kMaxEmbeddedBytes ? "embstr" : "raw";
}

int64_t reference_count(const storage::Entry& entry) {
  int64_t value = 0;
  const bool shared = entry.type() == storage::ValueType::kString && !entry.raw() &&
                      parse_integer(entry.string(), value) && value >= 0 && value < kSharedIntegers;
  return shared ? INT_MAX : 1;
}

}  // namespace kvorum::server
