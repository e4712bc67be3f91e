#include "storage/types/suggestions/rdb_suggestions.h"

#include <algorithm>
#include <vector>

#include "base/long_work.h"
#include "storage/rdb/rdb_module.h"
#include "storage/rdb/rdb_trie.h"
#include "storage/rdb/rdb_value.h"
#include "storage/types/suggestions/suggestion_rows.h"
#include "storage/values/row_runs.h"

namespace kvorum::storage {
namespace {

constexpr uint64_t trie_module_id(uint64_t version) {
  return rdb_module::id_of("trietype0", version);
}

// Of two rows with one text the later one stays, as in Redis.
std::string sorted_suggestion_rows(std::string_view rows) {
  base::LongLoop loop;
  std::vector<Suggestion> all;
  for (Suggestion each; take_suggestion_row(rows, each); loop.step()) all.push_back(each);
  std::ranges::stable_sort(all, [&loop](const Suggestion& one, const Suggestion& other) {
    loop.step();
    return one.text < other.text;
  });
  std::string sorted;
  for (size_t i = 0; i < all.size(); loop.step_over(all[i++].payload.size())) {
    if (i + 1 == all.size() || all[i + 1].text != all[i].text)
      append_suggestion_row(all[i], sorted);
  }
  if (sorted.empty()) sorted = kNoSuggestions;
  return sorted;
}

void append_trie_string(std::string_view text, std::string& out) {
  append_rdb_length(rdb_module::kString, out);
  append_rdb_length(text.size() + 1, out);
  out += text;
  out += '\0';
}

}  // namespace

bool is_rdb_suggestions(RdbTag tag) {
  return tag.module_id >= trie_module_id(0) && tag.module_id <= trie_module_id(2);
}

bool take_rdb_suggestions(RdbInput& input, RdbTag tag, uint64_t max_bytes, RdbValue& value) {
  const RdbTrieForm form = {.has_payloads = tag.module_id >= trie_module_id(1),
                            .has_document_counts = tag.module_id >= trie_module_id(2)};
  std::string rows;
  const auto add = [&](const RdbTrieEntry& entry) {
    const Suggestion suggestion{entry.text, static_cast<float>(entry.weight), entry.payload};
    if (!suggestion.is_valid()) {
      value.unsupported =
          "a dictionary of suggestions with a payload above 1 MiB, or an invalid text or weight";
      return true;
    }
    append_suggestion_row(suggestion, rows);
    return rows.size() <= max_bytes || input.refuse(kRdbValueTooLarge);
  };
  if (!take_rdb_trie(input, form, add)) return false;
  if (value.unsupported.empty()) value.bytes = sorted_suggestion_rows(rows);
  return rdb_module::expect(input, rdb_module::kEnd);
}

base::Steps write_rdb_suggestions(ByteRange rows, RdbTarget /*target*/, std::string& out) {
  base::LongLoop loop;
  uint64_t count = 0;
  RowRuns counted(ValueType::kSuggestions, rows);
  for (std::string_view run; !(run = counted.next()).empty();) {
    for (Suggestion each; take_suggestion_row(run, each); loop.step()) ++count;
  }
  append_rdb_length(trie_module_id(1), out);
  rdb_module::append_unsigned(count, out);
  RowRuns written(ValueType::kSuggestions, rows);
  for (std::string_view run; !(run = written.next()).empty();) {
    for (Suggestion each; take_suggestion_row(run, each); loop.step()) {
      append_trie_string(each.text, out);
      rdb_module::append_double(double{each.weight}, out);
      append_trie_string(each.payload, out);
      if (out.size() >= kRdbPartBytes) co_await pause_if_full(out);
    }
  }
  append_rdb_length(rdb_module::kEnd, out);
}

}  // namespace kvorum::storage
