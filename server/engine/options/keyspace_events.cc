#include "server/engine/options/keyspace_events.h"

#include "storage/values/type_table.h"

namespace kvorum::server {

namespace {

// In the order of output. The letters up to 'd' are what 'A' stands for. No event has the class
// 'a' (arrays).
constexpr std::string_view kClasses = "g$lshzxetdmnoca";
constexpr size_t kClassesInAll = 10;
constexpr std::string_view kFieldChannels = "STIV";  // in the order of their bits
constexpr uint32_t kAllFieldChannels =
    kSubkeyspaceChannel | kSubkeyeventChannel | kSubkeyspaceItemChannel | kSubkeyspaceEventChannel;
constexpr int kFirstClassBit = 6;

constexpr uint32_t class_bit(size_t index) { return 1u << (kFirstClassBit + index); }
constexpr uint32_t kAll = (1u << (kFirstClassBit + kClassesInAll)) - (1u << kFirstClassBit);

}  // namespace

std::optional<uint32_t> parse_keyspace_events(std::string_view letters) {
  uint32_t flags = 0;
  for (const char letter : letters) {
    if (letter == 'A') {
      flags |= kAll;
    } else if (letter == 'K') {
      flags |= kKeyspaceChannel;
    } else if (letter == 'E') {
      flags |= kKeyeventChannel;
    } else if (const size_t at = kFieldChannels.find(letter); at != std::string_view::npos) {
      flags |= kSubkeyspaceChannel << at;
    } else if (const size_t index = kClasses.find(letter); index != std::string_view::npos) {
      flags |= class_bit(index);
    } else {
      return std::nullopt;
    }
  }
  return flags;
}

std::string format_keyspace_events(uint32_t flags) {
  std::string letters;
  const bool all = (flags & kAll) == kAll;
  if (all) letters += 'A';
  for (size_t index = all ? kClassesInAll : 0; index < kClassesInAll; ++index) {
    if (flags & class_bit(index)) letters += kClasses[index];
  }
  if (flags & kKeyspaceChannel) letters += 'K';
  if (flags & kKeyeventChannel) letters += 'E';
  for (size_t index = kClassesInAll; index < kClasses.size(); ++index) {
    if (flags & class_bit(index)) letters += kClasses[index];
  }
  for (size_t at = 0; at < kFieldChannels.size(); ++at) {
    if (flags & kSubkeyspaceChannel << at) letters += kFieldChannels[at];
  }
  return letters;
}

bool keyspace_event_wanted(uint32_t flags, char event_class) {
  if (!(flags & (kKeyspaceChannel | kKeyeventChannel))) return false;
  const size_t index = kClasses.find(event_class);
  return index != std::string_view::npos && (flags & class_bit(index));
}

bool field_events_wanted(uint32_t flags) {
  return (flags & kAllFieldChannels) != 0 && (flags & class_bit(kClasses.find('h'))) != 0;
}

char event_class(storage::ValueType type) { return type_row(type).event_class; }

}  // namespace kvorum::server
