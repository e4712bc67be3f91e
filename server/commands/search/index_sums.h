// The figures of FT.INFO that add up over shards. Belongs to the loop.
#pragma once

#include <cstdint>
#include <vector>

#include "storage/search/aggregate/expression.h"
#include "storage/search/indexes.h"

namespace kvorum::server {

struct IndexSums {
  // All are 0.
  explicit IndexSums(const search::Definition& definition)
      : failures(1 + definition.fields.size()) {}
  // REQUIRES: the index has not been given up.
  explicit IndexSums(const search::NamedIndex& named);

  [[nodiscard]] search::aggregate::Row as_row() const;
  // REQUIRES: it has the size of as_row().
  void add(const search::aggregate::Row& row);

  uint64_t documents = 0, numbers = 0, terms = 0, rows = 0;
  uint64_t all_bytes = 0, extract_bytes = 0, vector_bytes = 0;
  uint64_t known_keys = 0, unread_keys = 0;  // with the hidden ones
  uint64_t builds = 0, uses = 0;
  uint64_t used_dialects = 0;                     // a bit for each
  std::vector<search::Index::Failures> failures;  // of the index, and then of each field
};

}  // namespace kvorum::server
