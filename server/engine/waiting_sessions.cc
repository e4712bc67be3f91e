#include "server/engine/waiting_sessions.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace kvorum::server {

void WaitingSessions::block(Session& session, std::unique_ptr<Blocked> blocked) {
  CHECK(!session.executes_transaction);
  blocked->since_us = blocked->came_us = clock_.monotonic_us();
  const bool on_keys = !blocked->keys.empty();
  session.waits_for = std::move(blocked);
  if (&session == trying_) return;
  session.block();
  if (on_keys) {
    on_keys_.push_back(&session);
    key_waiters_.add(session, session.waits_for->keys);
    if (session.waits_for->deadline_us != 0) {
      first_deadline_us_ = std::min(first_deadline_us_, session.waits_for->deadline_us);
    }
  } else {
    blocked_.push_back(&session);
  }
}

void WaitingSessions::backdate(Session& session, int64_t waited_us) {
  if (session.waits_for == nullptr) return;
  Blocked& wait = *session.waits_for;
  key_waiters_.forget(session, wait.keys);
  wait.came_us -= waited_us;
  key_waiters_.add(session, wait.keys);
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
  std::erase(on_keys_, &session);
  key_waiters_.forget(session, wait->keys);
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
  blocked_.push_back(&session);
}

std::vector<Session*> WaitingSessions::expired_on_keys() {
  std::vector<Session*> expired;
  const int64_t now_us = clock_.monotonic_us();
  if (first_deadline_us_ > now_us) return expired;
  first_deadline_us_ = INT64_MAX;
  for (Session* session : on_keys_) {
    const int64_t deadline_us = session->waits_for->deadline_us;
    if (deadline_us == 0) continue;
    first_deadline_us_ = std::min(first_deadline_us_, deadline_us);
    if (deadline_us <= now_us) expired.push_back(session);
  }
  return expired;
}

void WaitingSessions::hand_over_on_keys() {
  for (Session* session : std::exchange(on_keys_, {})) {
    const std::unique_ptr<Blocked> wait = std::move(session->waits_for);
    key_waiters_.forget(*session, wait->keys);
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
  for (const std::vector<Session*>* sessions : {&on_keys_, &blocked_}) {
    for (Session* session : *sessions) {
      if (session->waits_for->on_undo) session->waits_for->on_undo(*session->waits_for);
    }
  }
}

void WaitingSessions::unblock(Session& session, bool with_error) {
  const std::unique_ptr<Blocked> blocked = std::move(session.waits_for);
  std::erase(blocked_, &session);
  std::erase(on_keys_, &session);
  key_waiters_.forget(session, blocked->keys);
  if (with_error) {
    session.writer().error(kUnblockedError);
  } else {
    blocked->on_timeout(session);
  }
  session.apply_reply_mode();
  gates_.seal_now(session);
  session.go_on();
}

void WaitingSessions::cancel(Session& session) {
  forget(session);
  session.waits_for = nullptr;
  session.go_on();
}

void WaitingSessions::check() {
  if (blocked_.empty()) return;
  for (Session* session : std::vector<Session*>(blocked_)) {
    if (session->waits_for->try_finish(*session)) {
      const std::unique_ptr<Blocked> over = std::move(session->waits_for);
      std::erase(blocked_, session);
      if (over->elsewhere.empty()) {
        session->apply_reply_mode();
        gates_.seal_now(*session);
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
  postponed_.push_back(&session);
}

bool WaitingSessions::counts_as_blocked(const Session& session) const {
  return session.blocked_anywhere() ||
         (session.state() == SessionState::kPostponed &&
          pause_.mode(clock_.monotonic_us()) != ClientPause::Mode::kNone);
}

void WaitingSessions::wake(Session& session) {
  if (session.state() != SessionState::kPostponed) return;
  std::erase(postponed_, &session);
  session.go_on();
}

void WaitingSessions::wake_all() {
  if (postponed_.empty() || pause_.mode(clock_.monotonic_us()) == ClientPause::Mode::kAll) return;
  for (Session* session : std::exchange(postponed_, {})) {
    if (session->state() == SessionState::kPostponed) session->go_on();
  }
}

void WaitingSessions::forget(Session& session) {
  std::erase(blocked_, &session);
  if (std::erase(on_keys_, &session) > 0) key_waiters_.forget(session, session.waits_for->keys);
  std::erase(postponed_, &session);
}

}  // namespace kvorum::server
