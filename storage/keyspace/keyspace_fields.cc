// What the keyspace tells about hashes with fields that expire.
#include <string>
#include <utility>

#include "storage/keyspace/entry_access.h"
#include "storage/keyspace/keyspace.h"
#include "storage/values/collection.h"

namespace kvorum::storage {

uint64_t Keyspace::entry_digest(const Entry& entry) const {
  return EntryAccess::hash(entry, hash_seed_);
}

EntryPtr Keyspace::copy_without_due_fields(const Entry& hash, ExpiryMs until_ms) const {
  Collection::Reference rest =
      EntryAccess::is_large(hash)
          ? Collection::Reference(
                static_cast<Collection*>(EntryAccess::large(hash)->clone().release()))
          : Collection::create(hash.type(), hash_seed_, EntryAccess::inline_value(hash));
  rest->change(encode_due_fields({until_ms}), nullptr);
  EntryPtr copy = EntryAccess::make_collection(
      {hash.key(), hash.type(), hash.raw(), hash.expiry_ms(), hash.stamp()}, std::move(rest));
  copy->set_access_bits(hash.access_bits());
  return copy;
}

uint64_t Keyspace::count_taken_as_due(const Entry& hash, std::string_view change) {
  if (static_cast<CollectionChange>(change.front()) != CollectionChange::kTakeDue) return 0;
  change.remove_prefix(1);
  DueFields due;
  return parse_due_fields(change, due) ? hash.count_due_fields(due) : 0;
}

}  // namespace kvorum::storage
