#include "server/engine/dispatch/waiting_for_parts.h"

#include <memory>

#include "server/engine/replies/waiting_sessions.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::server {

bool must_wait_for_parts(Node& node, Session& session, resp::Arguments arguments,
                         IndexUpkeep::MayRead may_read) {
  IndexUpkeep& upkeep = node.index_upkeep();
  std::shared_ptr<GatheredParts>& parts = session.reads.parts;
  const search::NamedIndex* const named = upkeep.find(arguments[1]);
  if (named == nullptr || session.database != storage::kIndexedDatabase || !may_read(*named)) {
    parts = nullptr;
    return false;
  }
  const auto is_of_other_index = [&] {
    return parts->is_complete() && parts->status().ok() &&
           parts->digest() != upkeep.digests().of_index(node.keyspace(), arguments[1]);
  };
  if (parts == nullptr || parts->is_abandoned() || is_of_other_index()) {
    parts = node.shards().gather(session, arguments);
    if (parts == nullptr) return false;
    parts->on_news = [&node, &session] { node.waits().wake(session); };
  }
  return !parts->is_complete();
}

}  // namespace kvorum::server
