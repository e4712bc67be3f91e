// Sessions whose commands wait: blocked ones (WAIT, SAVE …) until what they wait for has happened,
// postponed ones until they may be tried again. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "server/engine/host/turn_clock.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/session/client_pause.h"
#include "server/engine/session/key_waiters.h"
#include "server/engine/session/session.h"
#include "server/engine/session/session_list.h"

namespace kvorum::server {

inline constexpr std::string_view kUnblockedError = "UNBLOCKED client unblocked via CLIENT UNBLOCK";

class WaitingSessions {
 public:
  // Takes over the wait of a command that another node is to execute (Blocked::elsewhere).
  // `silent`: its reply is dropped.
  using Elsewhere = std::function<void(Session& session, Blocked wait, bool silent)>;

  WaitingSessions(const TurnClock& clock, const ClientPause& pause, ReplyGates& gates,
                  KeyWaiters& key_waiters, Elsewhere elsewhere)
      : clock_(clock),
        pause_(pause),
        gates_(gates),
        key_waiters_(key_waiters),
        elsewhere_(std::move(elsewhere)) {}

  // The session waits, after the running command, for `blocked`; the handler writes no reply.
  // REQUIRES: it executes no transaction.
  void block(Session& session, std::unique_ptr<Blocked> blocked);
  // Ends a wait as if it had timed out, or with -UNBLOCKED.
  void unblock(Session& session, bool with_error);
  // Ends the waits of commands that would write to a key, such as BLPOP, with this error.
  void refuse_writers(std::string_view error);
  // Ends a wait without a reply.
  void cancel(Session& session);
  // After commits and with each tick: ends the waits that are over.
  void check();

  // --- Those that wait for keys.
  KeyWaiters& key_waiters() { return key_waiters_; }
  // Confirms the waits whose reads are certain by now, and makes their sessions ready. `last`: the
  // end of the log.
  void confirm(const GateView& view, storage::Lsn last);
  [[nodiscard]] bool any_to_confirm() const { return !to_confirm_.empty(); }
  // If the session has just begun to wait: it goes before those that have waited for less than
  // that.
  void backdate(Session& session, int64_t waited_us);
  // Runs the session's command again by calling `run`, which may find nothing once more: then the
  // session keeps its place.
  void try_again(Session& session, const std::function<void()>& run);
  [[nodiscard]] std::vector<Session*> on_keys() { return on_keys_.copy(); }
  // Those whose time is over. They try once more, and then answer that.
  [[nodiscard]] std::vector<Session*> expired_on_keys();
  // The session's command is being tried again, for the last time if there is nothing.
  [[nodiscard]] bool tries_again(const Session& session) const { return trying_ == &session; }
  [[nodiscard]] bool gives_up(const Session& session) const {
    return tries_again(session) && gives_up_;
  }
  // This node is no longer the leader: the next one executes their commands.
  void hand_over_on_keys();
  // As block(), for a read that has found nothing at a follower: the leader goes on with it.
  void block_at_leader(Session& session, Blocked wait);
  // Calls each Blocked::on_undo.
  void records_undone();

  // The session's next command was not executed. It is tried again when the session is woken.
  void postpone(Session& session);
  // For CLIENT LIST and INFO: its command waits, or CLIENT PAUSE holds it back. A wait for a key
  // counts once it is confirmed.
  bool counts_as_blocked(const Session& session) const;
  void wake(Session& session);
  // All of them, unless CLIENT PAUSE holds them.
  void wake_all();

  void forget(Session& session);

 private:
  void hold_until_certain(Session& session, std::unique_ptr<Blocked> wait);
  void forget_on_keys(Session& session, const Blocked& wait);

  const TurnClock& clock_;
  const ClientPause& pause_;
  ReplyGates& gates_;
  KeyWaiters& key_waiters_;
  const Elsewhere elsewhere_;
  SessionList blocked_;
  SessionList on_keys_;
  SessionList to_confirm_;  // those of on_keys_ that may still have a Blocked::read_gate
  // Those of on_keys_ that have a deadline, by that and Blocked::number.
  std::map<std::pair<int64_t, uint64_t>, Session*> deadlines_;
  uint64_t newest_number_ = 0;
  const Session* trying_ = nullptr;
  bool gives_up_ = false;
  SessionList postponed_;
};

}  // namespace kvorum::server
