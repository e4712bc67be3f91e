// The values of an index's keys as they were when a search began. Most are read from the keyspace.
// One that is about to change is copied first, which for a large one only shares it. Belongs to the
// node's loop.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "absl/container/btree_map.h"
#include "storage/keyspace/keyspace.h"
#include "storage/search/documents.h"
#include "storage/search/field_values.h"

namespace kvorum::search {

class KeptValues {
 public:
  KeptValues(const Documents& documents, const storage::Keyspace& keyspace)
      : documents_(documents), keyspace_(keyspace) {}

  // The first value that is kept for a document stays.
  void keep(DocumentNumber document, const storage::Entry& entry);
  void forget(DocumentNumber document) {
    if (!copies_.empty()) copies_.erase(document);
  }

  // REQUIRES of both: the document's value is kept, or has not changed.
  [[nodiscard]] IndexedValue value_of(DocumentNumber document) const;
  [[nodiscard]] std::string_view key_of(DocumentNumber document) const;

  // As Keyspace::prefetch().
  void prefetch(std::span<const std::string_view> keys) const;

  // Frees up to `max` values. True: there are more.
  bool release(size_t max);

 private:
  const Documents& documents_;
  const storage::Keyspace& keyspace_;
  absl::btree_map<DocumentNumber, storage::EntryPtr> copies_;
};

}  // namespace kvorum::search
