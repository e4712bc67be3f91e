#include "server/engine/replies/tracking.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/command/named_keys.h"
#include "server/engine/log/record_applier.h"
#include "server/engine/replies/recent_changes.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/waiting_sessions.h"
#include "storage/keyspace/changed_keys.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;
using storage::Lsn;

namespace {

bool is_script(const Command& command) { return (command.flags & command_flag::kScript) != 0; }

bool caches_next_reply(const TrackingSettings& settings) {
  if (settings.opt_in) return settings.caching_override;
  return !(settings.opt_out && settings.caching_override);
}

template <class Arguments>
void add_keys_read(const Command& command, const Arguments& arguments, ForwardedRead& read) {
  read.runs_scripts |= is_script(command);
  if (is_script(command) || !reads(command)) return;
  for_each_key(command, arguments,
               [&](std::string_view key) { read.keys.push_back(base::copy_of_long(key)); });
}

bool removes_expired(const Effect& effect, const storage::Keyspace& keyspace, int64_t unix_ms) {
  if (effect.event == storage::CollectionEvent::kHashExpired) return true;
  if (effect.kind != EffectKind::kDelete) return false;
  const storage::Entry* entry = keyspace.find(effect.database, effect.key);
  return entry != nullptr && entry->expires_by(unix_ms);
}

std::string invalidation_message(resp::Protocol protocol, std::span<const std::string_view> keys) {
  std::string bytes;
  resp::ReplyWriter writer(bytes, protocol);
  if (protocol == resp::Protocol::kResp3) {
    writer.push(2);
    writer.bulk("invalidate");
  } else {
    writer.array(3);
    writer.bulk("message");
    writer.bulk("__redis__:invalidate");
  }
  if (keys.empty()) {
    writer.null();
  } else {
    writer.array(keys.size());
    for (const std::string_view key : keys) writer.bulk(key);
  }
  return bytes;
}

// Very long names count as several keys, so that the table's limit bounds memory too.
size_t counted_keys(size_t keys, size_t name_bytes) {
  constexpr size_t kNameBytesPerKey = 256;
  return std::max(keys, name_bytes / kNameBytesPerKey);
}

}  // namespace

Tracking::Tracking(const Options& options, const TurnClock& clock, const Sessions& sessions,
                   RecordLog& log, ReplyGates& gates, const WaitingSessions& waits,
                   const ClusterHandle& cluster)
    : options_(options),
      clock_(clock),
      sessions_(sessions),
      log_(log),
      gates_(gates),
      waits_(waits),
      cluster_(cluster),
      table_([this](uint64_t id) { return !clients_.contains(id); }) {}

Tracking::~Tracking() = default;

// --- Clients.

Tracking::Client* Tracking::find(uint64_t id) {
  const auto row = clients_.find(id);
  return row == clients_.end() ? nullptr : &row->second;
}

void Tracking::enable(Session& session, TrackingSettings settings) {
  if (!anyone()) {
    log_.applier().tell_records(true);
    flushed_us_ = clock_.monotonic_us();
    term_ = log_.commit().term;
  }
  Client& client = clients_[session.id];
  client.session = &session;
  constexpr size_t kBytesPerPrefix = 320;
  for (const std::string& prefix : settings.prefixes) {
    if (prefixes_[prefix].insert(session.id).second)
      session.tracked_prefix_bytes += kBytesPerPrefix + 2 * prefix.size();
  }
  settings.prefixes.merge(client.settings.prefixes);
  settings.caching_override = client.settings.caching_override;
  client.settings = std::move(settings);
}

void Tracking::disable(const Session& session) {
  const Client* client = find(session.id);
  if (client == nullptr) return;
  for (const std::string& prefix : client->settings.prefixes) {
    const auto row = prefixes_.find(prefix);
    row->second.erase(session.id);
    if (row->second.empty()) prefixes_.erase(row);
  }
  client->session->tracked_prefix_bytes = 0;
  clients_.erase(session.id);
  if (anyone()) return;
  log_.applier().tell_records(false);
  table_.clear();
  changes_.clear();
  recent_.reset();
}

const TrackingSettings* Tracking::settings_of(const Session& session) const {
  const auto row = clients_.find(session.id);
  return row == clients_.end() ? nullptr : &row->second.settings;
}

void Tracking::override_caching(const Session& session) {
  clients_.at(session.id).settings.caching_override = true;
}

// --- Commands.

