#include "server/engine/dispatch/published_messages.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "server/engine/dispatch/gate_choice.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/replies/publications.h"
#include "server/engine/replies/reply_gates.h"
#include "storage/keyspace/script_keys.h"

namespace kvorum::server {

using storage::Position;

namespace {

// What the messages and events of a command wait for, if it has made no record: what it has read,
// and its client's earlier writes.
Position record_behind_messages(Node& node, const Session& session,
                                const std::optional<Gate>& gate) {
  RecordLog& log = node.log();
  if (!log.leading()) return session.last_write;
  // Without a lease another leader may have changed what was read. A message can only wait for a
  // record, and the commit of a new one proves that there was no such change.
  if (gate.has_value() && gate->read_us != INT64_MIN && node.publications().any_message() &&
      !log.disk().full()) {
    node.keys().change({.kind = storage::EffectKind::kSet,
                        .database = storage::kSystemDatabase,
                        .key = storage::kScriptRanKey});
    return log.seal();
  }
  return std::max(session.last_write, position_shown(node));
}

}  // namespace

void publish_collected(Node& node, Session& session, Position record,
                       const std::optional<Gate>& gate, OutputKind& kind) {
  Publications& publications = node.publications();
  if (kind == OutputKind::kRead && publications.any_message()) kind = OutputKind::kPublishingRead;
  if (record == Position()) record = record_behind_messages(node, session, gate);
  publications.publish(record, &session);
}

void wait_for_published(ReplyGates& gates, Session& session, std::optional<Gate>& gate,
                        OutputKind& kind) {
  const uint64_t message = std::exchange(session.publisher.awaited_message, 0);
  if (kind == OutputKind::kWrite || !session.output.has_unsealed())
    return gates.wait_for_message(session, message);
  if (!gate.has_value()) gate.emplace();
  gate->message = message;
  kind = OutputKind::kPublishingRead;
}

}  // namespace kvorum::server
