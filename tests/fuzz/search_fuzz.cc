// Definitions of indexes, and queries. Whatever is accepted runs on a few keys, made of the same
// bytes, and finds each key at most once. Removing the keys leaves no row.
//
// Input: lines. The first has the arguments of FT.CREATE after the name, the second is a query, the
// third has its options, for each command that takes them. Each further one is a document, and a
// hash of its words.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "storage/json/text.h"
#include "storage/keyspace/keyspace.h"
#include "storage/search/aggregate/pipeline.h"
#include "storage/search/explanation.h"
#include "storage/search/highlight/highlighter.h"
#include "storage/search/hybrid/fusion.h"
#include "storage/search/request.h"
#include "storage/search/search.h"
#include "storage/search/spell_check.h"
#include "storage/values/collection.h"

namespace kvorum::search {
namespace {

void store_fuzzed_key(storage::Keyspace& keyspace, storage::ValueType type, std::string_view key,
                      std::string_view line) {
  std::string value;
  if (type == storage::ValueType::kDocument) {
    value = json::normalize(line).value_or("null");
  } else {
    const std::vector<std::string_view> words = base::split(line, "\t");
    storage::begin_put(value);
    storage::append_row({.name = "all", .value = line}, storage::RowTail::kValue, value);
    for (size_t i = 0; i + 1 < words.size(); i += 2)
      append_row(storage::Row{words[i], words[i + 1]}, storage::RowTail::kValue, value);
  }
  const bool is_hash = type == storage::ValueType::kHash;
  storage::Inverse inverse;
  keyspace.apply({.kind = is_hash ? storage::EffectKind::kChange : storage::EffectKind::kSet,
                  .type = type,
                  .key = key,
                  .value = value},
                 {}, inverse);
}

QueryBudget::Check short_patience() {
  return [checks = 0](size_t) mutable {
    return ++checks < 100 ? absl::OkStatus() : absl::DeadlineExceededError("");
  };
}

void highlight_fuzzed_key(highlight::Highlighter& highlighter, const IndexedValue& stored,
                          const QueryBudget& budget) {
  const highlight::FieldChoice& choice = highlighter.choice();
  if (stored.entry.type() == storage::ValueType::kDocument) {
    const std::string_view document = stored.entry.string();
    const std::string text = highlighter.rewrite_json(document, *json::find_matches(document, {}),
                                                      choice.named_column("$", "$"));
    CHECK(!budget.status().ok() || json::normalize(text).ok());
    return;
  }
  const storage::Elements fields = stored.entry.elements(stored.hash_seed);
  for (auto place = fields.begin(); !place.at_end(); place.next()) {
    std::ignore = highlighter.rewrite_text(
        place.row().value, choice.complete(choice.named_identifier(place.row().name)));
  }
}

void check_fuzzed_query(Arguments arguments, Index& index, const storage::Keyspace& keyspace) {
  const absl::StatusOr<Request> request = parse_request(arguments, index.definition());
  if (!request.ok()) return;
  CHECK(explain(*request, index.definition()).value_or("\n").ends_with('\n'));
  QueryBudget budget(short_patience());
  Search search(*request, request->selection, {index, keyspace, budget});
  std::optional<highlight::Highlighter> highlighter;
  if (request->highlighting.has_value()) highlighter.emplace(*request, index, budget);
  std::set<std::string_view> keys;
  while (search.advance() == Pull::kItem) {
    if (highlighter.has_value()) highlight_fuzzed_key(*highlighter, search.match().value, budget);
    CHECK(keys.insert(search.match().value.entry.key()).second);
    CHECK(keys.size() <= search.total() && search.total() <= index.size());
  }
}

void run_fuzzed_aggregate(Arguments arguments, Index& index, const storage::Keyspace& keyspace) {
  const absl::StatusOr<AggregatePlan> plan = parse_aggregate(arguments, index.definition());
  if (!plan.ok()) return;
  QueryBudget budget(short_patience());
  Search search(plan->request, selection_for(*plan), {index, keyspace, budget});
  Pipeline pipeline(budget, 1);
  pipeline.add_plan(*plan, search);
  while (pipeline.advance() == Pull::kItem)
    pipeline.visit_row(plan->steps,
                       [](std::string_view, const Value& value) { CHECK(!value.is_missing()); });
}

void run_fuzzed_hybrid(Arguments arguments, Index& index, const storage::Keyspace& keyspace) {
  std::vector<std::string_view> all = {"SEARCH"};
  all.append_range(arguments);
  absl::StatusOr<HybridPlan> plan = parse_hybrid(all, index.definition(), {});
  if (!plan.ok()) return;
  // Without steps the total is that of the fused keys. With them it may count groups.
  for (const bool has_steps : {true, false}) {
    if (!has_steps) plan->rows.steps.in_order.clear();
    QueryBudget budget(short_patience());
    Search text(plan->text, text_selection_for(*plan), {index, keyspace, budget});
    Search vector(plan->vector, vector_selection_for(*plan), {index, keyspace, budget});
    Pipeline pipeline(budget, 1);
    add_sides(*plan, text, vector, pipeline);
    add_fusion_and_steps(*plan, pipeline);
    while (pipeline.advance() == Pull::kItem) {
      CHECK(text.total() <= index.size());
      CHECK(has_steps || pipeline.total() <= index.size());
    }
  }
}

void run_fuzzed_spell_check(Arguments arguments, const Index& index) {
  const absl::StatusOr<SpellingRequest> request = parse_spelling(arguments, index);
  if (!request.ok()) return;
  QueryBudget budget(short_patience());
  SpellCheck check(*request, {}, 1, budget);
  for (const UnknownWord& word : find_near_words(*request, index, budget))
    check.add(word, index.size());
  check.proceed([&](std::string_view, std::span<const SpellCheck::Correction> corrections) {
    for (const auto& [word, score] : corrections)
      CHECK(index.words().find(word).has_value() && score > 0 && score <= 1);
  });
}

// No text is an error in a search box.
void check_typed_text(std::string_view text, Index& index, const storage::Keyspace& keyspace) {
  const std::string_view arguments[] = {
      "$q=>{$text: true; $typos: true}", "PARAMS", "2", "q", text, "DIALECT", "2"};
  CHECK(parse_request(arguments, index.definition()).ok());
  check_fuzzed_query(arguments, index, keyspace);
}

void fuzz_search(std::string_view input) {
  const std::vector<std::string_view> lines = base::split(input, "\n");
  if (lines.size() < 3) return;
  const absl::StatusOr<Definition> definition =
      decode_definition("i", encode_definition(base::split(lines[0], " ")));
  if (!definition.ok()) return;
  storage::Keyspace keyspace(1);
  Index index(*definition, keyspace.hash_seed());
  ExtractMaker maker;
  const std::string_view keys[] = {"a", "b", "c", "d"};
  for (size_t i = 3; i < lines.size(); ++i) {
    const std::string_view key = keys[i % std::size(keys)];
    store_fuzzed_key(keyspace, definition->type, key, lines[i]);
    index.update(key, keyspace.find(0, key), maker);
  }
  std::vector<std::string_view> arguments = base::split(lines[2], " ");
  arguments.insert(arguments.begin(), lines[1]);
  check_fuzzed_query(arguments, index, keyspace);
  run_fuzzed_aggregate(arguments, index, keyspace);
  run_fuzzed_hybrid(arguments, index, keyspace);
  run_fuzzed_spell_check(arguments, index);
  check_typed_text(lines[1], index, keyspace);
  for (const std::string_view key : keys) index.update(key, nullptr, maker);
  CHECK(index.row_count() == 0 && index.words().term_count() == 0 && index.total_length() == 0);
}

}  // namespace
}  // namespace kvorum::search

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer prescribes the name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  kvorum::search::fuzz_search({reinterpret_cast<const char*>(data), size});
  return 0;
}
