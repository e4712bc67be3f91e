// A dictionary of suggestions in memory. Thread: as LargeValue.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "storage/types/suggestions/suggestion_index.h"
#include "storage/values/compound_value.h"
#include "storage/values/dropped_trees.h"

namespace kvorum::storage {

class Suggestions final : public CompoundValue {
 public:
  // As CompoundMethods::create.
  static Reference create(uint64_t seed, std::string_view rows,
                          const std::shared_ptr<DroppedTrees>& dropped);

  // The views of all three are valid until the next change.
  [[nodiscard]] std::optional<Suggestion> find(std::string_view text) const;
  [[nodiscard]] const Elements& rows() const { return rows_; }
  [[nodiscard]] const SuggestionIndex& index() const { return index_; }

  [[nodiscard]] Reference clone() const override { return Reference(new Suggestions(*this)); }
  [[nodiscard]] uint64_t hash() const override { return hash_; }
  [[nodiscard]] uint64_t size() const override { return rows_.size(); }
  [[nodiscard]] size_t memory_bytes() const override;
  [[nodiscard]] uint64_t encoded_bytes() const override {
    return size() == 0 ? kNoSuggestions.size() : row_bytes_;
  }
  void visit_encoded(absl::FunctionRef<void(std::string_view)> visit) const override {
    size() == 0 ? visit(kNoSuggestions) : rows_.visit_leaves(visit);
  }
  [[nodiscard]] Reference relocate(Relocation& relocation) override;
  uint64_t relocate_parts(uint64_t cursor, Relocation& relocation) override;

  void change(std::string_view change, std::string* undo) override;
  [[nodiscard]] uint64_t count_trimmed(std::string_view /*change*/) const override { return 0; }
  void add_rows(std::string_view rows) override { put_rows(rows, nullptr); }

 private:
  Suggestions(uint64_t seed, std::shared_ptr<DroppedTrees> dropped)
      : dropped_(std::move(dropped)), rows_(Elements::Order::kName, RowTail::kValue, seed) {}
  Suggestions(const Suggestions& other);
  ~Suggestions() override;

  void put_rows(std::string_view rows, std::string* undo);
  void take(std::string_view text, std::string* undo);
  // Takes the row out of all but `rows_`.
  void forget(const Elements::Place& place, std::string* undo);

  std::shared_ptr<DroppedTrees> dropped_;  // null: the trees are freed at once
  Tree rows_;
  SuggestionIndex index_;
  uint64_t hash_ = 0;       // as hash_rows() of all rows
  uint64_t row_bytes_ = 0;  // of all rows
};

}  // namespace kvorum::storage
