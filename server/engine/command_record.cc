#include "server/engine/command_record.h"

#include <string>

#include "server/engine/node.h"
#include "server/engine/recorded_replies.h"

namespace kvorum::server {

namespace {

[[gnu::noinline]] storage::Position seal_with_output(Node& node, Session& session, bool named) {
  const std::string replies =
      named ? session.reply_recorder->take_with(session.output.unsealed()) : "";
  const storage::RecordOutput output{replies, {}};
  return node.log().seal(named ? session.source : storage::RecordSource(), &output);
}

}  // namespace

storage::Position seal_command_record(Node& node, Session& session, bool writing) {
  // A read, or a command that goes on waiting, may delete an expired key. That record does not name
  // it: it may be executed again.
  const bool named = session.remote != nullptr && writing && !session.awaits_key_here();
  if (!named) return node.log().seal();
  return seal_with_output(node, session, named);
}

}  // namespace kvorum::server