void Tracking::command_ran(const CommandContext& context) {
  const Session& session = context.session;
  const Command& command = context.command;
  Client* client = find(session.id);
  if (client == nullptr) return;
  // Of a script, the commands that it calls count. A command that has waited used up its CLIENT
  // CACHING when it first ran.
  if (reads(command) && !is_script(command) && !client->settings.broadcast &&
      (caches_next_reply(client->settings) || waits_.tries_again(session))) {
    size_t keys = 0, name_bytes = 0;
    for_each_key(command, context.arguments, [&](std::string_view key) {
      ++keys;
      name_bytes += key.size();
    });
    client->has_read_too_many |= !table_can_take(keys, name_bytes);
    for_each_key(command, context.arguments, [&](std::string_view key) {
      client->has_read_too_many |= !table_can_take(table_.keys(), table_.name_bytes());
      if (!client->has_read_too_many) table_.add(key, session.id);
    });
  }
  const bool outermost = &command == session.activity.last_command;
  if (outermost) command_ended(*client, command);
}

void Tracking::command_refused(const Session& session) {
  Client* client = find(session.id);
  if (client != nullptr && !session.multi.open) client->settings.caching_override = false;
}

std::unique_ptr<ForwardedRead> Tracking::command_forwarded(const Session& session,
                                                           const Command& command,
                                                           resp::Arguments arguments, bool again) {
  Client* client = find(session.id);
  if (client == nullptr) return nullptr;
  ForwardedRead read{.keys = {}, .messages_before = messages_};
  // A CLIENT CACHING inside the transaction runs only when the leader has answered.
  const bool may_opt_in =
      std::any_of(session.multi.queued.begin(), session.multi.queued.end(),
                  [](const QueuedCommand& each) { return each.command->name == "client|caching"; });
  if (again || may_opt_in || caches_next_reply(client->settings)) {
    add_keys_read(command, arguments, read);
    for (const QueuedCommand& each : session.multi.queued) {
      add_keys_read(*each.command, each.arguments, read);
    }
  }
  size_t name_bytes = 0;
  for (const std::string& key : read.keys) name_bytes += key.size();
  read.has_too_many = !client->settings.broadcast && !table_can_take(read.keys.size(), name_bytes);
  if (read.has_too_many) read.keys = std::vector<std::string>();
  // From now on, not from the reply: this node may apply a later change before that arrives.
  base::LongLoop loop;
  for (const std::string& key : read.keys) {
    loop.step_over(key.size());
    ++client->awaited[key].readers;
    if (!client->settings.broadcast) table_.add(key, session.id);
  }
  if (read.runs_scripts && recent_ == nullptr) recent_ = std::make_unique<RecentChanges>();
  if (!again) command_ended(*client, command);
  if (read.keys.empty() && !read.runs_scripts && !read.has_too_many) return nullptr;
  return std::make_unique<ForwardedRead>(std::move(read));
}

void Tracking::leader_has_read(const Session& session) {
  if (Client* client = find(session.id)) client->last_read = ++messages_;
}

void Tracking::reply_relayed(const Session& session, const ForwardedRead& read) {
  Client* client = find(session.id);
  if (client == nullptr) return;
  if (read.has_too_many) send(*client, {});
  if (read.runs_scripts) track_keys_of_scripts(*client, read);
  base::LongLoop loop;
  for (const std::string_view key : read.keys) {
    loop.step_over(key.size());
    const auto row = client->awaited.find(key);
    if (row == client->awaited.end()) continue;
    Awaited& awaited = row->second;
    const uint64_t last_message = awaited.last_message;
    if (std::max(last_message, client->last_flush) > read.messages_before) send(*client, {&key, 1});
    awaited.last_message = last_message;  // a repeated message must not be repeated again
    if (--awaited.readers == 0) client->awaited.erase(row);
  }
}

void Tracking::track_keys_of_scripts(Client& client, const ForwardedRead& read) {
  const uint64_t id = client.session->id;
  const uint64_t last_flush = client.last_flush;
  if (!read.keys_of_scripts.has_value() || recent_ == nullptr) {
    if (client.last_read > read.messages_before) send(client, {});
    client.last_flush = last_flush;  // later replies were not overtaken by it: it is for this one
    return;
  }
  base::LongLoop loop;
  for (const std::string_view key : *read.keys_of_scripts) {
    loop.step_over(key.size());
    const uint64_t changed = recent_->newest(key, client.settings.no_loop ? id : 0);
    if (std::max(changed, last_flush) > read.messages_before) {
      send(client, {&key, 1});
    } else if (!client.settings.broadcast) {
      table_.add(key, id);
    }
  }
  limit_table();
}

