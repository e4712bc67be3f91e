// A trie of suggestions, as Redis's search module saves it in a module's value (rdb_module.h).
// Each string has one extra last byte:
//
//   trie  = number of entries, entries in any order
//   entry = text, weight, perhaps a payload, perhaps a number of documents
//
// Pure but for the input, any thread.
#pragma once

#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/rdb/rdb_input.h"

namespace kvorum::storage {

// Which parts the entries have. The trie itself does not say.
struct RdbTrieForm {
  bool has_payloads = false;
  bool has_document_counts = false;
};

// Without the extra bytes. The views are valid during the visit.
struct RdbTrieEntry {
  std::string_view text;
  double weight = 0;
  std::string_view payload;
};

// False if the input is damaged, or if `visit` returns false, which must refuse the input first.
// Does not take the end of the module's value.
[[nodiscard]] bool take_rdb_trie(RdbInput& input, RdbTrieForm form,
                                 absl::FunctionRef<bool(const RdbTrieEntry&)> visit);

}  // namespace kvorum::storage
