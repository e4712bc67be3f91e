// Counts the matches that have the same values in some fields. An aggregate that only counts its
// groups then needs one of them, and loads no other key. Belongs to the node's loop.
#pragma once

#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/text.h"
#include "storage/search/documents.h"
#include "storage/search/kept_values.h"
#include "storage/search/query_budget.h"

namespace kvorum::search {

struct ComparedField {
  const Field* field = nullptr;
  bool by_sort_text = false;  // which is in the extract; else by the key's own bytes
};

class AlikeMatches {
 public:
  AlikeMatches(std::span<const ComparedField> fields, const Documents& documents,
               const KeptValues& values, QueryBudget& budget)
      : fields_(fields), documents_(documents), values_(values), budget_(budget) {}

  // Counts them, and keeps only those that are the first of their group.
  void keep_first_of_each_group(DocumentPage& matches);
  // For how many matches such a first one stands.
  [[nodiscard]] uint64_t count_of(DocumentNumber first) const {
    const auto found = counts_.find(first);
    return found == counts_.end() ? 1 : *found->second;
  }

 private:
  // False: it has been counted with an earlier one.
  bool add(DocumentNumber document);
  // Appends to values_of_group_. False: the document cannot be compared.
  bool append_value(const ComparedField& compared, DocumentNumber document);
  bool append_value(std::string_view text);

  const std::span<const ComparedField> fields_;
  const Documents& documents_;
  const KeptValues& values_;
  QueryBudget& budget_;
  std::string values_of_group_;
  absl::flat_hash_map<std::string, uint64_t*, base::TextHash, std::equal_to<>> groups_;
  absl::flat_hash_map<DocumentNumber, const uint64_t*> counts_;
  std::deque<uint64_t> numbers_;  // to which those two point
};

}  // namespace kvorum::search
