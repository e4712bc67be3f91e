// The part of Tracking that turns changes into messages.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "server/engine/node.h"
#include "server/engine/replies/tracking.h"
#include "storage/keyspace/changed_keys.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;
using storage::Lsn;

namespace {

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

}  // namespace

// --- Changes.

void Tracking::applying(const storage::RecordView& record) {
  const storage::RecordHeader& header = record.header;
  const uint64_t author = node_.cluster_interface().applying_command(header.source);
  std::string_view payload = record.payload;
  Effect effect;
  for (base::LongLoop loop; !payload.empty(); loop.step()) {
    CHECK(storage::decode_effect(payload, effect));
    changing(effect, header.lsn, author, static_cast<int64_t>(header.unix_ms()));
  }
}

void Tracking::changing(const Effect& effect, Lsn lsn, uint64_t author, int64_t unix_ms) {
  if (effect.database == storage::kSystemDatabase) return;
  // A client does not know that its command has met an expired key: NOLOOP does not apply.
  if (author != 0 && removes_expired(effect, node_.keyspace(), unix_ms)) author = 0;
  storage::for_each_changed_key(effect,
                                [&](int, std::string_view key) { key_changing(key, lsn, author); });
  if (storage::replaced_databases(effect) == 0) return;
  if (!prefixes_.empty()) changes_.push_back({lsn, 0, std::nullopt});
  flush_table(author);
}

void Tracking::key_changing(std::string_view key, Lsn lsn, uint64_t author) {
  // Need not wait for the commit: the client's next read does, and is tracked anew.
  invalidate(key, author);
  if (!undecided_.empty()) note_for_scripts(key, author);
  if (!prefixes_.empty()) changes_.push_back({lsn, author, base::copy_of_long(key)});
}

// The message follows the script's reply, if the script has read.
void Tracking::note_for_scripts(std::string_view key, uint64_t author) {
  const auto row = undecided_.find(key);
  if (row == undecided_.end()) return;
  for (const uint64_t id : row->second) {
    Client& client = clients_.at(id);
    if (id == author && client.settings.no_loop) continue;
    client.awaited.find(key)->second.last_message = ++messages_;
  }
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
  flushed_us_ = node_.clock().monotonic_us();
  flush_table();
  flush_broadcasts();
}

void Tracking::tick(int64_t current_us, int64_t election_timeout_us) {
  // Repeated while the node is unsure, because reads on the weaker levels refill the caches.
  const int64_t unsure_us = node_.clock().monotonic_us() - std::max(current_us, flushed_us_);
  if (unsure_us >= kUnsureTimeouts * election_timeout_us) invalidate_all();
  // A reply that left before its commit may have shown what was then lost with its leader.
  if (term_ != node_.log().commit().term) {
    term_ = node_.log().commit().term;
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
  const RecordLog& log = node_.log();
  if (changes_.empty() || log.record_open()) return;
  const auto waits = [&](Lsn lsn) {
    return log.leading() && lsn > log.commit().lsn && lsn <= log.last().lsn;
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
                       (client.settings.redirect != 0 && receiver->subscribed());
  if (!listens) return;
  const std::string message = invalidation_message(receiver->protocol, keys);
  // As in Redis, the reply of a write comes before what it invalidates.
  const bool may_wait = own && receiver == client.session && receiver->forwarded != 0;
  if (may_wait && node_.cluster_interface().hold_push(*receiver, message)) return;
  node_.gates().push_after_reply(*receiver, message);
}

Session* Tracking::receiver_for(Client& client) {
  const uint64_t redirect = client.settings.redirect;
  if (redirect == 0) return client.session;
  const auto row = node_.sessions().find(redirect);
  if (row != node_.sessions().end() && !row->second->closing()) return row->second.get();
  client.settings.redirect_broken = true;
  if (client.session->protocol == resp::Protocol::kResp3) {
    std::string bytes;
    resp::ReplyWriter writer(bytes, resp::Protocol::kResp3);
    writer.push(2);
    writer.bulk("tracking-redir-broken");
    writer.integer(static_cast<int64_t>(redirect));
    node_.gates().push_after_reply(*client.session, bytes);
  }
  return nullptr;
}

}  // namespace kvorum::server
