// Keyspace::prefetch for what a write of shared keys needs besides the keys. Belongs to the loop.
#pragma once

#include <span>
#include <string_view>

namespace kvorum::server {

class Node;

// REQUIRES: the database is shared.
void prefetch_shared_keys(Node& node, int database, std::span<const std::string_view> keys);

}  // namespace kvorum::server
