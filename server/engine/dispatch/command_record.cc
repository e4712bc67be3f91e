#include "server/engine/dispatch/command_record.h"

#include <algorithm>
#include <string>

#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/log/record_log.h"
#include "server/engine/log/recorded_replies.h"
#include "server/engine/node.h"
#include "server/engine/replies/publications.h"
#include "server/engine/session/session.h"
#include "storage/keyspace/script_keys.h"

namespace kvorum::server {

namespace {

// Replies and messages together stay below this, but for the reply of a blocking pop.
constexpr size_t kRoomForOutputBytes = size_t{4} << 20;

// True if the commit of a record implies this write quorum. A follower answers from the log as soon
// as the record is committed, which only proves a majority, possibly after a voter was removed.
bool commit_proves(replication::WriteQuorum quorum, size_t voters) {
  return quorum.setting() == replication::WriteQuorum::kMajority ||
         quorum.setting() <= (voters + 1) / 2;
}

// Not inlined, to keep plain writes fast. `named`: the record names its forwarded command.
[[gnu::noinline]] storage::Position seal_with_output(Node& node, Session& session, bool named,
                                                     bool pops) {
  RecordLog& log = node.log();
  const ClusterStatus& cluster = node.cluster_status();
  constexpr uint64_t kMostBytes = storage::kMaxRecordPayloadBytes - kRoomForOutputBytes;
  const bool has_room = log.open_bytes() <= kMostBytes;
  std::string replies, messages;
  if (named) {
    // Without its reply, what a blocking pop has taken would be lost with this leader. Any element
    // that a record has brought fits into one, and so into the memory of every member.
    size_t longest = ReplyRecorder::kMaxOwnBytes;
    if (pops && has_room)
      longest += std::min(node.keys().room_in_record(), kMostBytes - log.open_bytes());
    replies = session.proxy.reply_recorder->take_with(session.output.unsealed(), longest);
    if (!has_room || !(pops || commit_proves(*session.settings.write_quorum, cluster.voters)))
      replies.clear();
  }
  if (has_room && cluster.voters > 1) {
    messages =
        node.publications().record_messages(cluster.version >= storage::kOmittedMessagesVersion);
  }
  const storage::RecordOutput output{replies, messages};
  return log.seal(named ? session.proxy.source : storage::RecordSource(), &output);
}

}  // namespace

void open_record_if_published(const RecordLog& log, const Publications& publications,
                              KeyAccess& keys, const Session& session) {
  if (log.record_open() || !publications.any_message()) return;
  if (session.proxy.source.stream == 0) return;  // a client of this node always gets its answer
  keys.change({.kind = storage::EffectKind::kSet,
               .database = storage::kSystemDatabase,
               .key = storage::kScriptRanKey});
}

storage::Position seal_command_record(Node& node, Session& session, bool writing, bool pops) {
  // A read, or a command that goes on waiting, may delete an expired key. That record does not name
  // the command, because the command may safely be executed again.
  const bool named = session.proxy.client != nullptr && writing && !session.awaits_key_here();
  if (!named && !node.publications().any()) return node.log().seal();
  return seal_with_output(node, session, named, pops);
}

}  // namespace kvorum::server
