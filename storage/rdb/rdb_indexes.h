// What a dump says about the indexes of Redis's search module, as far as FT.INFO does not show it.
// One thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "storage/rdb/rdb_input.h"

namespace kvorum::storage {

struct RdbIndex {
  std::string name = {};
  std::vector<std::string> aliases = {};
  bool is_temporary = false, has_synonyms = false, has_phonetic_field = false;
};

struct RdbIndexes {
  // kUnreadable: the module has written a layout that is not known.
  enum class State : uint8_t { kAbsent, kRead, kUnreadable };

  State state = State::kAbsent;
  std::vector<RdbIndex> all = {};
};

// Takes what a module has saved besides its values, and skips it unless it is the search module's
// list of indexes. False: damaged; the input's status says where.
[[nodiscard]] bool take_module_data(RdbInput& input, RdbIndexes& indexes);

}  // namespace kvorum::storage
