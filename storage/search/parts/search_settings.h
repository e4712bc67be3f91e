// What all shards need alike for a search: the definitions, aliases, synonyms and dictionaries.
// The stamp of SKIPINITIALSCAN is each shard's own. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::search {

// The digests of a keyspace depend on its hash seed, and these do not. They are kept until their
// keys change.
class SettingDigests {
 public:
  // Of the index with this name or alias: its own name, its definition and its synonyms. 0: there
  // is none.
  [[nodiscard]] uint64_t of_index(const storage::Keyspace& keyspace, std::string_view name);
  // Of all indexes and aliases. 0: there are none.
  [[nodiscard]] uint64_t of_indexes(const storage::Keyspace& keyspace);
  [[nodiscard]] uint64_t of_dictionaries(const storage::Keyspace& keyspace);

 private:
  void follow_indexes(const storage::Keyspace& keyspace);

  // Keyspace::entry_digest() of the keys from which the digests were made.
  std::pair<uint64_t, uint64_t> indexes_and_synonyms_;
  uint64_t dictionaries_key_ = 0;
  std::map<std::string, uint64_t, std::less<>> by_name_;
  uint64_t indexes_ = 0, dictionaries_ = 0;
};

// Never empty. docs/internals/shard-protocol.md has the bytes.
[[nodiscard]] std::string encode_search_settings(const storage::Keyspace& keyspace);

// Visits the effects that give the keyspace these settings. They leave alone what is equal, so no
// such index is built again. Each is short enough for a record, and `apply` may apply it at once.
// False, without an effect: the settings are malformed.
[[nodiscard]] bool take_search_settings(const storage::Keyspace& keyspace, std::string_view encoded,
                                        absl::FunctionRef<void(const storage::Effect&)> apply);

}  // namespace kvorum::search
