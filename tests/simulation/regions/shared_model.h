// What the changes of a shared key do, on plain containers. It shares no code with
// storage/regions/resolve.h, which it checks.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "storage/keyspace/shared_change.h"
#include "tests/support/keyspace_contents.h"

namespace kvorum::simulation {

struct SharedValue {
  bool operator==(const SharedValue&) const = default;

  storage::ValueType type = storage::ValueType::kString;
  storage::ExpiryMs expiry_ms = 0;
  std::string text;
  // A HyperLogLog is compared by its registers that are not 0, and has no text.
  bool sketch = false;
  std::map<size_t, uint8_t> registers;
  std::map<std::string, std::string> fields;  // of a set: with empty values
  std::map<std::string, double> scores;
  std::deque<std::string> list;
};
using SharedKeys = std::map<std::string, SharedValue>;

// REQUIRES, for these three: no stream.
[[nodiscard]] SharedValue shared_value_of(const storage::ModelEntry& entry);
[[nodiscard]] SharedValue shared_value_of(const storage::Effect& set);
[[nodiscard]] SharedKeys shared_keys_of(const storage::ModelDatabase& database);

// `time_ms`: of the change's record. A change that one server would refuse does nothing.
void apply_shared_change(const storage::SharedChange& change, storage::ExpiryMs time_ms,
                         SharedKeys& keys);

// The fields or members that it puts, takes or adds to.
[[nodiscard]] std::vector<std::string> elements_of(const storage::SharedChange& change);

// Short, for messages.
[[nodiscard]] std::string describe(const SharedValue& value);

}  // namespace kvorum::simulation
