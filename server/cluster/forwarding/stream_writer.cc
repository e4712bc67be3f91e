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
  version_ = links_.version(leader);
  batch_.term = term;
  forget_scripts();
}

void StreamWriter::add(const ForwardedCommand& command, bool oldest, uint64_t oldest_unanswered) {
  peer::PackedCommand packed = command.packed(oldest, cluster_.version);
  ForwardedRead* tracked = command.tracked();
  if (tracked != nullptr) tracked->leader_is_older = version_ < storage::kFullCallReportVersion;
  if (version_ < peer::Commands::kSince)
    return send_to_old_build(command, packed, oldest_unanswered);
  packed.after_lost_write = command.after_lost_write && version_ >= storage::kLostWriteVersion;
  packed.watch_returns_lsn =
      command.watch == ForwardedCommand::Watch::kBegins && version_ >= storage::kWatchLsnVersion;
  packed.settings.own_quorum &= version_ >= storage::kMembershipOptionsVersion;
  packed.reports_keys = tracked != nullptr && tracked->runs_scripts && !tracked->leader_is_older;
  if (command.extras != nullptr && version_ >= storage::kUsersVersion) {
    packed.attachment = command.extras->attachment;
  }
  std::string description, words;
  if (batch_.count++ == 0) {
    batch_.stream = command.stream;
    batch_.sequence = command.sequence;
    batch_.oldest_unanswered = oldest_unanswered;
    if (update_description() || command.sequence == 1) {
      described_.command_names =
          version_ >= storage::kCommandNamesVersion ? options_.command_names : CommandNames();
      described_.databases = version_ >= storage::kHighDatabasesVersion
                                 ? static_cast<uint16_t>(options_.databases)
                                 : 0;
      packed.description = description = peer::pack_description(described_);
    }
  }
  if (command.sets_options || (command.runs_scripts && command.settings.transaction)) {
    peer::Words commands = peer::unpack_words(command.words);
    if (command.runs_scripts) scripts_.add_bodies(commands, /*transaction=*/true);
    if (command.sets_options) remove_secrets_of_options(command, cluster_.version, commands);
    packed.words = words = peer::pack_words(commands);
  } else if (command.runs_scripts) {
    packed.script = scripts_.body_for(command.words);
  }
  peer::append_command(packed, batch_.bytes);
}

void StreamWriter::flush() {
  if (batch_.count == 0) return;
  base::release_freed_pages_before_copy(batch_.bytes.size());
  links_.send_to_leader(leader_, std::exchange(batch_, {0, 0, batch_.term, 0, {}, 0}));
}

void StreamWriter::send_to_old_build(const ForwardedCommand& command,
                                     const peer::PackedCommand& packed,
                                     uint64_t oldest_unanswered) {
  peer::Forward forward = peer::forward_of(packed, version_);
  forward.client = command.stream;
  forward.sequence = command.sequence;
  forward.term = batch_.term;
  forward.oldest_unanswered = packed.records_reply ? oldest_unanswered : 0;
  if (command.runs_scripts) scripts_.add_bodies(forward.commands, forward.transaction);
  links_.send_to_leader(leader_, std::move(forward));
}

// True if it has changed.
bool StreamWriter::update_description() {
  CallReport::Wanted wanted = calls_wanted(options_, monitors_);
  if (version_ < storage::kFullCallReportVersion) wanted.request_bytes = wanted.reply_bytes = -1;
  RemoteLogin login =
      version_ >= storage::kUsersVersion ? logins_.describe(session_) : RemoteLogin();
  const bool same_names = version_ < storage::kCommandNamesVersion ||
                          described_.command_names == options_.command_names;
  if (same_names && described_.wanted == wanted && described_.login == login &&
      described_.name == session_.name && described_.address == session_.connection.address &&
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