void Tracking::command_ended(Client& client, const Command& command) {
  const Session& session = *client.session;
  // CLIENT CACHING holds for a whole transaction, and other CLIENT commands do not use it up.
  const bool queues = session.multi.open && !(command.flags & command_flag::kExec);
  if (!queues && !command.name.starts_with("client|")) client.settings.caching_override = false;
  const ClusterStatus& cluster = cluster_.status;
  const size_t quorum =
      session.settings.write_quorum.value_or(cluster.write_quorum).needed(cluster.voters);
  client.answered_early |= cluster.started && quorum <= cluster.voters / 2;
  if (std::exchange(client.has_read_too_many, false)) send(client, {});
  limit_table();
}

// The table is cut to its limit after each command. Until then it may pass it, but only a little.
bool Tracking::table_can_take(size_t keys, size_t name_bytes) const {
  constexpr size_t kMostExtraKeys = 5000;
  const auto limit = static_cast<size_t>(options_.tracking_table_max_keys);
  return limit == 0 ||
         counted_keys(keys, name_bytes) <= limit + std::max(kMostExtraKeys, limit / 4);
}

void Tracking::limit_table() {
  const auto limit = static_cast<size_t>(options_.tracking_table_max_keys);
  // A key that many clients have read takes several times the memory that is planned for one.
  constexpr size_t kReadersPerKey = 16;
  const auto has_too_many_readers = [&] {
    return options_.memory_limit != 0 && table_.items() / kReadersPerKey > limit;
  };
  for (base::LongLoop loop;
       limit != 0 &&
       (has_too_many_readers() || counted_keys(table_.keys(), table_.name_bytes()) > limit);
       loop.step()) {
    invalidate(table_.next_victim(), /*author=*/0);
  }
}

// --- Changes.

void Tracking::applying(const storage::RecordView& record, const storage::Keyspace& keyspace) {
  const storage::RecordHeader& header = record.header;
  const uint64_t author = cluster_->forwarded().applying_command(header.source);
  std::string_view payload = record.payload;
  Effect effect;
  for (base::LongLoop loop; !payload.empty(); loop.step()) {
    CHECK(storage::decode_effect(payload, effect));
    changing(effect, keyspace, header.lsn, author, static_cast<int64_t>(header.unix_ms()));
  }
}

void Tracking::leader_changes(const Effect& effect, const storage::Keyspace& keyspace,
                              const Session* author) {
  changing(effect, keyspace, log_.next().lsn, author == nullptr ? 0 : author->id, clock_.now_ms());
}

void Tracking::changing(const Effect& effect, const storage::Keyspace& keyspace, Lsn lsn,
                        uint64_t author, int64_t unix_ms) {
  if (effect.database == storage::kSystemDatabase) return;
  // A client does not know that its command has met an expired key: NOLOOP does not apply.
  if (author != 0 && removes_expired(effect, keyspace, unix_ms)) author = 0;
  storage::for_each_changed_key(effect,
                                [&](int, std::string_view key) { key_changing(key, lsn, author); });
  if (!storage::replaces_databases(effect)) return;
  if (!prefixes_.empty()) changes_.push_back({lsn, 0, std::nullopt});
  flush_table(author);
}

void Tracking::key_changing(std::string_view key, Lsn lsn, uint64_t author) {
  // Need not wait for the commit: the client's next read does, and is tracked anew.
  invalidate(key, author);
  if (recent_ != nullptr) recent_->note(key, ++messages_, author);
  if (!prefixes_.empty()) changes_.push_back({lsn, author, base::copy_of_long(key)});
}

void Tracking::invalidate(std::string_view key, uint64_t author) {
  for (const uint64_t id : table_.take(key)) {
    Client* client = find(id);
    if (client == nullptr || client->settings.broadcast) continue;
    if (client->settings.no_loop && id == author) {
      // It stays tracked: the write may be taken back, or a forwarded read may have followed it.
      table_.add(key, id);
    } else {
      send(*client, {&key, 1}, id == author);
    }
  }
}

// --- All keys at once.

void Tracking::flush_table(uint64_t author) {
  table_.clear();
  for (auto& [id, client] : clients_) {
    if (!client.settings.broadcast) send(client, {}, id == author);
  }
}

