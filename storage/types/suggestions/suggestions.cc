#include "storage/types/suggestions/suggestions.h"

#include <array>

#include "base/check.h"
#include "storage/values/allocation_size.h"
#include "storage/values/digest.h"
#include "storage/values/relocation.h"

namespace kvorum::storage {

LargeValue::Reference Suggestions::create(uint64_t seed, std::string_view rows,
                                          const std::shared_ptr<DroppedTrees>& dropped) {
  if (rows.empty()) return nullptr;
  auto* suggestions = new Suggestions(seed, dropped);
  if (rows != kNoSuggestions) suggestions->add_rows(rows);
  return Reference(suggestions);
}

Suggestions::Suggestions(const Suggestions& other)
    : dropped_(other.dropped_),
      rows_(other.rows_),
      index_(other.index_),
      hash_(other.hash_),
      row_bytes_(other.row_bytes_) {}

Suggestions::~Suggestions() {
  if (dropped_ == nullptr) return;
  for (Tree* each : {&rows_, &index_.by_letters, &index_.by_group}) dropped_->add(std::move(*each));
}

std::optional<Suggestion> Suggestions::find(std::string_view text) const {
  const Elements::Place place = rows_.lower_bound(text);
  if (place.at_end() || place.row().name != text) return std::nullopt;
  return suggestion_of(place.row());
}

size_t Suggestions::memory_bytes() const {
  return allocation_bytes(sizeof(Suggestions)) + rows_.memory_bytes() +
         index_.by_letters.memory_bytes() + index_.by_group.memory_bytes();
}

LargeValue::Reference Suggestions::relocate(Relocation& relocation) {
  if (!relocation.wants(this, sizeof(*this))) return nullptr;
  Reference moved = clone();
  dropped_ = nullptr;  // the clone shares the trees, so do not queue them for freeing
  return moved;
}

uint64_t Suggestions::relocate_parts(uint64_t cursor, Relocation& relocation) {
  const std::array<Tree*, 3> trees = {&rows_, &index_.by_letters, &index_.by_group};
  return Tree::relocate(trees, cursor, relocation);
}

void Suggestions::change(std::string_view change, std::string* undo) {
  CHECK(!shared());
  const auto kind = static_cast<SuggestionChange>(change.front());
  change.remove_prefix(1);
  kind == SuggestionChange::kPut ? put_rows(change, undo) : take(change, undo);
}

void Suggestions::put_rows(std::string_view rows, std::string* undo) {
  constexpr size_t kStepsOfRow = 4;
  base::LongLoop loop;
  for (Row row; !rows.empty(); loop.step(kStepsOfRow + row.value.size() / 1024)) {
    const std::string_view bytes(rows.data(), load_row(rows.data(), RowTail::kValue, row));
    rows.remove_prefix(bytes.size());
    const Elements::Place place = rows_.lower_bound(row.name);
    if (!place.at_end() && place.row().name == row.name) {
      forget(place, undo);
      rows_.replace(place, bytes);
    } else {
      if (undo != nullptr) add_step(SuggestionChange::kTake, row.name, *undo);
      rows_.insert(bytes);
    }
    index_.add(suggestion_of(row));
    hash_ += hash_key(bytes, rows_.seed());
    row_bytes_ += bytes.size();
  }
}

void Suggestions::take(std::string_view text, std::string* undo) {
  const Elements::Place place = rows_.lower_bound(text);
  if (place.at_end() || place.row().name != text) return;
  forget(place, undo);
  rows_.erase(place);
}

void Suggestions::forget(const Elements::Place& place, std::string* undo) {
  const std::string_view bytes = place.bytes();
  if (undo != nullptr) add_step(SuggestionChange::kPut, bytes, *undo);
  index_.remove(suggestion_of(place.row()));
  hash_ -= hash_key(bytes, rows_.seed());
  row_bytes_ -= bytes.size();
}

}  // namespace kvorum::storage
