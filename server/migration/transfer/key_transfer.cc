#include "server/migration/transfer/key_transfer.h"

#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/shown_text.h"

namespace kvorum::server {

namespace {

constexpr std::string_view kTargetSilent = "IOERR error or timeout reading to target instance";

}  // namespace

KeyTransfer::KeyTransfer(TaskContext& task, WaitingSessions& waits, Order order)
    : task_(task),
      waits_(waits),
      channel_(task.host, LinkKind::kMigration, kTransferSlot, *this),
      order_(std::move(order)),
      first_attempts_(order_.keys.size()),
      fence_(task.log),
      heard_us_(task.clock.patience_us()) {
  CHECK(task.log.leading() && !task.features.migration.holds_writes);
  task.features.migration.holds_writes = task.features.migration.delays_leaving = true;
}

void KeyTransfer::connected() {
  step_ = Step::kPreparing;
  sent();
  channel_.send(std::move(order_.preparation));
}

void KeyTransfer::received(std::string_view bytes) {
  sent();
  if (!channel_.read_replies(bytes, [this](auto& reply) { take(reply); }).empty())
    stop_sending(kTargetSilent);
}

void KeyTransfer::take(const resp::Reply& reply) {
  const bool ok = reply.type == resp::Reply::Type::kSimpleString && reply.text == "OK";
  if (!ok && !send_in_older_format(reply) && error_.empty()) {
    error_ = base::concat("ERR Target instance replied with error: ", shown_text(reply.text));
  }
  if (step_ == Step::kRestoring) {
    if (ok) taken_.push_back(answered_);
    if (++answered_ == order_.keys.size()) stop_sending({});
  } else if (!ok) {
    stop_sending({});
  } else if (--order_.preparing_commands == 0) {
    step_ = Step::kRestoring;
    channel_.send(std::move(order_.restores));
  }
}

bool KeyTransfer::send_in_older_format(const resp::Reply& refusal) {
  if (step_ != Step::kRestoring || answered_ >= first_attempts_ ||
      !refusal.text.contains("DUMP payload version")) {
    return false;
  }
  std::string key = order_.keys[answered_];
  std::string request = order_.restore_for_old_redis(key);
  if (request.empty()) return false;
  order_.keys.push_back(std::move(key));
  channel_.send(std::move(request));
  return true;
}

void KeyTransfer::closed(std::string_view /*reason*/) {
  stop_sending(step_ == Step::kDialling ? kTargetUnreachable : kTargetSilent);
}

void KeyTransfer::stop_sending(std::string_view error) {
  channel_.hang_up();
  if (error_.empty()) error_ = error;
  step_ = Step::kDeleting;
}

void KeyTransfer::release(Step step) {
  if (!released()) {
    task_.features.migration.holds_writes = false;
    waits_.wake_all();
  }
  step_ = step;
  if (step == Step::kEnded) outcome_ = error_;
}

void KeyTransfer::delete_taken() {
  const auto database = order_.database;
  for (const size_t index : taken_) {
    const std::string& key = order_.keys[index];
    if (task_.keyspace().find(database, key) == nullptr) continue;  // it has expired
    task_.changes.apply({.kind = storage::EffectKind::kDelete, .database = database, .key = key});
    task_.publications.notify('g', "del", key, database);
  }
  if (task_.log.record_open()) deletion_ = task_.log.next();
  task_.changes.seal();
}

void KeyTransfer::work() {
  if (step_ == Step::kEnded) return;
  if (!fence_.holds() || (!released() && task_.changes.is_foreign(order_.database))) {
    const bool sent_keys = step_ >= Step::kRestoring;
    channel_.hang_up();
    deletion_.reset();
    error_ = sent_keys
                 ? "TIMEOUT This node can no longer write these keys. They may be at both servers."
                 : "TRYAGAIN This node can no longer write these keys. None was sent.";
    return release(Step::kEnded);
  }
  if (step_ == Step::kSettling && task_.cluster->quorum().gate_view().opens(order_.gate)) {
    step_ = Step::kDialling;
    sent();
    channel_.dial(order_.address, {.max_depth = 1, .max_elements = 16, .max_bulk_bytes = 4096});
  }
  if (channel_.active() && (task_.clock.patience_us() - heard_us_) / 1000 > order_.timeout_ms) {
    stop_sending(step_ == Step::kDialling ? kTargetUnreachable : kTargetSilent);
  }
  if (step_ == Step::kDeleting && (order_.keeps_keys || taken_.empty()))
    return release(Step::kEnded);
  if (step_ == Step::kDeleting && task_.may_write({.of_migrate = true})) {
    delete_taken();
    release(Step::kCommitting);
  }
  if (step_ == Step::kCommitting && task_.log.commit() >= deletion_.value_or(storage::Position()))
    release(Step::kEnded);
}

}  // namespace kvorum::server
