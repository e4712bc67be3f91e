#include "server/commands/scripting/libraries.h"

#include <set>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "server/commands/scripting/script_error.h"
#include "server/commands/scripting/stored_scripts.h"
#include "server/engine/node.h"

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

}  // namespace

const Libraries::ByName& Libraries::all() {
  follow_log();
  return libraries_;
}

const RegisteredFunction* Libraries::find(std::string_view name) {
  follow_log();
  const auto row = functions_.find(base::lower(name));
  return row == functions_.end() ? nullptr : row->second;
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
  const storage::Entry* entry =
      node_.keyspace().find(storage::kSystemDatabase, storage::kFunctionsKey);
  const storage::Stamp stamp = entry == nullptr ? storage::Stamp() : entry->stamp();
  const uint64_t memory_limit = node_.options().values().script_memory_limit;
  if (stamp_ == stamp && memory_limit_ == memory_limit) return;
  stamp_ = stamp;
  memory_limit_ = memory_limit;

  std::map<std::string_view, std::string_view> stored;
  if (entry != nullptr && entry->type() == storage::ValueType::kHash) {
    for (auto place = entry->elements(node_.keyspace().hash_seed()).begin(); !place.at_end();
         place.next()) {
      stored.emplace(place.row().name, place.row().value);
    }
  }
  functions_.clear();
  std::erase_if(libraries_, [&](const auto& row) {
    return row.second.functions.empty() || !stored.contains(row.first) ||
           stored[row.first] != row.second.code;
  });
  if (libraries_.empty()) machine_.reset();
  for (const auto& [name, code] : stored) {
    if (!libraries_.contains(name)) load_stored(name, code);
  }
  for (const auto& [name, library] : libraries_) {
    for (const auto& [key, function] : library.functions) functions_.emplace(key, &function);
  }
}

// It can fail: this node may have a lower memory limit, and an import does not run the code.
void Libraries::load_stored(std::string_view name, std::string_view code) {
  Library& library = libraries_[std::string(name)];
  library.code = base::copy_of_long(code);
  absl::StatusOr<RegisteredFunctions> functions = load(code, {.stored = true});
  if (functions.ok()) {
    library.functions = *std::move(functions);
  } else {
    node_.host().log(LogLevel::kError, base::concat("cannot load the library ", name, ": ",
                                                    functions.status().message()));
  }
}

absl::StatusOr<RegisteredFunctions> Libraries::load(std::string_view code,
                                                    ScriptMachine::Origin origin) {
  base::keep_alive();
  if (machine_ == nullptr)
    machine_ = std::make_unique<ScriptMachine>(node_, ScriptMachine::Kind::kFunctions);
  return machine_->load_library(code, origin);
}

absl::Status Libraries::check_names(const ByName& added, Policy policy) const {
  std::set<std::string_view> taken;
  for (const auto& [name, library] : libraries_) {
    if (policy == Policy::kAppend && added.contains(name))
      return script_error("ERR Library ", name, " already exists");
    if (policy == Policy::kFlush || added.contains(name)) continue;
    for (const auto& [key, function] : library.functions) taken.insert(key);
  }
  for (const auto& [name, library] : added) {
    for (const auto& [key, function] : library.functions) {
      if (!taken.insert(key).second)
        return script_error("ERR Function ", function.name, " already exists");
    }
  }
  return absl::OkStatus();
}

absl::Status Libraries::add(CommandContext& context, std::span<const std::string> codes,
                            Policy policy) {
  follow_log();
  const ScriptMachine::Origin origin{.begin_us = node_.host().stopwatch_us()};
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
  for (const auto& [name, library] : libraries_) {
    const bool stays = policy != Policy::kFlush && !added.contains(name);
    if (stays) bytes += bytes_outside_lua(library.functions);
  }
  if (bytes > memory_limit_) return script_error(kScriptMemoryError);
  if (absl::Status status = check_names(added, policy); !status.ok()) return status;
  if (policy == Policy::kFlush) flush();
  stamp_.reset();
  for (auto& [name, library] : added) {
    put_system_field(context, storage::kFunctionsKey, name, library.code);
    libraries_[name] = std::move(library);
  }
  return absl::OkStatus();
}

void Libraries::remove(std::string_view name) {
  stamp_.reset();
  take_system_field(node_.keys(), storage::kFunctionsKey, name);
}

void Libraries::flush() {
  stamp_.reset();
  delete_system_key(node_.keys(), storage::kFunctionsKey);
}

}  // namespace kvorum::server
