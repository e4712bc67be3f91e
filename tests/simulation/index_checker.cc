#include "tests/simulation/index_checker.h"

#include "base/text.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::simulation {
namespace {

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
    const search::Document& document = kept.documents()[*found];
    if (document.extract() != wanted.extract() || document.stamp != wanted.stamp)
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
