// The definitions of search indexes in a dump, and the dictionaries of FT.SPELLCHECK, as Redis's
// search module 2.6 to 8.12 saves them. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "storage/rdb/rdb_input.h"

namespace kvorum::storage {

using WordsByName = std::map<std::string, std::vector<std::string>>;

struct RdbIndex {
  std::string name = {};
  // Of FT.CREATE, after the name. They include what kvorum lacks, so that it refuses them.
  std::vector<std::string> arguments = {};
  // What the arguments leave out, such as "is TEMPORARY". A constant; empty: nothing.
  std::string_view unsupported = {};
  std::vector<std::string> aliases = {};
  WordsByName synonyms = {};  // by group
};

struct RdbIndexes {
  // kUnreadable: Redis's module has written a layout that is not known. kOfValkey: valkey-search
  // has saved indexes, which are not read.
  enum class State : uint8_t { kAbsent, kRead, kUnreadable, kOfValkey };

  State state = State::kAbsent;
  std::vector<RdbIndex> all = {};
  WordsByName dictionaries = {};
  bool has_unreadable_dictionaries = false;
};

// Takes what a module has saved besides its values. Unless that is a list of indexes or of
// dictionaries, it is skipped and counted in `other_parts`. False: damaged; the input's status says
// where.
[[nodiscard]] bool take_module_data(RdbInput& input, RdbIndexes& indexes, uint64_t& other_parts);

}  // namespace kvorum::storage
