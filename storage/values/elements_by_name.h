// Looks up and scans the rows of a hash, a set or a sorted set by their names. A large sorted set
// has two indexes for that: one of its short members, and one of the long ones (long_names.h).
//
// A view: valid until the collection changes. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/values/elements.h"
#include "storage/values/long_names.h"

namespace kvorum::storage {

class ElementsByName {
 public:
  // NOLINTNEXTLINE(google-explicit-constructor): the rows of a hash or a set are their own index
  ElementsByName(const Elements& rows) : rows_(rows) {}
  // `locators`: null if no member is long.
  ElementsByName(const Elements& short_members, const Elements* locators, const Elements& members)
      : rows_(short_members), locators_(locators), members_(&members) {}

  // See Elements for all three.
  [[nodiscard]] Elements::Place find(std::string_view name) const {
    if (locators_ == nullptr || !long_names::is_long(name)) return rows_.find(name);
    return long_names::find(*locators_, *members_, name);
  }
  void find_each(std::span<const std::string_view> names,
                 absl::FunctionRef<bool(const Elements::Place&)> visit) const;
  uint64_t scan(uint64_t cursor, size_t count, absl::FunctionRef<void(const Row&)> visit) const;

 private:
  Elements rows_;
  const Elements* locators_ = nullptr;
  const Elements* members_ = nullptr;
};

}  // namespace kvorum::storage
