// The compiled functions of one node: a cache of the libraries' code in the system database. Each
// use compares the stamp of that key, so nothing has to tell the cache of records, undo or
// snapshots. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "server/commands/scripting/script_machine.h"
#include "server/engine/host/host.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/options/options.h"
#include "storage/disk/types.h"

namespace kvorum::server {

struct Library {
  std::string code;
  RegisteredFunctions functions;  // none if this node could not load it
};

class Libraries {
 public:
  using ByName = std::map<std::string, Library, std::less<>>;
  enum class Policy : uint8_t { kAppend, kReplace, kFlush };

  Libraries(Host& host, const Options& options, KeyAccess& keys)
      : host_(host), options_(options), keys_(keys) {}

  // --- Valid until the running command changes libraries, has run a function, or ends.
  const ByName& all();
  // Case-insensitive; null if there is none.
  const RegisteredFunction* find(std::string_view name);
  size_t function_count();
  // May be null while there are no libraries.
  ScriptMachine* machine() const { return machine_.get(); }

  // --- These change the system database.
  // All of the libraries, or none.
  absl::Status add(CommandContext& context, std::span<const std::string> codes, Policy policy);
  void remove(std::string_view name);
  void flush();

 private:
  struct Indexed {
    const RegisteredFunction* function;
    std::string_view library;
  };

  void follow_log();
  void index(std::string_view name, const Library& library);
  void forget(std::string_view name);
  void note_own_change();
  void load_stored(std::string_view name, std::string_view code);
  absl::StatusOr<RegisteredFunctions> load(std::string_view code, ScriptMachine::Origin origin);
  absl::Status check_names(const ByName& added, Policy policy) const;
  void take_libraries_that_lose_functions(const ByName& added);

  Host& host_;
  const Options& options_;
  KeyAccess& keys_;
  std::unique_ptr<ScriptMachine> machine_;
  ByName libraries_;
  absl::flat_hash_map<std::string, Indexed> functions_;  // by name in lower case
  size_t function_bytes_ = 0;                            // outside of Lua
  // A stored library has failed to load, or two have a function of the same name. An import can
  // bring both.
  bool irregular_ = false;
  // The stamp of kFunctionsKey when it was loaded. Each change here has to update the cache or
  // reset this, because two changes in one record have the same stamp.
  std::optional<storage::Stamp> stamp_;
  uint64_t memory_limit_ = 0;  // when it changes, libraries that failed to load are tried again
};

}  // namespace kvorum::server
