// Changes a collection that is small enough to lie in its entry, without building a tree. Most
// collections are that small. The result is that of Collection::change(). Any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "storage/values/collection.h"

namespace kvorum::storage {

class InlineRows {
 public:
  // REQUIRES: no more than kMaxInlineRows bytes.
  InlineRows(ValueType type, uint64_t seed, std::string_view rows);

  // Takes the present hash of the rows, which changes then keep up to date.
  void keep_hash(RowsHash hash) { hash_ = hash; }
  [[nodiscard]] RowsHash hash() const { return hash_ ? *hash_ : hash_of(rows()); }

  // False if it takes a Collection, mostly because the rows would become too many: then rows()
  // means nothing. REQUIRES: is_change().
  [[nodiscard]] bool change(std::string_view change);
  [[nodiscard]] std::string_view rows() const { return {bytes_.data(), size_}; }
  // A change has given an expiry to a row.
  [[nodiscard]] bool wrote_expiry() const { return wrote_expiry_; }

 private:
  [[nodiscard]] Elements elements() const { return inline_elements(type_, 0, rows()); }
  [[nodiscard]] RowsHash hash_of(std::string_view run) const {
    return run.empty() ? RowsHash() : hash_rows(type_, seed_, run);
  }
  [[nodiscard]] RowsHash hash_after_splice(RowsHash all, size_t offset, size_t removed,
                                           std::string_view added) const;
  bool put(const Row& row, std::string_view bytes);
  void take(std::string_view name);
  bool exchange(std::string_view change);
  bool expire(std::string_view change);
  void take_due(std::string_view change);
  bool splice(size_t offset, size_t removed, std::string_view added);

  const ValueType type_;
  const uint64_t seed_;
  std::optional<RowsHash> hash_;
  bool wrote_expiry_ = false;
  size_t size_ = 0;
  std::array<char, kMaxInlineRows> bytes_;
};

}  // namespace kvorum::storage
