// Decides which clauses of HIGHLIGHT and SUMMARIZE apply to a returned value. Pure.
#pragma once

#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "base/text.h"
#include "storage/search/highlight/marked_text.h"
#include "storage/search/request.h"

namespace kvorum::search::highlight {

// The `named_…` functions give only what clauses with FIELDS ask for. complete() adds the rest.
class FieldChoice {
 public:
  // The arguments outlive it. REQUIRES: the request has `highlighting`.
  FieldChoice(const Definition& definition, const Request& request);

  // For an item of RETURN, or the field of SORTBY.
  [[nodiscard]] Treatment named_column(std::string_view source, std::string_view name) const;
  // For a field of a hash or a path, under any of the names that the schema has for it.
  [[nodiscard]] Treatment named_identifier(std::string_view identifier) const;
  [[nodiscard]] Treatment complete(Treatment named) const;

 private:
  using Map = absl::flat_hash_map<std::string_view, Treatment, base::TextHash>;

  [[nodiscard]] static Treatment find_in(const Map& map, std::string_view key);

  const Definition& definition_;
  const Options& options_;
  const bool has_return_;
  Map by_name_, by_identifier_;
};

// Gives `treatment` the parts of `other` that it lacks. A text field goes before any other, and
// one that FIELDS names before the rest.
void fill_in(Treatment& treatment, const Treatment& other);

}  // namespace kvorum::search::highlight