void Tracking::flush_broadcasts() {
  for (auto& [id, client] : clients_) {
    if (client.settings.broadcast) send(client, {});
  }
}

void Tracking::invalidate_all() {
  flushed_us_ = clock_.monotonic_us();
  flush_table();
  flush_broadcasts();
}

void Tracking::tick(int64_t current_us, int64_t election_timeout_us) {
  // Repeated while the node is unsure, because reads on the weaker levels refill the caches.
  const int64_t unsure_us = clock_.monotonic_us() - std::max(current_us, flushed_us_);
  if (unsure_us >= kUnsureTimeouts * election_timeout_us) invalidate_all();
  // A reply that left before its commit may have shown what was then lost with its leader.
  if (term_ != log_.commit().term) {
    term_ = log_.commit().term;
    for (auto& [id, client] : clients_) {
      if (client.answered_early) send(client, {});
    }
  }
  limit_table();
}

// --- Broadcasts.

// Broadcasts wait for the commit, because clients with BCAST may read at any node. A client that is
// told earlier could read the old value again at a follower, and keep it.
void Tracking::broadcast() {
  if (changes_.empty() || log_.record_open()) return;
  const auto waits = [&](Lsn lsn) {
    return log_.leading() && lsn > log_.commit().lsn && lsn <= log_.last().lsn;
  };
  Authors changed;
  base::LongLoop loop;
  for (; !changes_.empty() && !waits(changes_.front().lsn); changes_.pop_front()) {
    loop.step();
    Change& change = changes_.front();
    if (!change.key.has_value()) {
      flush_broadcasts();
      continue;
    }
    uint64_t& author = changed.try_emplace(std::move(*change.key), change.author).first->second;
    if (author != change.author) author = 0;
  }
  if (changed.empty()) return;
  for (const auto& [prefix, ids] : prefixes_) {
    const auto first = changed.lower_bound(prefix);
    if (first == changed.end() || !first->first.starts_with(prefix)) continue;
    for (const uint64_t id : ids) {
      loop.step(changed.size());
      broadcast_prefix(prefix, changed, clients_.at(id));
    }
  }
}

void Tracking::broadcast_prefix(const std::string& prefix, const Authors& changed, Client& client) {
  std::vector<std::string_view> keys;
  bool own = true;
  for (auto row = changed.lower_bound(prefix);
       row != changed.end() && row->first.starts_with(prefix); ++row) {
    if (!client.settings.no_loop || row->second != client.session->id) keys.push_back(row->first);
    own &= row->second == client.session->id;
  }
  if (!keys.empty()) send(client, keys, own);
}

// --- Sending.

void Tracking::send(Client& client, std::span<const std::string_view> keys, bool own) {
  ++messages_;
  if (keys.empty()) client.last_flush = messages_;
  for (const std::string_view key : keys) {
    const auto row = client.awaited.find(key);
    if (row != client.awaited.end()) row->second.last_message = messages_;
  }
  Session* receiver = receiver_for(client);
  if (receiver == nullptr || receiver->closing()) return;
  // In RESP2 only a subscriber can tell a message from a reply.
  const bool listens = receiver->protocol == resp::Protocol::kResp3 ||
                       (client.settings.redirect != 0 && receiver->subscriptions.any());
  if (!listens) return;
  const std::string message = invalidation_message(receiver->protocol, keys);
  // As in Redis, the reply of a write comes before what it invalidates.
  const bool may_wait = own && receiver == client.session && receiver->forwarding.commands != 0;
  if (may_wait && cluster_->forwarded().hold_push(*receiver, message)) return;
  gates_.push_after_reply(*receiver, message);
}

Session* Tracking::receiver_for(Client& client) {
  const uint64_t redirect = client.settings.redirect;
  if (redirect == 0) return client.session;
  const auto row = sessions_.find(redirect);
  if (row != sessions_.end() && !row->second->closing()) return row->second.get();
  client.settings.redirect_broken = true;
  if (client.session->protocol == resp::Protocol::kResp3) {
    std::string bytes;
    resp::ReplyWriter writer(bytes, resp::Protocol::kResp3);
    writer.push(2);
    writer.bulk("tracking-redir-broken");
    writer.integer(static_cast<int64_t>(redirect));
    gates_.push_after_reply(*client.session, bytes);
  }
  return nullptr;
}

}  // namespace kvorum::server
