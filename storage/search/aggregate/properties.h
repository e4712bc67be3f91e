// Gives the properties of an FT.AGGREGATE their slots, and finds out what to load for them. That
// is known only at the end, because the query and its options define properties too. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/search/aggregate/plan.h"

namespace kvorum::search::aggregate {

class Properties {
 public:
  // Errors go to `in`.
  Properties(const Definition& definition, ArgumentReader& in) : definition_(definition), in_(in) {}

  // For a step that reads it. Before GROUPBY, a field of the index needs no LOAD.
  Slot read(std::string_view name, std::string_view error_if_unknown);
  // For a step that computes it. It hides an earlier property of that name.
  Slot write(std::string_view name);
  void load(std::string_view source, std::string_view name);
  void load_all();
  // Does nothing after a GROUPBY.
  void load_key_and_score();
  // The rows after a GROUPBY have only these properties, in the first slots.
  void begin_groups(const std::vector<std::string>& names);

  // Fills in the loads, the columns and the sizes of the rows.
  void finish(AggregatePlan& plan);

 private:
  struct Wanted {
    std::string source;
    Slot slot;
    std::optional<std::string> error_if_unknown;  // nullopt: LOAD has named it
    bool is_used_by_step = false;
  };

  Column* find(std::string_view name);
  Slot add_slot(size_t& row_size);
  [[nodiscard]] bool is_grouped() const { return row_sizes_.size() > 1; }
  bool may_load();
  // Nullopt if no key can have it.
  std::optional<Load> load_for(const Wanted& wanted, const AggregatePlan& plan);
  void show_what_the_query_gives(const AggregatePlan& plan);

  const Definition& definition_;
  ArgumentReader& in_;
  std::vector<Column> columns_;
  std::vector<size_t> row_sizes_ = {0};  // before the first GROUPBY, and after each
  std::vector<Wanted> wanted_;
  bool loads_all_ = false;
};

}  // namespace kvorum::search::aggregate
