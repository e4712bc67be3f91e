#include "storage/search/aggregate/properties.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "storage/search/errors.h"

namespace kvorum::search::aggregate {
namespace {

constexpr std::string_view kKeyProperty = "__key", kScoreProperty = "__score";

}  // namespace

Column* Properties::find(std::string_view name) {
  const auto found = std::ranges::find(columns_, name, &Column::name);
  return found == columns_.end() ? nullptr : &*found;
}

Slot Properties::add_slot(size_t& row_size) {
  if (row_size == kMaxProperties)
    in_.fail(base::concat("ERR a row is limited to ", kMaxProperties, " properties"));
  return row_size++;
}

Slot Properties::read(std::string_view name, std::string_view error_if_unknown) {
  if (const Column* column = find(name)) {
    const auto wanted = std::ranges::find(wanted_, column->slot, &Wanted::slot);
    if (wanted != wanted_.end() && !is_grouped()) wanted->is_used_by_step = true;
    return column->slot;
  }
  if (is_grouped()) in_.fail(error_if_unknown);
  const Slot slot = write(name);
  wanted_.push_back({std::string(name), slot, std::string(error_if_unknown), true});
  return slot;
}

Slot Properties::write(std::string_view name) {
  Column* column = find(name);
  if (column == nullptr) column = &columns_.emplace_back(Column{std::string(name)});
  return column->slot = add_slot(row_sizes_.back());
}

bool Properties::may_load() {
  if (is_grouped()) in_.fail("LOAD cannot be applied after projectors or reducers");
  return in_.status().ok();
}

void Properties::load(std::string_view source, std::string_view name) {
  if (!may_load()) return;
  if (const Column* column = find(name)) {
    const auto earlier = std::ranges::find(wanted_, column->slot, &Wanted::slot);
    if (earlier == wanted_.end() || !earlier->error_if_unknown.has_value()) return;
  }
  wanted_.push_back({std::string(source), write(name), std::nullopt});
}

void Properties::load_all() {
  if (!may_load()) return;
  if (definition_.is_on_json()) return load("$", "$");
  loads_all_ = true;
}

void Properties::load_key_and_score() {
  if (is_grouped()) return;
  load(kKeyProperty, kKeyProperty);
  load(kScoreProperty, kScoreProperty);
}

void Properties::begin_groups(const std::vector<std::string>& names) {
  columns_.clear();
  row_sizes_.push_back(0);
  for (const std::string& name : names) {
    if (find(name) != nullptr)
      in_.fail(base::concat("Property `", excerpt(name), "` specified more than once"));
    if (in_.status().ok()) write(name);
  }
}

void Properties::finish(AggregatePlan& plan) {
  Steps& steps = plan.steps;
  if (!is_grouped()) show_what_the_query_gives(plan);
  for (const Wanted& wanted : wanted_) {
    if (std::optional<Load> load = load_for(wanted, plan)) steps.loads.push_back(*std::move(load));
  }
  if (loads_all_ && !is_grouped()) {
    steps.whole_hash = row_sizes_.front()++;
    steps.loads.push_back({.source = Load::Source::kWholeHash, .slot = *steps.whole_hash});
  }
  steps.columns = std::move(columns_);
  auto row_size = row_sizes_.begin();
  steps.row_size = *row_size;
  for (Step& step : steps.in_order) {
    if (auto* group = std::get_if<GroupStep>(&step)) group->row_size = *++row_size;
  }
}

void Properties::show_what_the_query_gives(const AggregatePlan& plan) {
  std::vector<std::string> names = plan.request.distance_names;
  if (plan.with_scores) names.emplace_back(kScoreProperty);
  for (const std::string& name : names) {
    if (find(name) == nullptr) load(name, name);
  }
  std::stable_partition(columns_.begin(), columns_.end(), [&](const Column& column) {
    return std::ranges::count(names, column.name) != 0;
  });
}

std::optional<Load> Properties::load_for(const Wanted& wanted, const AggregatePlan& plan) {
  using enum Load::Source;
  const std::vector<std::string>& distances = plan.request.distance_names;
  if (const auto found = std::ranges::find(distances, wanted.source); found != distances.end())
    return Load{kDistance, wanted.slot, static_cast<size_t>(found - distances.begin())};
  if (wanted.source == kScoreProperty && (plan.with_scores || plan.offers_scores))
    return Load{kScore, wanted.slot};
  const bool is_named = !wanted.error_if_unknown.has_value() || loads_all_;
  const bool shows_all = plan.request.dialect >= 3;
  if (const Field* field = definition_.find(wanted.source)) {
    return Load{.source = definition_.is_on_json() ? kPath : kHashField,
                .slot = wanted.slot,
                .hash_field = field->identifier,
                .path = field->path,
                .field = field,
                .is_sortable = field->sortable,
                .is_named = is_named,
                .is_used_by_step = wanted.is_used_by_step,
                .shows_all = shows_all};
  }
  if (wanted.source == kKeyProperty) return Load{kKey, wanted.slot};
  if (!is_named) in_.fail(*wanted.error_if_unknown);
  if (!definition_.is_on_json())
    return Load{.source = kHashField, .slot = wanted.slot, .hash_field = wanted.source};
  if (!wanted.source.starts_with('$')) return std::nullopt;
  absl::StatusOr<json::Path> path = parse_field_path(wanted.source);
  if (!path.ok()) return std::nullopt;
  const auto tags = std::ranges::find_if(definition_.fields, [&](const Field& field) {
    return field.type == FieldType::kTag && field.identifier == wanted.source;
  });
  return Load{.source = kPath,
              .slot = wanted.slot,
              .path = *std::move(path),
              .field = tags == definition_.fields.end() ? nullptr : &*tags,
              .is_named = true,
              .is_used_by_step = wanted.is_used_by_step,
              .shows_all = shows_all};
}

}  // namespace kvorum::search::aggregate
