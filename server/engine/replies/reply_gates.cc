#include "server/engine/replies/reply_gates.h"

#include "base/text.h"
#include "server/engine/log/recorded_replies.h"
#include "server/engine/options/write_timeout.h"

namespace kvorum::server {

using storage::Lsn;
using storage::Position;

namespace {

// Clients that have not authenticated only get short replies. One with more of them unsent does not
// read, and is disconnected.
constexpr uint64_t kMaxUnauthenticatedOutputBytes = 64 << 10;
constexpr int64_t kUnauthenticatedOutputLogIntervalUs = 60'000'000;

constexpr OutputQueue::Errors kDiskFullErrors = {
    "-MISCONF Errors writing to the WAL: No space left on device. The command was not "
    "executed.\r\n",
    "-TRYAGAIN The command read a write that was rolled back: the disk is full. Ask again.\r\n"};
// Another leader's records replaced those that were waited for: the commands have changed nothing.
constexpr OutputQueue::Errors kReplacedErrors = {
    "-TRYAGAIN The leader changed and the command was not executed. Ask again.\r\n",
    "-TRYAGAIN The command read a write that was rolled back: the leader changed. Ask again.\r\n"};
// The same, but the records are offered to that leader, which may merge them.
constexpr OutputQueue::Errors kOfferedErrors = {
    kReplacedErrors.write, kReplacedErrors.read,
    "-TIMEOUT The leader changed, and the new leader may still merge the write: outcome "
    "unknown.\r\n"};
constexpr OutputQueue::Errors kLeadershipLostErrors = {
    "",
    "-TRYAGAIN This node is no longer the leader and cannot confirm what was read. Ask again.\r\n"};

}  // namespace

// --- Sealing.

int64_t ReplyGates::deadline_us() const {
  return clock_.patience_us() + write_timeout_us(options_, log_.uncommitted_record_bytes());
}

void ReplyGates::seal(Session& session, const std::optional<Gate>& gate, OutputKind kind) {
  const std::string_view bytes = session.output.unsealed();
  if (session.proxy.reply_recorder != nullptr) session.proxy.reply_recorder->keep(bytes);
  const size_t size = bytes.size() + session.output.unsealed_shared_bytes();
  if (bytes.size() >= SharedOutput::kLeastMessageBytes) share_if_repeated(session, kind);
  session.output.seal(gate, kind);
  list_if_gated(session);
  output_grew(session, size);
  if (!session.output.sendable().empty() || session.closing()) session.make_ready();
}

// One write may give the same to many clients: those that wait at a stream or track a key.
void ReplyGates::share_if_repeated(Session& session, OutputKind kind) {
  OutputQueue& output = session.output;
  const std::string_view bytes = output.unsealed();
  if (kind != OutputKind::kPush && bytes.size() < SharedOutput::kLeastReplyBytes) return;
  if (!session.takes_shared_output() || output.unsealed_shared_bytes() != 0) return;
  SharedBytes shared = shared_.share_if_repeated(bytes, &session);
  if (shared.owner == nullptr) return;
  const bool is_long = bytes.size() >= SharedOutput::kLeastReplyBytes;
  output.drop_unsealed();
  output.append_shared(std::move(shared));
  if (is_long) output.free_spare_room();
}

void ReplyGates::list_if_gated(Session& session) {
  if (!session.output.gated() || session.gated_) return;
  session.gated_ = true;
  waiting_.push_back(&session);
}

void ReplyGates::wait_for(Session& session, const Gate& gate) {
  session.output.wait_for(gate);
  list_if_gated(session);
}

void ReplyGates::wait_for_message(Session& session, uint64_t message) {
  session.output.wait_for_message(message);
  list_if_gated(session);
}

void ReplyGates::seal_until(Session& session, Position record, OutputKind kind) {
  std::optional<Gate> gate;
  // A push has a deadline, too: otherwise the replies after it might wait for ever.
  if (record.lsn > log_.commit().lsn) gate = {.lsn = record.lsn, .deadline_us = deadline_us()};
  seal(session, gate, kind);
}

void ReplyGates::push(Session& session, std::string_view bytes, Position record,
                      const SharedBytes& rest) {
  if (session.state() == SessionState::kClosed) return;
  // Never into the middle of the reply that is being written, or among those that a script reads.
  if (&session == replying_ && (session.inside.any() || session.output.has_unsealed())) {
    deferred_pushes_.emplace_back(base::concat(bytes, rest.bytes), record);
    return;
  }
  session.output.buffer().append(bytes);
  if (rest.owner != nullptr && session.takes_shared_output()) {
    session.output.append_shared(rest);
  } else {
    session.output.buffer().append(rest.bytes);
  }
  seal_until(session, record, OutputKind::kPush);
}

void ReplyGates::push_after_reply(Session& session, std::string_view bytes) {
  if (&session != replying_) return push(session, bytes, Position());
  deferred_pushes_.emplace_back(bytes, Position());
}

void ReplyGates::reply_ended(Session& session) {
  replying_ = nullptr;
  if (deferred_pushes_.empty()) return;
  for (const auto& [bytes, record] : std::exchange(deferred_pushes_, {})) {
    push(session, bytes, record);
  }
}

// --- Limits.

void ReplyGates::output_grew(Session& session, size_t bytes) {
  const bool pushed_to = session.subscriptions.any() || session.is_monitor();
  const uint64_t limit = !session.authenticated ? kMaxUnauthenticatedOutputBytes
                         : pushed_to            ? options_.max_pubsub_output_bytes
                                                : options_.max_output_bytes;
  if (limit != 0 && session.unsent_output_bytes() > limit) close_over_limit(session, limit);
  growth_allowed_ = bytes < growth_allowed_ ? growth_allowed_ - bytes : limit_clients_();
}

void ReplyGates::close_over_limit(Session& session, uint64_t limit) {
  // Another cluster's link and a replica's feed limit their own output.
  if (session.state() == SessionState::kClosed || session.link != nullptr || session.is_replica)
    return;
  session.close_now();
  ++statistics_.output_limit_disconnections;
  if (!session.authenticated) {
    if (clock_.monotonic_us() < next_unauthenticated_log_us_) return;
    next_unauthenticated_log_us_ = clock_.monotonic_us() + kUnauthenticatedOutputLogIntervalUs;
  }
  host_.log(LogLevel::kWarning,
            base::concat("client id=", session.id, " addr=", session.connection.address,
                         " closed: its unsent output passed the limit of ", limit, " bytes"));
}

// --- Opening.

std::vector<Session*> ReplyGates::open(const GateView& view) {
  std::vector<Session*> to_repeat;
  std::erase_if(waiting_, [&](Session* session) {
    // The record of its pop may be another one by now, so its gate must not open.
    if (session->state() == SessionState::kClosed && session->output.overdue_pop_deadline_us()) {
      session->gated_ = false;
      return true;
    }
    // A connection that is closing would not wait for another leader's answer.
    if (session->closing()) session->output.forget_commands();
    bool opened = session->output.open(view);
    // While a later command is held, the end of the input is not read.
    if (session->output.must_repeat() && session->has_hung_up()) {
      session->close_when_sent();
      session->output.forget_commands();
      opened |= session->output.open(view);
    }
    const bool repeats = session->output.must_repeat() && session != replying_;
    if (repeats) to_repeat.push_back(session);
    session->gated_ = session->output.gated() && !repeats;
    if (opened) session->make_ready();  // its owner seals and closes nothing in this call
    return !session->gated_;
  });
  return to_repeat;
}

void ReplyGates::drop_above(Lsn kept) {
  for (Session* session : waiting_) session->output.drop_above(kept, kDiskFullErrors);
}

void ReplyGates::cut_above(Lsn kept) {
  for (Session* session : waiting_) session->output.cut_above(kept, kReplacedErrors);
  any_cut_ = true;
}

void ReplyGates::settle(const OutputQueue::Committed& committed, bool offered) {
  const OutputQueue::Errors& errors = offered ? kOfferedErrors : kReplacedErrors;
  any_cut_ = false;
  for (Session* session : waiting_) any_cut_ |= session->output.settle(committed, errors);
}

void ReplyGates::leadership_lost(int64_t reads_until_us) {
  newest_early_write_ = Lsn{0};
  for (Session* session : waiting_) {
    session->output.drop_reads(reads_until_us, kLeadershipLostErrors);
  }
}

void ReplyGates::close_for_pop(Session& session) {
  if (session.state() == SessionState::kClosed) return;
  session.close_now();
  host_.log(LogLevel::kWarning,
            base::concat("client id=", session.id, " addr=", session.connection.address,
                         " is disconnected: the outcome of its blocking pop is unknown"));
}

void ReplyGates::give_up(Session& session, int64_t due_us) {
  const int64_t now_us = clock_.patience_us();
  session.output.extend_pops(due_us, now_us + kPopPatienceUs);
  if (session.output.overdue_pop_deadline_us().value_or(INT64_MAX) <= now_us)
    close_for_pop(session);
  if (!session.output.expire(due_us, kTimeoutErrors) || !session.subscriptions.any()) return;
  // The message would not come again if its write is committed after all.
  session.close_now();
  host_.log(LogLevel::kWarning,
            base::concat("subscriber id=", session.id, " addr=", session.connection.address,
                         " is disconnected: it misses messages of writes with an unknown outcome"));
}

void ReplyGates::fail_all(bool for_good) {
  for (Session* session : waiting_) {
    give_up(*session, INT64_MAX);
    if (for_good && session->output.overdue_pop_deadline_us()) close_for_pop(*session);
  }
}

void ReplyGates::fail_messages_above(uint64_t confirmed) {
  for (Session* session : waiting_) session->output.fail_messages_above(confirmed);
}

bool ReplyGates::expire() {
  bool expired = false;
  for (Session* session : waiting_) {
    if (session->output.deadline_us() > clock_.patience_us()) continue;
    give_up(*session, clock_.patience_us());
    expired = true;
  }
  return expired;
}

}  // namespace kvorum::server
