#include "tests/simulation/change_model.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "tests/simulation/model_module_types.h"

namespace kvorum::simulation {

namespace change_commands {
namespace {

using storage::ModelCollection;
using storage::ModelElement;
using storage::ValueType;
using Command = ChangeModel::Command;

// A word that is missing, or no number, is too large for whatever it is compared with.
uint64_t number_at(const Command& command, size_t index) {
  if (index >= command.size()) return UINT64_MAX;
  return base::parse_integer<uint64_t>(command[index]).value_or(UINT64_MAX);
}

storage::ExpiryMs time_at(const Command& command, size_t index) {
  return static_cast<storage::ExpiryMs>(number_at(command, index));
}

std::optional<ValueType> type_changed_by(std::string_view name) {
  if (name == "SETRANGE" || name == "TRUNCATE" || name == "SETBIT") return ValueType::kString;
  if (name == "SADD" || name == "SREM") return ValueType::kSet;
  if (name.starts_with("JSON.")) return ValueType::kDocument;
  if (name.starts_with("BF.")) return ValueType::kFilter;
  if (name.starts_with('H')) return ValueType::kHash;
  if (name.starts_with('Z')) return ValueType::kSortedSet;
  if (name.starts_with('X')) return ValueType::kStream;
  if (name.starts_with('L') || name == "RPUSH" || name == "RPOP") return ValueType::kList;
  return std::nullopt;
}

bool change_string(std::string& text, const Command& command) {
  const uint64_t offset = number_at(command, 2);
  if (offset == UINT64_MAX) return false;
  if (command[0] == "TRUNCATE") {
    text.resize(offset);
    return true;
  }
  if (command.size() != 4) return false;
  if (command[0] == "SETBIT") {
    if (offset / 8 >= text.size()) return false;
    text[offset / 8] = static_cast<char>(text[offset / 8] | 0x80 >> offset % 8);
    return command[3] == "1";
  }
  text.resize(std::max<size_t>(text.size(), offset + command[3].size()), '\0');
  text.replace(offset, command[3].size(), command[3]);
  return true;
}

bool change_list(ModelCollection& list, const Command& command) {
  const auto splice = [&](uint64_t rank, uint64_t count, size_t first_word) {
    if (rank > list.size() || count > list.size() - rank) return false;
    auto at = list.begin() + static_cast<ptrdiff_t>(rank);
    at = list.erase(at, at + static_cast<ptrdiff_t>(count));
    for (size_t i = first_word; i < command.size(); ++i) at = list.insert(at, {command[i]}) + 1;
    return true;
  };
  const std::string& name = command[0];
  const uint64_t first = number_at(command, 2), second = number_at(command, 3);
  if (name == "RPUSH") return splice(list.size(), 0, 2);
  if (name == "LPOP") return splice(0, first, 3);
  if (name == "RPOP") return splice(list.size() - first, first, 3);
  if (name == "LSET") return splice(first, 1, 3);
  if (name == "LSPLICE") return splice(first, second, 4);
  if (name == "LTRIM") return first == 0 && splice(second + 1, list.size() - second - 1, 4);
  if (name != "LPUSH") return false;
  for (size_t i = 2; i < command.size(); ++i) list.insert(list.begin(), {command[i]});
  return true;
}

bool change_field_expiry(ModelCollection& fields, const Command& command) {
  const bool persists = command[0] == "HPERSIST";
  const size_t first = persists ? 4 : 5;
  if (command.size() <= first || number_at(command, first - 1) != command.size() - first) {
    return false;
  }
  for (size_t i = first; i < command.size(); ++i) {
    for (ModelElement& field : fields) {
      if (field.name == command[i]) field.expiry_ms = persists ? 0 : time_at(command, 2);
    }
  }
  return command[first - 2] == "FIELDS";
}

// Hashes, sets and sorted sets.
bool change_named(ModelCollection& elements, const Command& command) {
  const std::string& name = command[0];
  if (name == "HPEXPIREAT" || name == "HPERSIST") return change_field_expiry(elements, command);
  const bool adds = name == "HSET" || name == "SADD" || name == "ZADD";
  if (!adds && name != "HDEL" && name != "SREM" && name != "ZREM") return false;
  const size_t step = name == "HSET" || name == "ZADD" ? 2 : 1;
  if (command.size() < 3 || command.size() % step != 0) return false;
  for (size_t i = 2; i < command.size(); i += step) {
    ModelElement element{command[name == "ZADD" ? i + 1 : i]};
    if (name == "HSET") element.value = command[i + 1];
    if (name == "ZADD") element.score = std::strtod(command[i].c_str(), nullptr);
    std::erase_if(elements, [&](const ModelElement& each) { return each.name == element.name; });
    if (adds) elements.push_back(std::move(element));
  }
  return true;
}

bool has_elements(ValueType type) {
  return type != ValueType::kString && type != ValueType::kStream && type != ValueType::kDocument &&
         type != ValueType::kFilter;
}

}  // namespace
}  // namespace change_commands

std::string ChangeModel::apply(size_t database, const std::string& key, const Command& command) {
  const std::string& name = command[0];
  bool done = false;
  if (name == "FLUSHALL" || name == "FLUSHDB" || name == "SWAPDB") {
    done = apply_to_databases(database, command);
  } else if (database < storage::kMaxDatabases && command.size() > 1) {
    const bool carries = name == "RENAME" || name == "MOVE" || name == "COPY";
    done = command.at(name == "XGROUP" ? 2 : 1) == key &&
           (carries ? carry(database, command) : apply_to_key(databases_[database], key, command));
  }
  if (done) return {};
  return base::concat(name, " cannot be applied to the key ", key, " of database ", database);
}

bool ChangeModel::apply_to_databases(size_t database, const Command& command) {
  if (command[0] == "FLUSHALL") {
    databases_ = {};
  } else if (command[0] == "FLUSHDB") {
    if (database >= storage::kMaxDatabases) return false;
    databases_[database].clear();
  } else {
    const uint64_t one = change_commands::number_at(command, 1);
    const uint64_t other = change_commands::number_at(command, 2);
    if (std::max(one, other) >= storage::kMaxDatabases) return false;
    databases_[one].swap(databases_[other]);
  }
  return true;
}

// RENAME from to | MOVE key db | COPY from to DB db REPLACE
bool ChangeModel::carry(size_t database, const Command& command) {
  const bool moves = command[0] == "MOVE", copies = command[0] == "COPY";
  const uint64_t target =
      moves || copies ? change_commands::number_at(command, moves ? 2 : 4) : database;
  const auto found = databases_[database].find(command[1]);
  if (command.size() < 3 || target >= storage::kMaxDatabases ||
      found == databases_[database].end()) {
    return false;
  }
  if (moves && databases_[target].contains(command[1])) return true;  // as in Redis: not moved
  Value value = found->second;
  if (!copies) databases_[database].erase(found);
  databases_[target][command[moves ? 1 : 2]] = std::move(value);
  return true;
}

bool ChangeModel::apply_to_key(Database& database, const std::string& key, const Command& command) {
  using namespace change_commands;
  const std::string& name = command[0];
  if (name == "DEL") {
    database.erase(key);
    return true;
  }
  if (name == "SET") {
    const bool expires = command.size() == 5 && command[3] == "PXAT";
    if (!expires && command.size() != 3) return false;
    database[key] = {.text = command[2], .expiry_ms = expires ? time_at(command, 4) : 0};
    return true;
  }
  if (name == "PEXPIREAT" || name == "PERSIST") {
    const auto found = database.find(key);
    if (found == database.end()) return true;
    found->second.expiry_ms = name == "PERSIST" ? 0 : time_at(command, 2);
    return true;
  }
  const std::optional<ValueType> type = type_changed_by(name);
  if (!type.has_value()) return false;
  Value& value = database.try_emplace(key, Value{.type = *type}).first->second;
  if (value.type != *type) return false;
  if (*type == ValueType::kStream) return true;
  if (*type == ValueType::kString) return change_string(value.text, command);
  if (!has_elements(*type)) {
    const bool done = *type == ValueType::kDocument ? change_model_document(value.text, command)
                                                    : change_model_filter(value.text, command);
    if (value.text.empty()) database.erase(key);
    return done;
  }
  const bool done = *type == ValueType::kList ? change_list(value.elements, command)
                                              : change_named(value.elements, command);
  if (value.elements.empty()) database.erase(key);
  return done;
}

void ChangeModel::copy_key(const storage::ModelContents& contents, size_t database,
                           const std::string& key) {
  databases_[database].erase(key);
  const auto found = contents[database].find(key);
  if (found == contents[database].end()) return;
  const storage::ModelEntry& entry = found->second;
  Value& value = databases_[database][key] = {.type = entry.type, .expiry_ms = entry.expiry_ms};
  if (change_commands::has_elements(entry.type)) {
    value.elements = storage::parse_rows(entry.type, entry.value);
  } else if (entry.type != storage::ValueType::kStream) {
    value.text = entry.value;
  }
}

void ChangeModel::copy_all(const storage::ModelContents& contents) {
  databases_ = {};
  for (const auto& [database, keys] : contents.tables) {
    if (!storage::is_of_clients(database)) continue;
    for (const auto& each : keys) copy_key(contents, static_cast<size_t>(database), each.first);
  }
}

bool ChangeModel::agrees_on(const storage::ModelContents& contents, size_t database,
                            const std::string& key) const {
  const auto mine = databases_[database].find(key);
  const auto theirs = contents[database].find(key);
  const bool here = mine != databases_[database].end(), there = theirs != contents[database].end();
  if (!here || !there) return here == there;
  const Value& value = mine->second;
  const storage::ModelEntry& entry = theirs->second;
  if (value.type != entry.type || value.expiry_ms != entry.expiry_ms) return false;
  if (change_commands::has_elements(value.type)) {
    return storage::print_rows(value.type, value.elements) == entry.value;
  }
  return value.type == storage::ValueType::kStream || value.text == entry.value;
}

std::string ChangeModel::difference(const storage::ModelContents& contents) const {
  for (const auto& each : contents.tables) {
    if (storage::is_of_clients(each.first)) databases_.try_emplace(static_cast<size_t>(each.first));
  }
  for (const auto& [database, mine] : databases_) {
    std::vector<std::string> keys;
    for (const auto& each : mine) keys.push_back(each.first);
    for (const auto& each : contents[database]) keys.push_back(each.first);
    for (const std::string& key : keys) {
      if (agrees_on(contents, database, key)) continue;
      return base::concat("the key ", key, " of database ", database);
    }
  }
  return {};
}

}  // namespace kvorum::simulation
