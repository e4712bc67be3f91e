// Client-side caching (CLIENT TRACKING): tells clients when keys that they may have cached change.
// Each node does that for its own clients, from the changes of its own keyspace; other nodes know
// nothing of it. A needless message only costs a read, so in doubt one is sent.
// docs/develop/pubsub-caching.md, Client-side caching. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/command/command.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/options.h"
#include "server/engine/replies/tracked_keys.h"
#include "server/engine/session/session.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"
#include "storage/log/record.h"

namespace kvorum::server {

class RecentChanges;
class ReplyGates;
class WaitingSessions;

// What a client has asked for.
struct TrackingSettings {
  bool broadcast = false, opt_in = false, opt_out = false, no_loop = false;
  uint64_t redirect = 0;  // the session that gets the messages; 0: the client's own
  bool redirect_broken = false;
  bool caching_override = false;                // CLIENT CACHING, for the next command
  std::set<std::string, std::less<>> prefixes;  // of a broadcast
};

// The keys that a command reads at the leader.
struct ForwardedRead {
  std::vector<std::string> keys;
  uint64_t messages_before = 0;  // how many this node had sent when it took the command
  bool runs_scripts = false;     // they read further keys
  std::optional<std::vector<std::string>> keys_of_scripts = {};  // once the leader has told them
  bool has_too_many = false;  // `keys` is empty, and all keys are invalidated after the reply
};

class Tracking {
 public:
  // For how many election timeouts a node may be unsure whether it has all changes. A failover
  // takes one or two.
  static constexpr int64_t kUnsureTimeouts = 3;

  Tracking(const Options& options, const TurnClock& clock, const Sessions& sessions, RecordLog& log,
           ReplyGates& gates, const WaitingSessions& waits, const ClusterHandle& cluster);
  ~Tracking();

  // --- Clients.
  // Replaces the session's settings, but keeps its prefixes.
  void enable(Session& session, TrackingSettings settings);
  void disable(const Session& session);  // nothing if it does not track
  // Null if it does not track.
  const TrackingSettings* settings_of(const Session& session) const;
  // CLIENT CACHING. REQUIRES: the session tracks.
  void override_caching(const Session& session);

  bool anyone() const { return !clients_.empty(); }
  size_t clients() const { return clients_.size(); }
  size_t prefixes() const { return prefixes_.size(); }
  const TrackedKeys& table() const { return table_; }

  // --- Commands.
  // After each handler, also inside a transaction or a script.
  void command_ran(const CommandContext& context);
  void command_refused(const Session& session);
  // The command goes to the leader; for EXEC the queued commands count too. `again`: it has already
  // run here and could not finish. Returns null if it reads nothing that is tracked.
  std::unique_ptr<ForwardedRead> command_forwarded(const Session& session, const Command& command,
                                                   resp::Arguments arguments, bool again);
  // One of the session's forwarded commands has read a key, or nobody can tell that none has.
  void leader_has_read(const Session& session);
  // Its reply is in the session's output now. Messages that have overtaken it are repeated.
  void reply_relayed(const Session& session, const ForwardedRead& read);

  // --- Changes.
  // This node, as the leader, is about to apply an effect. `author`: null if no command makes it.
  void leader_changes(const storage::Effect& effect, const storage::Keyspace& keyspace,
                      const Session* author);
  // A record of effects from the log is about to be applied.
  void applying(const storage::RecordView& record, const storage::Keyspace& keyspace);
  // Tells all clients to drop everything.
  void invalidate_all();
  // Tells the clients with BCAST of the changes that are committed by now.
  void broadcast();
  bool holds_broadcasts() const { return !changes_.empty(); }
  // Invalidates everything if this node may have missed changes for kUnsureTimeouts. `current_us`:
  // the keyspace has all that was committed before this time (monotonic).
  void tick(int64_t current_us, int64_t election_timeout_us);

 private:
  // A key that forwarded commands read.
  struct Awaited {
    size_t readers = 0;
    uint64_t last_message = 0;  // number of the last invalidation of this key
  };
  struct Client {
    Session* session = nullptr;
    TrackingSettings settings;
    bool answered_early = false;     // it has used a write quorum below a majority
    bool has_read_too_many = false;  // the running command: invalidate all after its reply
    std::map<std::string, Awaited, std::less<>> awaited;
    uint64_t last_flush = 0;  // number of the last invalidation of all keys
    uint64_t last_read = 0;   // number of the last leader_has_read()
  };
  // Waits to be broadcast.
  struct Change {
    storage::Lsn lsn{0};
    uint64_t author = 0;             // session id; 0: none of this node's clients
    std::optional<std::string> key;  // nullopt: all keys
  };
  using Authors = std::map<std::string, uint64_t>;  // by key; 0: several, or none

  Client* find(uint64_t id);
  void command_ended(Client& client, const Command& command);
  bool table_can_take(size_t keys, size_t name_bytes) const;
  void limit_table();
  void track_keys_of_scripts(Client& client, const ForwardedRead& read);

  void changing(const storage::Effect& effect, const storage::Keyspace& keyspace, storage::Lsn lsn,
                uint64_t author, int64_t unix_ms);
  void key_changing(std::string_view key, storage::Lsn lsn, uint64_t author);
  void invalidate(std::string_view key, uint64_t author);
  void flush_table(uint64_t author = 0);
  void flush_broadcasts();
  void broadcast_prefix(const std::string& prefix, const Authors& changed, Client& client);
  // Sends one invalidation. Empty `keys`: all keys are invalid. `own`: the client's command has
  // changed them.
  void send(Client& client, std::span<const std::string_view> keys, bool own = false);
  // Null if the session that it redirects to is gone; the client is told so.
  Session* receiver_for(Client& client);

  const Options& options_;
  const TurnClock& clock_;
  const Sessions& sessions_;
  RecordLog& log_;
  ReplyGates& gates_;
  const WaitingSessions& waits_;
  const ClusterHandle& cluster_;
  std::map<uint64_t, Client> clients_;  // by session id
  TrackedKeys table_;
  std::map<std::string, std::set<uint64_t>> prefixes_;  // and their clients
  std::unique_ptr<RecentChanges> recent_;               // from the first forwarded script on
  std::deque<Change> changes_;
  uint64_t messages_ = 0;   // numbers invalidations, and what has to be ordered with them
  int64_t flushed_us_ = 0;  // all caches were empty at this time
  storage::Term term_{0};   // of the commit, at the last tick
};

}  // namespace kvorum::server
