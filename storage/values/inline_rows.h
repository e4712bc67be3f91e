// Changes a collection that is small enough to lie in its entry, without building a tree. Most
// collections are that small. The result is that of Collection::change(). Any thread.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include "storage/values/collection.h"

namespace kvorum::storage {

class InlineRows {
 public:
  // REQUIRES: no more than kMaxInlineRows bytes.
  InlineRows(ValueType type, std::string_view rows);

  // False if it takes a Collection, mostly because the rows would become too many: then rows()
  // means nothing. REQUIRES: is_change().
  [[nodiscard]] bool change(std::string_view change);
  [[nodiscard]] std::string_view rows() const { return {bytes_.data(), size_}; }
  // A change has given an expiry to a row.
  [[nodiscard]] bool wrote_expiry() const { return wrote_expiry_; }

 private:
  [[nodiscard]] Elements elements() const { return inline_elements(type_, 0, rows()); }
  bool put(const Row& row, std::string_view bytes);
  void take(std::string_view name);
  bool exchange(std::string_view change);
  bool expire(std::string_view change);
  void take_due(std::string_view change);
  bool splice(size_t offset, size_t removed, std::string_view added);

  const ValueType type_;
  bool wrote_expiry_ = false;
  size_t size_ = 0;
  std::array<char, kMaxInlineRows> bytes_;
};

}  // namespace kvorum::storage
