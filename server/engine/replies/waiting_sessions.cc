#include "server/engine/replies/waiting_sessions.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"

namespace kvorum::server {

void WaitingSessions::block(Session& session, std::unique_ptr<Blocked> blocked) {
  CHECK(!session.inside.any());
  blocked->since_us = blocked->came_us = clock_.monotonic_us();
  const bool on_keys = !blocked->keys.empty();
  session.waits_for = std::move(blocked);
  if (&session == trying_) return;
  session.block();
  if (on_keys) {
    Blocked& wait = *session.waits_for;
    wait.number = ++newest_number_;
    on_keys_.add(session);
    to_confirm_.add(session);
    key_waiters_.add(session);
    if (wait.deadline_us != 0) deadlines_[{wait.deadline_us, wait.number}] = &session;
  } else {
    blocked_.add(session);
  }
}

void WaitingSessions::forget_on_keys(Session& session, const Blocked& wait) {
  if (!on_keys_.remove(session)) return;
  to_confirm_.remove(session);
  key_waiters_.forget(wait);
  deadlines_.erase({wait.deadline_us, wait.number});
}

// The commit is enough for all nodes, whatever the client's write quorum. Records that a full disk
// has undone are not waited for.
void WaitingSessions::confirm(const GateView& view, storage::Lsn last) {
  for (Session* session : to_confirm_.copy()) {
    if (session == trying_) continue;
    if (std::optional<Gate>& gate = session->waits_for->read_gate; gate.has_value()) {
      if (!view.opens({.lsn = std::min(gate->lsn, last), .read_us = gate->read_us})) continue;
      gate.reset();
      session->make_ready();  // the node of a forwarded command has to be told
    }
    to_confirm_.remove(*session);
  }
}

void WaitingSessions::backdate(Session& session, int64_t waited_us) {
  if (session.waits_for == nullptr) return;
  Blocked& wait = *session.waits_for;
  key_waiters_.forget(wait);
  wait.came_us -= waited_us;
  key_waiters_.add(session);
}

void WaitingSessions::try_again(Session& session, const std::function<void()>& run) {
  std::unique_ptr<Blocked> wait = std::move(session.waits_for);
  trying_ = &session;
  gives_up_ = wait->deadline_us != 0 && wait->deadline_us <= clock_.monotonic_us();
  run();
  trying_ = nullptr;
  if (session.waits_for != nullptr) {
    session.waits_for = std::move(wait);
    return;
  }
  forget_on_keys(session, *wait);
  if (session.output.has_revocable()) return hold_until_certain(session, std::move(wait));
  session.go_on();
}

// The wait has ended, but this node may have been deposed without knowing it. Then the client has
// merely waited, and goes on doing so at the next leader; so its later commands must not run yet.
void WaitingSessions::hold_until_certain(Session& session, std::unique_ptr<Blocked> wait) {
  wait->keys.clear();
  wait->deadline_us = 0;  // the gate has one
  wait->unblockable = false;
  wait->try_finish = [](Session& held) {
    if (held.output.has_revocable()) return false;
    if (held.output.take_revoked())
      held.waits_for->elsewhere = std::move(held.waits_for->arguments);
    return true;
  };
  session.waits_for = std::move(wait);
  blocked_.add(session);
}

std::vector<Session*> WaitingSessions::expired_on_keys() {
  std::vector<Session*> expired;
  for (const auto& [deadline, session] : deadlines_) {
    if (deadline.first > clock_.monotonic_us()) break;
    expired.push_back(session);
  }
  return expired;
}

void WaitingSessions::hand_over_on_keys() {
  for (Session* session : on_keys_.copy()) {
    const std::unique_ptr<Blocked> wait = std::move(session->waits_for);
    forget_on_keys(*session, *wait);
    wait->elsewhere = std::move(wait->arguments);
    elsewhere_(*session, std::move(*wait), session->must_drop_reply());
    session->go_on();
  }
}

void WaitingSessions::block_at_leader(Session& session, Blocked wait) {
  wait.since_us = wait.came_us = clock_.monotonic_us();
  wait.elsewhere = std::move(wait.arguments);
  elsewhere_(session, std::move(wait), session.must_drop_reply());
}

void WaitingSessions::records_undone() {
  for (const SessionList* sessions : {&on_keys_, &blocked_}) {
    for (Session* session : sessions->copy()) {
      Blocked& wait = *session->waits_for;
      if (!wait.on_undo) continue;
      key_waiters_.forget(wait);  // its places may change
      wait.on_undo(wait);
      key_waiters_.add(*session);
    }
  }
}

void WaitingSessions::unblock(Session& session, bool with_error) {
  const std::unique_ptr<Blocked> blocked = std::move(session.waits_for);
  blocked_.remove(session);
  forget_on_keys(session, *blocked);
  if (with_error) {
    session.writer().error(kUnblockedError);
  } else {
    blocked->on_timeout(session);
  }
  session.apply_reply_mode();
  gates_.seal_now(session);
  session.go_on();
}

void WaitingSessions::refuse_writers(std::string_view error) {
  for (Session* session : on_keys_.copy()) {
    if ((session->waits_for->command->flags & command_flag::kWrite) == 0) continue;
    session->waits_for->on_timeout = [text = std::string(error)](Session& each) {
      each.writer().error(text);
    };
    unblock(*session, false);
  }
}

void WaitingSessions::cancel(Session& session) {
  forget(session);
  session.waits_for = nullptr;
  session.go_on();
}

void WaitingSessions::check() {
  if (blocked_.empty()) return;
  for (Session* session : blocked_.copy()) {
    if (session->waits_for->try_finish(*session)) {
      const std::unique_ptr<Blocked> over = std::move(session->waits_for);
      blocked_.remove(*session);
      if (over->elsewhere.empty()) {
        session->apply_reply_mode();
        gates_.seal(*session, over->gate, over->gate ? OutputKind::kWrite : OutputKind::kRead);
      } else {
        elsewhere_(*session, std::move(*over), session->must_drop_reply());
      }
      session->go_on();
    } else if (session->waits_for->deadline_us != 0 &&
               session->waits_for->deadline_us <= clock_.monotonic_us()) {
      unblock(*session, false);
    }
  }
}

void WaitingSessions::postpone(Session& session) {
  if (!session.open()) return;
  session.postpone();
  postponed_.add(session);
}

bool WaitingSessions::counts_as_blocked(const Session& session) const {
  return (session.blocked_anywhere() && !session.wait_is_unconfirmed()) ||
         (session.state() == SessionState::kPostponed && session.reads.parts != nullptr) ||
         (session.state() == SessionState::kPostponed && !session.reads.wait.has_value() &&
          pause_.mode(clock_.monotonic_us()) != ClientPause::Mode::kNone);
}

void WaitingSessions::wake(Session& session) {
  if (session.state() != SessionState::kPostponed) return;
  postponed_.remove(session);
  session.go_on();
}

void WaitingSessions::wake_all() {
  if (postponed_.empty() || pause_.mode(clock_.monotonic_us()) == ClientPause::Mode::kAll) return;
  for (Session* session : postponed_.take_all()) {
    if (session->state() == SessionState::kPostponed) session->go_on();
  }
}

void WaitingSessions::forget(Session& session) {
  blocked_.remove(session);
  if (session.waits_for != nullptr) forget_on_keys(session, *session.waits_for);
  postponed_.remove(session);
}

}  // namespace kvorum::server
