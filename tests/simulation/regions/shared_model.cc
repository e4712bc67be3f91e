#include "tests/simulation/regions/shared_model.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string_view>

#include "base/check.h"
#include "base/text.h"
#include "storage/disk/byte_order.h"
#include "storage/values/collection.h"
#include "storage/values/sketch.h"
#include "tests/support/collection_model.h"

namespace kvorum::simulation {

namespace {

using storage::ChangeKind;
using storage::CollectionChange;
using storage::Effect;
using storage::ModelCollection;
using storage::ModelElement;
using storage::SharedChange;
using storage::ValueType;

void put_element(const ModelElement& element, SharedValue& value) {
  if (value.type == ValueType::kList) {
    value.list.push_back(element.name);
  } else if (value.type == ValueType::kSortedSet) {
    value.scores[element.name] = element.score;
  } else {
    value.fields[element.name] = element.value;
  }
}

SharedValue read_value(ValueType type, std::string_view bytes, storage::ExpiryMs expiry_ms) {
  SharedValue value;
  value.type = type;
  value.expiry_ms = expiry_ms;
  if (type != ValueType::kString) {
    for (const ModelElement& each : storage::parse_rows(type, bytes)) put_element(each, value);
  } else if (storage::sketch::is_sketch(bytes)) {
    storage::sketch::Registers registers{};
    CHECK(storage::sketch::raise(registers, bytes));
    value.sketch = true;
    for (size_t i = 0; i < registers.size(); ++i) {
      if (registers[i] != 0) value.registers[i] = registers[i];
    }
  } else {
    value.text = bytes;
  }
  return value;
}

bool takes_elements(const Effect& effect) {
  return static_cast<CollectionChange>(effect.value.front()) == CollectionChange::kTake;
}

ModelCollection rows_of_change(const Effect& effect) {
  std::string_view rows = effect.value.substr(1);
  if (effect.type == ValueType::kList) {
    uint64_t rank = 0, removed = 0;
    CHECK(storage::take_varint(rows, rank) && storage::take_varint(rows, removed));
  }
  return storage::parse_rows(takes_elements(effect) ? ValueType::kSet : effect.type, rows);
}

// False, and nothing changed: it is no number as Redis writes them, or the sum is too large.
bool add_to_number(std::string_view amount, std::string& number) {
  const auto before = base::parse_integer<int64_t>(number);
  const auto added = base::parse_integer<int64_t>(amount);
  CHECK(added.has_value());
  int64_t sum = 0;
  if (!before.has_value() || std::to_string(*before) != number) return false;
  if (__builtin_add_overflow(*before, *added, &sum)) return false;
  number = std::to_string(sum);
  return true;
}

void add_amount(const Effect& effect, bool created, SharedValue& value) {
  if (effect.type == ValueType::kString) {
    if (created) value.text = "0";
    add_to_number(effect.value, value.text);
    return;
  }
  const ModelElement row = rows_of_change(effect).at(0);
  if (effect.type == ValueType::kHash) {
    add_to_number(row.value, value.fields.emplace(row.name, "0").first->second);
  } else if (double& score = value.scores[row.name]; !std::isnan(score + row.score)) {
    score += row.score;
  }
}

void change_elements(const Effect& effect, SharedValue& value) {
  for (const ModelElement& row : rows_of_change(effect)) {
    value.fields.erase(row.name);
    value.scores.erase(row.name);
    if (!takes_elements(effect)) put_element(row, value);
  }
}

void change_list(const SharedChange& change, std::deque<std::string>& list) {
  const bool left = change.kind == ChangeKind::kPushLeft || change.kind == ChangeKind::kRemoveLeft;
  const bool push = change.kind == ChangeKind::kPushLeft || change.kind == ChangeKind::kPushRight;
  ptrdiff_t pushed = 0;
  for (const ModelElement& row : rows_of_change(change.effect)) {
    if (push) {
      list.insert(left ? list.begin() + pushed++ : list.end(), row.name);
    } else if (left) {
      const auto found = std::find(list.begin(), list.end(), row.name);
      if (found != list.end()) list.erase(found);
    } else {
      const auto found = std::find(list.rbegin(), list.rend(), row.name);
      if (found != list.rend()) list.erase(std::next(found).base());
    }
  }
}

void change_bit(std::string_view bytes, std::string& text) {
  uint64_t number = 0;
  CHECK(storage::take_varint(bytes, number));
  const uint64_t bit = number / 2;
  text.resize(std::max<size_t>(text.size(), bit / 8 + 1), '\0');
  const int mask = 0x80 >> (bit % 8);
  text[bit / 8] = static_cast<char>(number % 2 == 1 ? text[bit / 8] | mask : text[bit / 8] & ~mask);
}

void raise_registers(std::string_view bytes, SharedValue& value) {
  for (; bytes.size() >= 3; bytes.remove_prefix(3)) {
    const auto raised = static_cast<uint8_t>(bytes[2]);
    if (raised == 0) continue;
    uint8_t& each = value.registers[storage::load_little_endian<uint16_t>(bytes.data())];
    each = std::max(each, raised);
  }
}

// REQUIRES: the value has the type that the change needs.
void change_in_part(const SharedChange& change, bool created, SharedValue& value) {
  const Effect& effect = change.effect;
  if (change.kind == ChangeKind::kRaise) {
    value.sketch |= created;
    if (value.sketch) raise_registers(effect.value, value);
  } else if (change.kind == ChangeKind::kElements) {
    change_elements(effect, value);
  } else if (change.kind == ChangeKind::kAdd) {
    add_amount(effect, created, value);
  } else if (change.kind == ChangeKind::kAppend || change.kind == ChangeKind::kBit) {
    CHECK(!value.sketch) << "the model does not know the bytes of a HyperLogLog";
    if (change.kind == ChangeKind::kBit) return change_bit(effect.value, value.text);
    value.text += effect.value;
  } else {
    change_list(change, value.list);
  }
}

}  // namespace

SharedValue shared_value_of(const storage::ModelEntry& entry) {
  return read_value(entry.type, entry.value, entry.expiry_ms);
}

SharedValue shared_value_of(const Effect& set) {
  return read_value(set.type, set.value, set.expiry_ms);
}

SharedKeys shared_keys_of(const storage::ModelDatabase& database) {
  SharedKeys keys;
  for (const auto& [key, entry] : database) keys[key] = shared_value_of(entry);
  return keys;
}

void apply_shared_change(const SharedChange& change, storage::ExpiryMs time_ms, SharedKeys& keys) {
  const Effect& effect = change.effect;
  const std::string key(effect.key);
  const bool frees =
      change.kind == ChangeKind::kDeleteIfDue || change.kind == ChangeKind::kEvictIfDue;
  if (const auto found = keys.find(key); found != keys.end()) {
    const storage::ExpiryMs expiry_ms = found->second.expiry_ms;
    if (expiry_ms != 0 && expiry_ms <= (frees ? effect.expiry_ms : time_ms)) keys.erase(found);
  }
  const bool created = !keys.contains(key);
  const bool opens_window = change.kind == ChangeKind::kFirstExpiry;
  if (frees || (created && (change.kind == ChangeKind::kExpiry || opens_window))) return;
  SharedValue& value = keys[key];
  if (created) {
    value.type = effect.type;
    value.expiry_ms = change.seen_expiry_ms > time_ms ? change.seen_expiry_ms : 0;
  }
  if (opens_window && value.expiry_ms != 0) {
    value.expiry_ms = std::min(value.expiry_ms, effect.expiry_ms);
  } else if (change.kind == ChangeKind::kExpiry || opens_window) {
    value.expiry_ms = effect.expiry_ms;
  } else if (effect.kind == storage::EffectKind::kDelete) {
    keys.erase(key);
  } else if (change.kind == ChangeKind::kOverwrite) {
    value = shared_value_of(effect);
  } else if (change.kind == ChangeKind::kKeepExpiry) {
    value = read_value(effect.type, effect.value, value.expiry_ms);
  } else if (value.type == effect.type) {
    change_in_part(change, created, value);
    const bool empty = value.fields.empty() && value.scores.empty() && value.list.empty();
    if (empty && value.type != ValueType::kString) keys.erase(key);
  }
}

std::vector<std::string> elements_of(const SharedChange& change) {
  std::vector<std::string> names;
  const Effect& effect = change.effect;
  if (effect.kind != storage::EffectKind::kChange || effect.type == ValueType::kList) return names;
  for (const ModelElement& row : rows_of_change(effect)) names.push_back(row.name);
  return names;
}

std::string describe(const SharedValue& value) {
  constexpr size_t kShownBytes = 24;
  std::string text =
      base::concat("{type ", static_cast<int>(value.type), ", expiry ", value.expiry_ms, ":");
  const auto add = [&text](std::string_view bytes) {
    text += ' ';
    for (const char byte : bytes.substr(0, kShownBytes)) text += byte >= ' ' ? byte : '?';
    if (bytes.size() > kShownBytes) text += base::concat("..(", bytes.size(), ")");
  };
  add(value.sketch ? base::concat(value.registers.size(), " registers") : value.text);
  for (const auto& [name, field] : value.fields) add(name + "=" + field);
  for (const auto& [name, score] : value.scores) add(name + "=" + std::to_string(score));
  for (const std::string& element : value.list) add(element);
  return text + "}";
}

}  // namespace kvorum::simulation
