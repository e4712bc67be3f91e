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

KeyTransfer::KeyTransfer(Node& node, Order order)
    : node_(node),
      channel_(node.host(), LinkKind::kMigration, kTransferSlot, *this),
      order_(std::move(order)),
      fence_(node.log()),
      record_(node.log().last()),
      heard_us_(node.clock().patience_us()) {
  CHECK(node.log().leading());
  node.migration_status().holds_writes = true;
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
  if (!ok && error_.empty()) {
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
    node_.migration_status().holds_writes = false;
    node_.waits().wake_all();
  }
  step_ = step;
  if (step == Step::kEnded) outcome_ = error_;
}

void KeyTransfer::delete_taken() {
  const auto database = static_cast<uint8_t>(order_.database);
  for (const size_t index : taken_) {
    const std::string& key = order_.keys[index];
    if (node_.keyspace().find(database, key) == nullptr) continue;  // it has expired
    node_.keys().changes().apply(
        {.kind = storage::EffectKind::kDelete, .database = database, .key = key});
    node_.publications().notify('g', "del", key, database);
  }
  if (node_.log().record_open()) record_ = node_.log().next();
  node_.keys().changes().seal();
}

void KeyTransfer::work() {
  if (step_ == Step::kEnded) return;
  const RecordLog& log = node_.log();
  if (!fence_.holds() || (!released() && node_.keys().changes().is_foreign(order_.database))) {
    const bool sent_keys = step_ >= Step::kRestoring;
    channel_.hang_up();
    error_ = sent_keys
                 ? "TIMEOUT This node can no longer write these keys. They may be at both servers."
                 : "TRYAGAIN This node can no longer write these keys. None was sent.";
    return release(Step::kEnded);
  }
  const bool committed = log.commit() >= record_;
  if (step_ == Step::kSettling && committed) {
    step_ = Step::kDialling;
    sent();
    channel_.dial(order_.address, {.max_depth = 1, .max_elements = 16, .max_bulk_bytes = 4096});
  }
  if (channel_.active() && (node_.clock().patience_us() - heard_us_) / 1000 > order_.timeout_ms) {
    stop_sending(step_ == Step::kDialling ? kTargetUnreachable : kTargetSilent);
  }
  if (step_ == Step::kDeleting && (order_.keeps_keys || taken_.empty()))
    return release(Step::kEnded);
  if (step_ == Step::kDeleting && node_.may_make_records()) {
    delete_taken();
    release(Step::kCommitting);
  }
  if (step_ == Step::kCommitting && log.commit() >= record_) release(Step::kEnded);
}

}  // namespace kvorum::server
