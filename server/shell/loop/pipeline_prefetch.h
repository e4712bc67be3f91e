// With more data than fits the processor's caches, a command spends most of its time waiting for
// memory. Prefetching the keys of a pipeline lets its commands wait at the same time, not one after
// the other. Loop thread only.
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string_view>

#include "resp/parser.h"
#include "server/engine/node.h"
#include "server/regions/core/shared_prefetch.h"

namespace kvorum::server {

// The next batch of keys is prefetched this many commands before it is needed.
inline constexpr size_t kPrefetchDistance = 3;

// Prefetches keys of the session's database. After a write, expects another write.
inline void prefetch_keys(Node& node, const Session& session,
                          std::span<const std::string_view> keys) {
  node.keyspace().prefetch(session.database, keys);
  if (!node.region_status().is_shared(session.database)) return;
  const Command* last = session.activity.last_command;
  if (last != nullptr && (last->flags & command_flag::kWrite)) {
    prefetch_shared_keys(node, session.database, keys);
  }
}

// Prefetches the next keys that a client's parser shows.
inline void prefetch_pipeline(Node& node, const Session& session, resp::Parser& parser) {
  if (!parser.may_show_more()) return;
  // A follower does not look up the keys of commands that it forwards.
  const Command* last = session.activity.last_command;
  if (!node.log().leading() && last != nullptr &&
      (session.forwarding.commands != 0 || (last->flags & command_flag::kWrite))) {
    return;
  }
  std::array<std::string_view, storage::Keyspace::kMaxPrefetched> keys;
  const size_t count = parser.look_ahead(keys);
  if (count > 0) prefetch_keys(node, session, {keys.data(), count});
}

}  // namespace kvorum::server
