#include "tests/simulation/index_checker.h"

#include <string>
#include <vector>

#include "base/text.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::simulation {
namespace {

// The cells of an extract with texts in place of the terms' numbers, which depend on the index's
// history. Then what the columns have of the key.
std::vector<std::string> spelled_out(const search::Index& index, search::DocumentNumber number) {
  const search::Documents& documents = index.documents();
  search::Cells cells(documents[number].extract());
  std::vector<std::string> texts;
  const auto add_cell = [&](const search::TermColumn* terms) {
    const search::TermCell cell = {cells.next()};
    texts.emplace_back(terms == nullptr ? cell.bytes : "terms");
    if (terms == nullptr) return;
    cell.for_each_entry([&](uint32_t entry) {
      texts.push_back(entry < search::kFirstValueMark ? std::string(terms->text_of(entry))
                                                      : base::concat("mark ", entry));
    });
  };
  add_cell(nullptr);
  for (const search::Field& field : index.definition().fields) {
    add_cell(field.type == search::FieldType::kTag ? &index.tags(field) : nullptr);
    add_cell(nullptr);
    if (field.type == search::FieldType::kNumeric)
      texts.push_back(std::to_string(index.numbers(field).first_number_of(number)));
  }
  add_cell(&index.missing_fields());
  add_cell(nullptr);
  add_cell(nullptr);
  add_cell(&index.words());
  texts.push_back(base::concat(documents.stamp_of(number).value(), " ",
                               documents.figures_of(number).length, " ",
                               documents[number].highest_frequency));
  return texts;
}

std::string difference_to_rebuilt(const search::Index& kept, const storage::Keyspace& keyspace) {
  search::Index rebuilt(kept.definition(), keyspace.hash_seed());
  search::ExtractMaker maker;
  keyspace.for_each(storage::kIndexedDatabase, [&](const storage::Entry& entry) {
    if (kept.definition().has_prefix_of(entry.key())) rebuilt.update(entry.key(), &entry, maker);
  });
  for (search::DocumentNumber number = 0; number < rebuilt.documents().end(); ++number) {
    const search::Document& wanted = rebuilt.documents()[number];
    const auto found = kept.documents().find(wanted.key());
    if (!found.has_value()) return base::concat("lacks the key ", wanted.key());
    if (spelled_out(kept, *found) != spelled_out(rebuilt, number))
      return base::concat("has an old value of ", wanted.key());
    for (size_t i = 0; i < kept.vector_columns().size(); ++i) {
      if (kept.vector_columns()[i]->store().vectors_of(*found) !=
          rebuilt.vector_columns()[i]->store().vectors_of(number))
        return base::concat("has an old vector of ", wanted.key());
    }
  }
  const auto sums = [](const search::Index& index) {
    return base::concat(index.documents().size(), " keys, ", index.row_count(), " rows, ",
                        index.words().term_count(), " words, length ", index.total_length());
  };
  if (sums(kept) == sums(rebuilt)) return {};
  return base::concat("has ", sums(kept), " instead of ", sums(rebuilt));
}

}  // namespace

std::string difference_in_indexes(server::Node& node) {
  node.index_upkeep().refresh();
  for (const auto& [name, named] : node.index_upkeep().indexes().all()) {
    if (named.stage != search::NamedIndex::Stage::kReady) continue;
    const std::string difference = difference_to_rebuilt(*named.index, node.keyspace());
    if (!difference.empty()) return base::concat("the index ", name, " ", difference);
  }
  return {};
}

}  // namespace kvorum::simulation
