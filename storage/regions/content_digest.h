// Hashes of keys that are equal in all regions. Those of the keyspace (values/digest.h) are not:
// they cover stamps, encodings and each cluster's own seed. Belongs to the loop, as entries do.
#pragma once

#include <cstdint>

#include "storage/keyspace/entry.h"

namespace kvorum::storage {

// Of key, type, expiry and all contents.
[[nodiscard]] uint64_t content_digest(const Entry& entry);
// The same for a value of up to 64 KiB. Of a longer one only its sizes count, not its contents.
[[nodiscard]] uint64_t quick_content_digest(const Entry& entry);

}  // namespace kvorum::storage
