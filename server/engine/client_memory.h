// What the buffers of clients take, and the limit maxmemory-clients. Belongs to the loop.
#pragma once

#include <cstddef>

namespace kvorum::server {

class Node;
class Session;

// Bytes of the session's input buffer, queued transaction and unsent replies.
size_t buffer_bytes_of(const Session& session);

// Closes clients, those with the largest buffers first, until the rest is within the limit. Those
// that have said CLIENT NO-EVICT count, but are never closed; other nodes do not count.
void evict_clients(Node& node);

}  // namespace kvorum::server
