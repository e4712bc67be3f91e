// Hashes of keys that are equal in all regions. Those of the keyspace (values/digest.h) are not:
// they cover stamps, encodings and each cluster's own seed. Belongs to the loop, as entries do.
#pragma once

#include <cstdint>

#include "storage/keyspace/entry.h"

namespace kvorum::storage {

// Hashes the key, type, expiry and whole value.
[[nodiscard]] uint64_t content_digest(const Entry& entry);
// Equals content_digest() up to 64 KiB. For a longer value, hashes its sizes instead of contents.
[[nodiscard]] uint64_t quick_content_digest(const Entry& entry);

}  // namespace kvorum::storage
