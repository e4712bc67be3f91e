#include "server/commands/value_names.h"

#include "server/engine/arguments.h"

namespace kvorum::server {

namespace {

constexpr size_t kMaxEmbeddedBytes = 44;  // of a string Redis keeps in one piece with its header
constexpr int64_t kSharedIntegers = 10000;

}  // namespace

std::string_view encoding_name(const storage::Entry& entry) {
  switch (entry.type()) {
    case storage::ValueType::kString:
      break;
    case storage::ValueType::kHash:
      if (entry.raw()) return "hashtable";
      return entry.fields_expire() ? "listpackex" : "listpack";
    case storage::ValueType::kSet:
      return entry.raw() ? "hashtable" : "intset";
    case storage::ValueType::kList:
      return "quicklist";
    case storage::ValueType::kSortedSet:
      return entry.raw() ? "skiplist" : "listpack";
    case storage::ValueType::kStream:
      return "stream";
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
