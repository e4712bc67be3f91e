#include "storage/search/kept_values.h"

#include "base/check.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::search {

void KeptValues::keep(DocumentNumber document, const storage::Entry& entry) {
  if (!copies_.contains(document)) copies_[document] = storage::Keyspace::copy_of(entry);
}

IndexedValue KeptValues::value_of(DocumentNumber document) const {
  const auto copy = copies_.find(document);
  const storage::Entry* const entry =
      copy != copies_.end() ? copy->second.get()
                            : keyspace_.find(storage::kIndexedDatabase, documents_[document].key());
  CHECK(entry != nullptr) << "a stale index";
  return {*entry, keyspace_.hash_seed()};
}

std::string_view KeptValues::key_of(DocumentNumber document) const {
  const auto copy = copies_.find(document);
  return copy != copies_.end() ? copy->second->key() : documents_[document].key();
}

void KeptValues::prefetch(std::span<const std::string_view> keys) const {
  keyspace_.prefetch(storage::kIndexedDatabase, keys);
}

bool KeptValues::release(size_t max) {
  for (; max > 0 && !copies_.empty(); --max) copies_.erase(std::prev(copies_.end()));
  return !copies_.empty();
}

}  // namespace kvorum::search
