// Which of the keys with its prefixes an index covers: those of its type that pass its FILTER, and
// are not older than its SKIPINITIALSCAN. That depends on the key alone, so all nodes agree, also
// after a rebuild. One thread.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "storage/search/definition.h"
#include "storage/search/field_values.h"

namespace kvorum::search {

struct AggregatePlan;

class CoveredKeys {
 public:
  // The definition outlives it.
  explicit CoveredKeys(const Definition& definition);
  ~CoveredKeys();

  // The error in the filter's text, if it has one.
  [[nodiscard]] const absl::Status& status() const { return status_; }
  // REQUIRES: status() is OK.
  [[nodiscard]] bool has(const IndexedValue& stored) const {
    return stored.entry.type() == definition_.type &&
           stored.entry.stamp().hlc >= definition_.least_stamp &&
           (filter_ == nullptr || passes_filter(stored));
  }

 private:
  [[nodiscard]] bool passes_filter(const IndexedValue& stored) const;

  const Definition& definition_;
  std::unique_ptr<AggregatePlan> filter_;  // with the one step FILTER
  absl::Status status_;
};

}  // namespace kvorum::search
