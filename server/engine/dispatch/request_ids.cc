#include "server/engine/dispatch/request_ids.h"

#include <algorithm>

#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/access/logins.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/command/named_keys.h"
#include "server/engine/dispatch/stored_request.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/keys/request_id_usage.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/key_waiters.h"
#include "storage/values/digest.h"

namespace kvorum::server {

using storage::kSystemDatabase;

namespace {

constexpr size_t kMaxRequestIdBytes = 256;
constexpr uint64_t kMaxStoredRequestBytes = 512 << 20;  // as any string

// Empty if the id is not valid.
std::string key_of_request(const Session& session, std::string_view id) {
  if (id.empty() || id.size() > kMaxRequestIdBytes) return {};
  const std::string_view user = user_name_of(session);
  return encode(RequestKey{user, user == kDefaultUser ? 0 : session.login.account->id(), id});
}

// Clients remove the cause of these errors, and then send the same request again.
bool invites_retry(std::string_view reply) {
  if (!reply.starts_with('-')) return false;
  // A transaction that was rolled back names the cause after the first colon.
  reply.remove_prefix(reply.starts_with("-EXECABORT ") ? reply.find(": ") + 2 : 1);
  return reply.starts_with("NOSCRIPT ") || reply.starts_with("OOM ");
}

// The position of the record that wrote the entry, or the commit position if that is later.
storage::Position position_with(Node& node, const storage::Entry& entry) {
  const RecordLog& log = node.log();
  if (entry.stamp().hlc <= log.commit_hlc()) return log.commit();
  const storage::Lsn lsn = log.lsn_of(entry.stamp().hlc);
  return {node.cluster_interface().quorum().term_at(lsn).value_or(log.last().term), lsn};
}

}  // namespace

std::optional<Invocation> wrapped_command(const CommandLookup& commands, const Session& session,
                                          resp::Arguments arguments, std::string& error) {
  using namespace command_flag;
  arguments = arguments.subspan(kOnceWords);
  if (arguments.empty()) {
    error = "ERR ONCE needs a command, unless it comes right after MULTI";
    return std::nullopt;
  }
  const Command* command = commands.resolve(session, arguments, error);
  if (!error.empty()) return std::nullopt;
  if (!(command->flags & (kWrite | kMayReplicate)) ||
      (command->flags & (kAdmin | kOfMembers | kGivesRequestId))) {
    error = base::concat("ERR '", command->name, "' cannot have a request id");
    return std::nullopt;
  }
  return Invocation{*command, arguments};
}

Invocation without_request_id(const CommandLookup& commands, const Session& session,
                              const Invocation& invocation) {
  if (!(invocation.command.flags & command_flag::kGivesRequestId)) return invocation;
  std::string error;
  return wrapped_command(commands, session, invocation.arguments, error).value_or(invocation);
}

std::optional<std::string_view> request_id_of(std::span<const QueuedCommand> transaction) {
  if (transaction.empty() || !(transaction[0].command->flags & command_flag::kGivesRequestId) ||
      transaction[0].arguments.size() != kOnceWords) {
    return std::nullopt;
  }
  return transaction[0].arguments[1];
}

bool is_retry(const storage::Keyspace& keyspace, const Session& session,
              const Invocation& invocation) {
  const std::optional<std::string_view> id =
      invocation.command.flags & command_flag::kGivesRequestId
          ? invocation.arguments[1]
          : request_id_of(session.multi.queued);
  return id.has_value() && keyspace.find(kSystemDatabase, key_of_request(session, *id)) != nullptr;
}

IdentifiedRequest::IdentifiedRequest(CommandContext& context, std::string_view id)
    : context_(context),
      key_(key_of_request(context.session, id)),
      fingerprint_(static_cast<uint64_t>(context.session.database)) {}

void IdentifiedRequest::hash(std::string_view bytes) {
  constexpr size_t kPieceBytes = 1 << 20;
  for (; bytes.size() > kPieceBytes; bytes.remove_prefix(kPieceBytes)) {
    fingerprint_ = XXH3_64bits_withSeed(bytes.data(), kPieceBytes, fingerprint_);
    base::keep_alive();
  }
  fingerprint_ = XXH3_64bits_withSeed(bytes.data(), bytes.size(), fingerprint_);
}

void IdentifiedRequest::add(const Invocation& invocation) {
  const auto& [command, arguments] = invocation;
  if (context_.node.shard_status().checks_slots) {
    for_each_key(command, arguments, [&](std::string_view key) {
      if (!slot_.has_value()) slot_ = static_cast<uint16_t>(storage::hash_slot(key));
    });
  }
  fingerprint_ += arguments.size();
  // Followers and client libraries turn EVALSHA into EVAL.
  using namespace command_flag;
  const bool script = (command.flags & (kScript | kScriptByName)) == kScript;
  hash(script ? "eval" : command.name);
  if (script) {
    hash(command.flags & kScriptBySha ? base::lower(arguments[1])
                                      : context_.node.scripts().sha_of(arguments[1]));
  }
  // A follower shortens the timeout when it sends a command to the next leader.
  const size_t timeout = timeout_index(timeout_form(command, arguments), arguments);
  base::LongLoop loop;
  for (size_t i = script ? 2 : 1; i < arguments.size(); ++i) {
    if (i != timeout) hash(arguments[i]);
    loop.step_over(arguments[i].size());
  }
}

bool IdentifiedRequest::answer_retry() {
  // An id is known until the record that deletes it, even if its time is over.
  const storage::Entry* entry = context_.node.keyspace().find(kSystemDatabase, key_);
  if (entry == nullptr) return false;
  context_.keys.repeats_write(position_with(context_.node, *entry));
  const std::optional<StoredRequest> stored =
      decode_stored_request(entry->type() == storage::ValueType::kString ? entry->string() : "");
  if (!stored.has_value() || stored->fingerprint != fingerprint_) {
    context_.reply.error("USEDID Another request was executed with this id");
  } else if (stored->protocol != static_cast<uint8_t>(context_.session.protocol)) {
    context_.reply.error(
        "USEDID The request was executed, and answered in another version of RESP");
  } else {
    ++context_.node.statistics().request_id_hits;
    base::append_long(context_.session.output.buffer(), stored->reply);
  }
  return true;
}

void IdentifiedRequest::execute(absl::FunctionRef<void()> run) {
  if (key_.empty()) return context_.keys.refuse("ERR a request id has 1 to 256 bytes");
  if (!has_room(0)) return;
  Session& session = context_.session;
  session.has_request_id = true;
  run();
  session.has_request_id = false;
  if (session.waits_for != nullptr) {
    // MIGRATE. No record can show whether its target has the keys, so the id is not stored.
    if (session.waits_for->keys.empty()) return;
    // An earlier attempt may still wait, on a connection that the client has given up. Whichever
    // is served first wakes the other, which gets the same reply.
    WaitingSessions& waits = context_.node.waits();
    session.waits_for->keys.emplace_back(kSystemDatabase, key_);
    if (!waits.tries_again(session)) waits.key_waiters().add(session);
    return;
  }
  const std::string_view reply = session.output.unsealed();
  const bool acted = !session.settings.rolls_back &&
                     (context_.keys.basis().changed || context_.node.publications().any_message());
  if (context_.keys.refused() || (!acted && invites_retry(reply))) return;
  if (has_room(reply.size())) store(reply);
}

bool IdentifiedRequest::has_room(size_t reply_bytes) {
  const uint64_t limit = context_.node.options().values().request_id_memory;
  const size_t bytes = key_.size() + StoredRequest{.slot = slot_}.encoded_bytes() + reply_bytes;
  if (bytes > std::min(limit, kMaxStoredRequestBytes)) {
    context_.keys.refuse("ERR the reply would be too large to be kept with a request id");
  } else if (request_id_bytes(context_.node.keyspace()) + bytes > limit) {
    context_.keys.refuse("OOM no room for another request id within 'request-id-memory'.");
  } else {
    return true;
  }
  ++context_.node.statistics().request_id_refusals;
  return false;
}

void IdentifiedRequest::store(std::string_view reply) {
  const std::string value = encode(
      StoredRequest{fingerprint_, static_cast<uint8_t>(context_.session.protocol), slot_, reply});
  const int64_t ttl_ms = 1000 * context_.node.options().values().request_id_ttl_s;
  context_.keys.change({.kind = storage::EffectKind::kSet,
                        .database = kSystemDatabase,
                        .key = key_,
                        .value = value,
                        .expiry_ms = context_.node.clock().now_ms() + ttl_ms});
}

}  // namespace kvorum::server
