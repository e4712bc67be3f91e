// How many request ids a keyspace holds (request_ids.h), and in how much memory.
#pragma once

#include <cstddef>

#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

size_t request_id_count(const storage::Keyspace& keyspace);
// What request-id-memory limits.
size_t request_id_bytes(const storage::Keyspace& keyspace);

}  // namespace kvorum::server
