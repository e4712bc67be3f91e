// Passes over what Redis has written and kvorum does not hold. False: damaged; the input's status
// says where. One thread.
#pragma once

#include <cstdint>
#include <string>

#include "storage/rdb/rdb_format.h"
#include "storage/rdb/rdb_input.h"

namespace kvorum::storage {

[[nodiscard]] bool skip_array(RdbInput& input);      // Redis 8.8
[[nodiscard]] bool skip_path_hash(RdbInput& input);  // Valkey 9.2
// What modules have attached to a key.
[[nodiscard]] bool skip_key_metadata(RdbInput& input);
// The rest of a module's value (rdb_module.h).
[[nodiscard]] bool skip_module_parts(RdbInput& input);
[[nodiscard]] bool skip_old_function(RdbInput& input);

}  // namespace kvorum::storage
