// What the rest of the program knows about each type of value. Strings and collections are built
// into the keyspace. Every other type has a folder in storage/types, and is reached only through
// its TypeMethods. Constant, any thread.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>

#include "storage/values/collection_event.h"
#include "storage/values/value_type.h"

namespace kvorum::storage {

struct TypeMethods;

enum class ValueForm : uint8_t {
  kBytes,       // one run of bytes, in its entry or in a LargeString
  kCollection,  // rows, in its entry or in a Collection; gone with the last one
  kCompound,    // a CompoundValue, stored as rows with names and values
};

struct TypeRow {
  std::string_view name;    // as TYPE answers
  std::string_view plural;  // for messages
  ValueForm form = ValueForm::kBytes;
  bool sharable = false;  // concurrent writes of several regions can be merged
  // False: readers of the change stream cannot rebuild a value from some of its rows at a time.
  bool rows_stand_alone = true;
  char event_class = 0;  // in notify-keyspace-events; 0: subscribers hear nothing
  CollectionEvent event_of_adding = CollectionEvent::kNone;
  // If the type numbers its own events, their names from 1 on. There is room for 32.
  std::span<const std::string_view> events = {};
  std::string_view encoding = {};        // for OBJECT ENCODING, unless it is built in
  bool redis_can_copy = true;            // by COPY
  uint32_t first_version = 0;            // of the cluster's format; 0: every running one has it
  const TypeMethods* methods = nullptr;  // null if it is built in
};

// By ValueType. Defined in storage/types, which knows all types.
extern const std::array<const TypeRow*, kValueTypeCount> kTypeTable;

// REQUIRES: is_known(type), as for all that follows.
[[nodiscard]] inline const TypeRow& type_row(ValueType type) {
  return *kTypeTable[static_cast<size_t>(type)];
}
[[nodiscard]] inline bool has_rows(ValueType type) {
  return type != ValueType::kString && type_row(type).form != ValueForm::kBytes;
}
// REQUIRES: !is_built_in(type).
[[nodiscard]] inline const TypeMethods& methods_of(ValueType type) {
  return *type_row(type).methods;
}

[[nodiscard]] inline std::string_view event_name(ValueType type, CollectionEvent event) {
  const std::span<const std::string_view> own = type_row(type).events;
  const size_t index = static_cast<size_t>(event) - 1;
  return index < own.size() ? own[index] : event_name(event);
}

}  // namespace kvorum::storage
