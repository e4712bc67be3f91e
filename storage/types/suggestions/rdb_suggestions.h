// Suggestions in Redis's format: a trie (rdb_trie.h) as the module type trietype0. Version 1 adds
// payloads, and version 2 counts of documents. All three are read, and version 1 is written. The
// functions are those of TypeMethods.
#pragma once

#include "storage/values/type_methods.h"

namespace kvorum::storage {

[[nodiscard]] bool is_rdb_suggestions(RdbTag tag);
[[nodiscard]] bool take_rdb_suggestions(RdbInput& input, RdbTag tag, uint64_t max_bytes,
                                        RdbValue& value);
base::Steps write_rdb_suggestions(ByteRange rows, RdbTarget target, std::string& out);

}  // namespace kvorum::storage
