#include "server/commands/scripting/libraries.h"

#include <set>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "server/commands/scripting/script_error.h"
#include "server/commands/scripting/stored_scripts.h"
#include "server/commands/system_keys.h"

namespace kvorum::server {

namespace {

// What the interpreter does not count.
size_t bytes_outside_lua(const RegisteredFunctions& functions) {
  size_t bytes = 0;
  for (const auto& [key, function] : functions) {
    bytes += sizeof(function) + key.size() + function.name.size();
    if (function.description) bytes += function.description->size();
  }
  return bytes;
}

const storage::Entry* stored_libraries(const storage::Keyspace& keyspace) {
  return keyspace.find(storage::kSystemDatabase, storage::kFunctionsKey);
}

}  // namespace

const Libraries::ByName& Libraries::all() {
  follow_log();
  return libraries_;
}

const RegisteredFunction* Libraries::find(std::string_view name) {
  follow_log();
  const auto row = functions_.find(base::lower(name));
  return row == functions_.end() ? nullptr : row->second.function;
}

size_t Libraries::function_count() {
  follow_log();
  return functions_.size();
}

void Libraries::follow_log() {
  // The variables of one library may hold all the memory, so start afresh.
  if (machine_ != nullptr && machine_->ran_out_of_memory()) {
    libraries_.clear();
    stamp_.reset();
  }
  const storage::Entry* entry = stored_libraries(keys_.keyspace());
  const storage::Stamp stamp = entry == nullptr ? storage::Stamp() : entry->stamp();
  const uint64_t memory_limit = options_.script_memory_limit;
  if (stamp_ == stamp && memory_limit_ == memory_limit) return;
  stamp_ = stamp;
  memory_limit_ = memory_limit;

  std::map<std::string_view, std::string_view> stored;
  if (entry != nullptr && entry->type() == storage::ValueType::kHash) {
    for (auto place = entry->elements(keys_.keyspace().hash_seed()).begin(); !place.at_end();
         place.next()) {
      stored.emplace(place.row().name, place.row().value);
    }
  }
  functions_.clear();
  function_bytes_ = 0;
  irregular_ = false;
  std::erase_if(libraries_, [&](const auto& row) {
    return row.second.functions.empty() || !stored.contains(row.first) ||
           stored[row.first] != row.second.code;
  });
  if (libraries_.empty()) machine_.reset();
  for (const auto& [name, code] : stored) {
    if (!libraries_.contains(name)) load_stored(name, code);
  }
  for (const auto& [name, library] : libraries_) index(name, library);
}

void Libraries::index(std::string_view name, const Library& library) {
  irregular_ |= library.functions.empty();
  for (const auto& [key, function] : library.functions) {
    irregular_ |= !functions_.emplace(key, Indexed{&function, name}).second;
  }
  function_bytes_ += bytes_outside_lua(library.functions);
}

void Libraries::forget(std::string_view name) {
  const auto row = libraries_.find(name);
  if (row == libraries_.end()) return;
  for (const auto& [key, function] : row->second.functions) functions_.erase(key);
  function_bytes_ -= bytes_outside_lua(row->second.functions);
  libraries_.erase(row);
}

// Spares follow_log() the comparison of all libraries after each change that this node makes. If
// the change is undone, the key gets another stamp.
void Libraries::note_own_change() {
  const storage::Entry* entry = stored_libraries(keys_.keyspace());
  stamp_.reset();
  if (entry != nullptr && !irregular_ && !keys_.refused()) stamp_ = entry->stamp();
}

// It can fail: this node may have a lower memory limit, and an import does not run the code.
void Libraries::load_stored(std::string_view name, std::string_view code) {
  Library& library = libraries_[std::string(name)];
  library.code = base::copy_of_long(code);
  absl::StatusOr<RegisteredFunctions> functions = load(code, {.stored = true});
  if (functions.ok()) {
    library.functions = *std::move(functions);
  } else {
    host_.log(LogLevel::kError,
              base::concat("cannot load the library ", name, ": ", functions.status().message()));
  }
}

absl::StatusOr<RegisteredFunctions> Libraries::load(std::string_view code,
                                                    ScriptMachine::Origin origin) {
  base::keep_alive();
  if (machine_ == nullptr)
    machine_ = std::make_unique<ScriptMachine>(host_, options_, ScriptMachine::Kind::kFunctions);
  return machine_->load_library(code, origin);
}

absl::Status Libraries::check_names(const ByName& added, Policy policy) const {
  for (const auto& [name, library] : added) {
    if (policy == Policy::kAppend && libraries_.contains(name))
      return script_error("ERR Library ", name, " already exists");
  }
  std::set<std::string_view> taken;
  for (const auto& [name, library] : added) {
    for (const auto& [key, function] : library.functions) {
      const auto old = functions_.find(key);
      const bool stays = policy != Policy::kFlush && old != functions_.end() &&
                         !added.contains(old->second.library);
      if (stays || !taken.insert(key).second)
        return script_error("ERR Function ", function.name, " already exists");
    }
  }
  return absl::OkStatus();
}

// Replicas and readers of CHANGES get one FUNCTION LOAD for each library, which fails while another
// library still has a function of the same name. REQUIRES: check_names() has passed.
void Libraries::take_libraries_that_lose_functions(const ByName& added) {
  std::set<std::string_view> losers;
  for (const auto& [name, library] : added) {
    for (const auto& [key, function] : library.functions) {
      const auto old = functions_.find(key);
      if (old != functions_.end() && old->second.library != name)
        losers.insert(old->second.library);
    }
  }
  for (const std::string_view name : losers) take_system_field(keys_, storage::kFunctionsKey, name);
}

absl::Status Libraries::add(CommandContext& context, std::span<const std::string> codes,
                            Policy policy) {
  follow_log();
  const ScriptMachine::Origin origin{.begin_us = host_.stopwatch_us()};
  size_t bytes = 0;
  ByName added;
  for (const std::string& code : codes) {
    const absl::StatusOr<std::string> name = name_of_library(code);
    if (!name.ok()) return name.status();
    if (added.contains(*name)) return script_error("ERR Library '", *name, "' already exists");
    absl::StatusOr<RegisteredFunctions> functions = load(code, origin);
    if (!functions.ok()) return functions.status();
    bytes += bytes_outside_lua(*functions);
    if (bytes > memory_limit_) return script_error(kScriptMemoryError);
    added.emplace(*name, Library{base::copy_of_long(code), *std::move(functions)});
  }
  if (policy != Policy::kFlush) {
    bytes += function_bytes_;
    for (const auto& [name, library] : added) {
      const auto replaced = libraries_.find(name);
      if (replaced != libraries_.end()) bytes -= bytes_outside_lua(replaced->second.functions);
    }
  }
  if (bytes > memory_limit_) return script_error(kScriptMemoryError);
  if (absl::Status status = check_names(added, policy); !status.ok()) return status;
  if (policy == Policy::kFlush) {
    flush();
    while (!libraries_.empty()) forget(libraries_.begin()->first);
  }
  take_libraries_that_lose_functions(added);
  // All of them first: a function may move from one library to another.
  for (const auto& [name, library] : added) forget(name);
  for (auto& [name, library] : added) {
    put_system_field(context, storage::kFunctionsKey, name, library.code);
    const auto row = libraries_.emplace(name, std::move(library)).first;
    index(row->first, row->second);
  }
  note_own_change();
  return absl::OkStatus();
}

void Libraries::remove(std::string_view name) {
  follow_log();
  take_system_field(keys_, storage::kFunctionsKey, name);
  forget(name);
  note_own_change();
}

void Libraries::flush() {
  stamp_.reset();
  delete_system_key(keys_, storage::kFunctionsKey);
}

}  // namespace kvorum::server
