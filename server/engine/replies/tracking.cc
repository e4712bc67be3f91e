// Who tracks, and what they have read. What they are told is in tracking_messages.cc.
#include "server/engine/replies/tracking.h"

#include <algorithm>
#include <utility>

#include "base/long_work.h"
#include "server/engine/node.h"
#include "server/engine/session/command_traits.h"
#include "server/engine/session/named_keys.h"

namespace kvorum::server {

namespace {

bool is_script(const Command& command) { return (command.flags & command_flag::kScript) != 0; }

bool caches_next_reply(const TrackingSettings& settings) {
  if (settings.opt_in) return settings.caching_override;
  return !(settings.opt_out && settings.caching_override);
}

template <class Arguments>
void add_keys_read(const Command& command, const Arguments& arguments, ForwardedRead& read) {
  if (!reads(command) && !is_script(command)) return;
  for_each_key(command, arguments,
               [&](std::string_view key) { read.keys.push_back(base::copy_of_long(key)); });
}

}  // namespace

Tracking::Tracking(Node& node)
    : node_(node), table_([this](uint64_t id) { return !clients_.contains(id); }) {}

// --- Clients.

Tracking::Client* Tracking::find(uint64_t id) {
  const auto row = clients_.find(id);
  return row == clients_.end() ? nullptr : &row->second;
}

void Tracking::enable(Session& session, TrackingSettings settings) {
  if (!anyone()) {
    observe(true);
    flushed_us_ = node_.clock().monotonic_us();
    term_ = node_.log().commit().term;
  }
  Client& client = clients_[session.id];
  client.session = &session;
  for (const std::string& prefix : settings.prefixes) prefixes_[prefix].insert(session.id);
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
  for (const auto& [key, awaited] : client->awaited) forget_undecided(key, session.id);
  clients_.erase(session.id);
  if (anyone()) return;
  observe(false);
  table_.clear();
  changes_.clear();
}

// Commands and their changes get here through the checks that MONITOR and WATCH need anyway. So
// they cost nothing more while nobody tracks.
void Tracking::observe(bool wanted) {
  node_.monitors().set_tracking_active(wanted);
  node_.log().tell_records(wanted);
  if (!wanted) return node_.transactions().observe(nullptr);
  node_.transactions().observe([this](const storage::Effect& effect) {
    const Session* author = node_.keys().session();
    changing(effect, node_.log().next().lsn, author == nullptr ? 0 : author->id,
             node_.clock().now_ms());
  });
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
  // As in Redis 7.0, the keys that a script declares count if it has read any key.
  const bool has_read = is_script(command) ? client->has_read : reads(command);
  client->has_read |= has_read;
  // A command that has waited used up its CLIENT CACHING when it first ran.
  if (has_read && !client->settings.broadcast &&
      (caches_next_reply(client->settings) || node_.waits().tries_again(session))) {
    for_each_key(command, context.arguments,
                 [&](std::string_view key) { table_.add(key, session.id); });
  }
  const bool outermost = &command == session.last_command;
  if (outermost) command_ended(*client, command);
}

void Tracking::command_refused(const Session& session) {
  Client* client = find(session.id);
  if (client != nullptr && !session.in_transaction) client->settings.caching_override = false;
}

std::unique_ptr<ForwardedRead> Tracking::command_forwarded(const Session& session,
                                                           const Command& command,
                                                           resp::Arguments arguments, bool again) {
  Client* client = find(session.id);
  if (client == nullptr) return nullptr;
  ForwardedRead read{{}, messages_, is_script(command) && !again && !client->settings.broadcast};
  // A CLIENT CACHING inside the transaction runs only when the leader has answered.
  const bool may_opt_in =
      std::any_of(session.queued.begin(), session.queued.end(),
                  [](const QueuedCommand& each) { return each.command->name == "client|caching"; });
  if (again || may_opt_in || caches_next_reply(client->settings)) {
    add_keys_read(command, arguments, read);
    for (const QueuedCommand& each : session.queued) {
      add_keys_read(*each.command, each.arguments, read);
    }
  }
  // From now on, not from the reply: this node may apply a later change before that arrives.
  base::LongLoop loop;
  for (const std::string& key : read.keys) {
    loop.step_over(key.size());
    ++client->awaited[key].readers;
    if (read.if_it_reads) {
      undecided_[key].insert(session.id);
    } else if (!client->settings.broadcast) {
      table_.add(key, session.id);
    }
  }
  if (!again) command_ended(*client, command);
  return read.keys.empty() ? nullptr : std::make_unique<ForwardedRead>(std::move(read));
}

void Tracking::leader_has_read(const Session& session) {
  if (Client* client = find(session.id)) client->last_read = ++messages_;
}

void Tracking::reply_relayed(const Session& session, const ForwardedRead& read) {
  Client* client = find(session.id);
  if (client == nullptr) return;
  const bool has_read = !read.if_it_reads || client->last_read > read.messages_before;
  base::LongLoop loop;
  for (const std::string_view key : read.keys) {
    loop.step_over(key.size());
    const auto row = client->awaited.find(key);
    if (row == client->awaited.end()) continue;
    Awaited& awaited = row->second;
    const uint64_t last_message = awaited.last_message;
    if (has_read && std::max(last_message, client->last_flush) > read.messages_before) {
      send(*client, {&key, 1});
    } else if (has_read && read.if_it_reads) {
      table_.add(key, session.id);
    }
    awaited.last_message = last_message;  // a repeated message must not be repeated again
    if (--awaited.readers > 0) continue;
    forget_undecided(key, session.id);
    client->awaited.erase(row);
  }
}

void Tracking::forget_undecided(std::string_view key, uint64_t id) {
  const auto row = undecided_.find(key);
  if (row != undecided_.end() && row->second.erase(id) > 0 && row->second.empty()) {
    undecided_.erase(row);
  }
}

void Tracking::command_ended(Client& client, const Command& command) {
  const Session& session = *client.session;
  client.has_read = false;
  // CLIENT CACHING holds for a whole transaction, and other CLIENT commands do not use it up.
  const bool queues = session.in_transaction && !(command.flags & command_flag::kExec);
  if (!queues && !command.name.starts_with("client|")) client.settings.caching_override = false;
  const ClusterStatus& cluster = node_.cluster_status();
  const size_t quorum = session.write_quorum.value_or(cluster.write_quorum).needed(cluster.voters);
  client.answered_early |= cluster.started && quorum <= cluster.voters / 2;
  limit_table();
}

void Tracking::limit_table() {
  const auto limit = static_cast<size_t>(node_.options().values().tracking_table_max_keys);
  // Very long names count as several keys, so that the limit bounds memory too.
  constexpr size_t kNameBytesPerKey = 256;
  const auto counted = [&] {
    return std::max(table_.keys(), table_.name_bytes() / kNameBytesPerKey);
  };
  for (base::LongLoop loop; limit != 0 && counted() > limit; loop.step()) {
    invalidate(table_.next_victim(), /*author=*/0);
  }
}

}  // namespace kvorum::server
