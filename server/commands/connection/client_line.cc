#include "server/commands/connection/client_line.h"

#include <algorithm>

#include "base/text.h"
#include "server/engine/access/logins.h"
#include "server/engine/client_memory.h"
#include "server/engine/node.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/session.h"
#include "server/engine/session/session_kind.h"

namespace kvorum::server {
namespace {

// Fields that Redis does not have. Some client libraries refuse unknown fields, so they are only
// shown for connections that have changed these settings.
std::string own_fields(const Session& session) {
  std::string fields;
  if (session.settings.capability_redirect) fields += " capa=r";
  if (session.settings.consistency)
    fields += base::concat(" consistency=", text_of(*session.settings.consistency));
  if (session.settings.write_quorum)
    fields += base::concat(" quorum=", session.settings.write_quorum->text());
  if (session.settings.rolls_back) fields += " rollback=on";
  return fields;
}

}  // namespace

std::string client_flags(const Node& node, const Session& session) {
  std::string flags;
  if (session.is_monitor()) flags += 'O';
  if (!is_client(session) || session.is_replica) flags += 'S';
  if (session.subscriptions.any()) flags += 'P';
  if (session.multi.open) flags += 'x';
  if (node.waits().counts_as_blocked(session)) flags += 'b';
  if (const TrackingSettings* tracking = node.tracking().settings_of(session)) {
    flags += 't';
    if (tracking->redirect_broken) flags += 'R';
    if (tracking->broadcast) flags += 'B';
  }
  if (session.watches.touched()) flags += 'd';
  if (session.state() == SessionState::kClosing) flags += 'c';
  if (session.state() == SessionState::kClosed) flags += 'A';
  if (session.connection.unix_socket) flags += 'U';
  if (session.settings.no_evict) flags += 'e';
  if (session.settings.no_touch) flags += 'T';
  return flags.empty() ? "N" : flags;
}

int64_t seconds_since(const Node& node, int64_t then_us) {
  return std::max<int64_t>(0, node.clock().monotonic_us() - then_us) / 1'000'000;
}

bool refuse_long_client_word(CommandContext& context, std::string_view word) {
  const uint64_t limit = context.node.options().values().memory_limit;
  if (limit == 0 || word.size() <= limit / 200) return false;
  context.reply.error("OOM a client's name may take at most 0.5 % of memory-limit");
  return true;
}

bool valid_client_word(std::string_view word) {
  return std::all_of(word.begin(), word.end(), [](char c) { return c >= '!' && c <= '~'; });
}

std::string client_line(const Node& node, const Session& session) {
  const size_t output_bytes = session.output.size();
  const size_t total_bytes = sizeof(Session) + buffer_bytes_of(session);
  // The command that runs is still in the buffer.
  const size_t input_bytes =
      session.connection.query_buffer_bytes + session.connection.argument_bytes;
  const size_t free_bytes =
      session.connection.query_buffer_free_bytes - session.connection.argument_bytes;
  const std::string multi =
      session.multi.open ? std::to_string(session.multi.queued.size()) : std::string("-1");
  const TrackingSettings* tracking = node.tracking().settings_of(session);
  const int64_t redirect = tracking == nullptr ? -1 : static_cast<int64_t>(tracking->redirect);
  return base::concat(
      "id=", session.id, " addr=", session.connection.address,
      " laddr=", session.connection.local_address, " fd=", session.connection.file_descriptor,
      " name=", session.name, " age=", seconds_since(node, session.activity.created_us),
      " idle=", seconds_since(node, session.activity.last_interaction_us),
      " flags=", client_flags(node, session), " db=", session.database,
      " sub=", session.subscriptions.of(Subscription::kChannel).size(),
      " psub=", session.subscriptions.of(Subscription::kPattern).size(),
      " ssub=", session.subscriptions.of(Subscription::kShardChannel).size(), " multi=", multi,
      " watch=", session.watches.size(), " qbuf=", input_bytes, " qbuf-free=", free_bytes,
      " argv-mem=", session.connection.argument_bytes, " multi-mem=", session.multi.bytes,
      " rbs=0 rbp=0 obl=0 oll=", output_bytes == 0 ? 0 : 1, " omem=", output_bytes,
      " tot-mem=", total_bytes, " events=", output_bytes == 0 ? "r" : "rw", " cmd=",
      session.activity.last_command == nullptr ? std::string_view("NULL")
                                               : session.activity.last_command->name,
      " user=", user_name_of(session), " redir=", redirect,
      " resp=", static_cast<int>(session.protocol), " lib-name=", session.library_name,
      " lib-ver=", session.library_version, " tot-net-in=", session.connection.received_bytes,
      " tot-net-out=", session.connection.sent_bytes,
      " tot-cmds=", session.activity.commands_processed, own_fields(session));
}

bool parse_client_type(std::string_view text, ClientType& type) {
  static constexpr std::pair<std::string_view, ClientType> kTypes[] = {
      {"normal", ClientType::kNormal}, {"pubsub", ClientType::kPubSub},
      {"master", ClientType::kMaster}, {"replica", ClientType::kReplica},
      {"slave", ClientType::kReplica}, {"primary", ClientType::kMaster},
  };
  for (const auto& [name, value] : kTypes) {
    if (!base::equal_ignoring_case(text, name)) continue;
    type = value;
    return true;
  }
  return false;
}

ClientType client_type(const Session& session) {
  if (!is_client(session) || session.is_replica) return ClientType::kReplica;
  return session.subscriptions.any() ? ClientType::kPubSub : ClientType::kNormal;
}

}  // namespace kvorum::server
