#include "server/cluster/forwarding/stream_writer.h"

#include <string>
#include <utility>

#include "base/freed_pages.h"
#include "server/engine/access/login_change.h"
#include "server/engine/access/logins.h"
#include "server/engine/dispatch/call_replay.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {

namespace {

// Only a CONFIG SET that is a write leaves this node's own options to this node.
void remove_secrets_of_options(const ForwardedCommand& command, uint32_t version,
                               peer::Words& commands) {
  constexpr uint64_t kFlags = command_flag::kSetsOptions | command_flag::kWrite;
  for (size_t i = 0; i < commands.size(); ++i) {
    if (!command.settings.transaction || (command.extras->queued[i]->flags & kFlags) == kFlags)
      remove_secrets(commands[i], version >= storage::kClusterPasswordVersion);
  }
}

}  // namespace

void StreamWriter::begin_stream(storage::NodeId leader, storage::Term term) {
  leader_ = leader;
  batch_.term = term;
  forget_scripts();
}

void StreamWriter::add(const ForwardedCommand& command, bool oldest, uint64_t oldest_unanswered) {
  peer::PackedCommand packed = command.packed(oldest);
  std::string description, words, attachment;
  if (batch_.count++ == 0) {
    batch_.stream = command.stream;
    batch_.sequence = command.sequence;
    batch_.oldest_unanswered = oldest_unanswered;
    if (update_description() || command.sequence == 1) {
      described_.command_names = options_.command_names;
      described_.databases = static_cast<uint16_t>(options_.databases);
      packed.description = description = peer::pack_description(described_);
    }
  }
  if (command.sets_options || (command.runs_scripts && command.settings.transaction)) {
    peer::Words commands = peer::unpack_words(command.words);
    if (command.runs_scripts) scripts_.add_bodies(commands, attachment);
    if (command.sets_options) remove_secrets_of_options(command, cluster_.version, commands);
    packed.words = words = peer::pack_words(commands);
  } else if (command.runs_scripts) {
    packed.script = scripts_.body_for(command.words, attachment);
  }
  if (!attachment.empty()) packed.attachment = attachment;
  peer::append_command(packed, batch_.bytes);
}

void StreamWriter::flush() {
  if (batch_.count == 0) return;
  base::release_freed_pages_before_copy(batch_.bytes.size());
  links_.send_to_leader(leader_, std::exchange(batch_, {0, 0, batch_.term, 0, {}, 0}));
}

// True if it has changed.
bool StreamWriter::update_description() {
  const CallReport::Wanted wanted = calls_wanted(options_, monitors_);
  RemoteLogin login = logins_.describe(session_);
  if (described_.command_names == options_.command_names && described_.wanted == wanted &&
      described_.login == login && described_.name == session_.name &&
      described_.address == session_.connection.address &&
      described_.no_touch == session_.settings.no_touch &&
      described_.no_evict == session_.settings.no_evict) {
    return false;
  }
  described_ = {session_.connection.address, session_.name,
                described_.publisher,        wanted,
                session_.settings.no_touch,  session_.settings.no_evict};
  described_.login = std::move(login);
  return true;
}

}  // namespace kvorum::server
