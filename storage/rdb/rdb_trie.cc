#include "storage/rdb/rdb_trie.h"

#include <string>

#include "base/long_work.h"
#include "storage/rdb/rdb_module.h"

namespace kvorum::storage {
namespace {

// Copies, as the input's view ends with its next read.
bool take_trie_string(RdbInput& input, std::string& text) {
  std::string_view saved;
  if (!rdb_module::take(input, saved)) return false;
  if (saved.empty()) return input.refuse("a string of a trie without its last byte");
  text.clear();
  base::append_long(text, saved.substr(0, saved.size() - 1));
  return true;
}

}  // namespace

bool take_rdb_trie(RdbInput& input, RdbTrieForm form,
                   absl::FunctionRef<bool(const RdbTrieEntry&)> visit) {
  uint64_t entries = 0;
  if (!rdb_module::take(input, entries)) return false;
  std::string text, payload;
  for (base::LongLoop loop; entries > 0; --entries, loop.step_over(payload.size())) {
    double weight = 0;
    uint64_t documents = 0;
    if (!take_trie_string(input, text) || !rdb_module::take(input, weight)) return false;
    if (form.has_payloads && !take_trie_string(input, payload)) return false;
    if (form.has_document_counts && !rdb_module::take(input, documents)) return false;
    if (!visit({text, weight, payload})) return false;
  }
  return true;
}

}  // namespace kvorum::storage
