#include "server/engine/command_record.h"

#include <string>

#include "server/engine/node.h"
#include "server/engine/recorded_replies.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/script_keys.h"

namespace kvorum::server {

namespace {

[[gnu::noinline]] storage::Position seal_with_output(Node& node, Session& session, bool named) {
  const std::string replies =
      named ? session.reply_recorder->take_with(session.output.unsealed()) : "";
  const ClusterStatus& cluster = node.cluster_status();
  const bool may_fail_over = cluster.version >= storage::kRecordOutputVersion && cluster.voters > 1;
  const std::string messages = may_fail_over ? node.publications().record_messages() : "";
  const storage::RecordOutput output{replies, messages};
  return node.log().seal(named ? session.source : storage::RecordSource(), &output);
}

}  // namespace

void open_record_if_published(Node& node, const Session& session) {
  if (node.log().record_open() || !node.publications().any_message()) return;
  if (session.source_version < storage::kSystemDatabaseVersion) return;
  node.keys().change({.kind = storage::EffectKind::kSet,
                      .database = storage::kSystemDatabase,
                      .key = storage::kScriptRanKey});
}

storage::Position seal_command_record(Node& node, Session& session, bool writing) {
  // A read, or a command that goes on waiting, may delete an expired key. That record does not name
  // it: it may be executed again.
  const bool named = session.remote != nullptr && writing && !session.awaits_key_here();
  if (!named && !node.publications().any()) return node.log().seal();
  return seal_with_output(node, session, named);
}

}  // namespace kvorum::server
