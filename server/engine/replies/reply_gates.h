// Replies and pushes of all sessions that wait for their gates (output_queue.h), and what becomes
// of them when a gate can never open. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/options.h"
#include "server/engine/session/output_queue.h"
#include "server/engine/session/session.h"
#include "server/engine/stats/statistics.h"

namespace kvorum::server {

inline constexpr OutputQueue::Errors kTimeoutErrors = {
    "-TIMEOUT The write quorum did not confirm in time: outcome unknown. The write is in the log "
    "and may still take effect.\r\n",
    "-TRYAGAIN What was read was not confirmed in time. Ask again.\r\n"};

// How long a blocking pop waits for its outcome after another write would have got -TIMEOUT.
inline constexpr int64_t kPopPatienceUs = 60'000'000;

class ReplyGates {
 public:
  // Enforces maxmemory-clients, and returns by how much output may grow until the next call.
  using LimitClients = std::function<uint64_t()>;

  ReplyGates(Host& host, const Options& options, const TurnClock& clock, const RecordLog& log,
             Statistics& statistics, LimitClients limit_clients)
      : host_(host),
        options_(options),
        clock_(clock),
        log_(log),
        statistics_(statistics),
        limit_clients_(std::move(limit_clients)) {}

  // --- Sealing: what was appended to the session's output leaves when the gate opens.
  // nullopt: at once, after what is before it.
  void seal(Session& session, const std::optional<Gate>& gate, OutputKind kind);
  // The gate is that the record is committed.
  void seal_until(Session& session, storage::Position record, OutputKind kind);
  // It waits for nothing.
  void seal_now(Session& session) { seal(session, std::nullopt, OutputKind::kRead); }
  // One whole message to a session that has not asked for it (pub/sub, MONITOR).
  void push(Session& session, std::string_view bytes, storage::Position record,
            const SharedBytes& rest = {});
  // The same without a gate, so that it is never dropped. If the session's command is running, it
  // follows the reply, even if that has not begun.
  void push_after_reply(Session& session, std::string_view bytes);
  // The reply that is being written also waits for this gate, but never becomes an error for that.
  void wait_for(Session& session, const Gate& gate);
  // The same until the other nodes have this published message.
  void wait_for_message(Session& session, uint64_t message);
  // While a command writes its reply, pushes to its session wait for the end of that.
  void reply_begins(Session& session) { replying_ = &session; }
  void reply_ended(Session& session);
  // Whether a command may still use its offsets into the session's output.
  bool writes_to(const Session& session) const {
    return &session == replying_ || session.inside.any() || session.output.has_unsealed();
  }
  // The deadline of a reply that begins to wait for a record now, on the clock of
  // TurnClock::patience_us().
  int64_t deadline_us() const;

  // Sealing finds long output that repeats by itself. This is for bytes that are known to.
  SharedOutput& shared() { return shared_; }

  // --- Limits. Sealing checks them by itself.
  // The session holds so many more bytes of output: closes it, or others, if that passes a limit.
  void output_grew(Session& session, size_t bytes);
  void options_changed() { growth_allowed_ = 0; }

  // --- Opening.
  bool any() const { return !waiting_.empty(); }
  // Sends the replies that may leave, after the commit, a durable position or the lease has
  // changed. Returns the sessions whose commands have to be executed again
  // (OutputQueue::take_repeated).
  [[nodiscard]] std::vector<Session*> open(const GateView& view);
  // The records above `kept` are gone, and no other node has them (a full disk).
  void drop_above(storage::Lsn kept);
  // The records above `kept` were cut off this log, but a later leader may commit them: writes wait
  // for settle().
  void cut_above(storage::Lsn kept);
  bool any_cut() const { return any_cut_; }
  // Answers the writes whose fate is known by now (OutputQueue::settle). `offered`: the records
  // that were cut off are offered to the leader, to be merged.
  void settle(const OutputQueue::Committed& committed, bool offered);
  // Leadership is lost; it was confirmed up to `reads_until_us`. Reads beyond that fail.
  void leadership_lost(int64_t reads_until_us);
  // This node will not learn soon what becomes of the records: all replies that wait become errors.
  // Blocking pops go on waiting, unless it never will (`for_good`).
  void fail_all(bool for_good);
  // See OutputQueue::fail_messages_above.
  void fail_messages_above(uint64_t confirmed);
  // Replies whose deadline has passed become errors. True: there were some.
  bool expire();
  // In place of -TIMEOUT for a blocking pop. A worker would take that error for an empty queue.
  void close_for_pop(Session& session);

  // Of this leadership: the newest write whose quorum is below a majority, so that it is answered
  // before it is committed; 0: none.
  storage::Lsn newest_early_write() const { return newest_early_write_; }
  void early_write(storage::Lsn record) { newest_early_write_ = record; }

  void forget(Session& session) { std::erase(waiting_, &session); }

 private:
  [[gnu::noinline]] void share_if_repeated(Session& session, OutputKind kind);
  void list_if_gated(Session& session);
  // Ends the waits whose deadline is this time or earlier.
  void give_up(Session& session, int64_t due_us);
  [[gnu::cold]] void close_over_limit(Session& session, uint64_t limit);

  Host& host_;
  const Options& options_;
  const TurnClock& clock_;
  const RecordLog& log_;
  Statistics& statistics_;
  const LimitClients limit_clients_;
  SharedOutput shared_;
  uint64_t growth_allowed_ = 0;    // until limit_clients_ is called again
  std::vector<Session*> waiting_;  // have gated output
  bool any_cut_ = false;           // some of it for records that were cut off the log
  storage::Lsn newest_early_write_{0};
  Session* replying_ = nullptr;
  int64_t next_unauthenticated_log_us_ = 0;                                 // monotonic
  std::vector<std::pair<std::string, storage::Position>> deferred_pushes_;  // to replying_
};

}  // namespace kvorum::server
