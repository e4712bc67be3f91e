#include "server/shards/leader/message_hand_over.h"

#include <string_view>
#include <utility>

#include "server/engine/log/disk_writer.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::server {

MessageHandOver::MessageHandOver(const ShardContext& context, MessageRelay& relay,
                                 std::optional<UnconfirmedMessages>& kept)
    : context_(context), relay_(relay), kept_(kept) {
  const uint64_t term = context.cluster.term().value();
  const std::string_view stored =
      storage::system_string(context.task.keyspace(), kUnconfirmedMessagesKey);
  std::optional<UnconfirmedMessages> logged = decode_unconfirmed(stored);
  std::optional<UnconfirmedMessages> own = std::exchange(kept, std::nullopt);
  has_key_ = !stored.empty();
  key_may_count_ = logged.has_value() && logged->term.value() == term;
  if (!relay.is_in_use()) return;
  // In any term between, another leader may have published.
  if (own.has_value() && own->term.value() + 1 >= term) {
    relay.resume(*std::move(own));
  } else if (logged.has_value() && logged->term.value() + 1 == term) {
    relay.resume(*std::move(logged));
  } else if (context.cluster.version() >= storage::kMessageHandOverVersion) {
    relay.assume_loss();
  }
}

// A full disk must not stop PUBLISH for good.
bool MessageHandOver::holds_publishers() const {
  return key_may_count_ && !context_.task.log.disk().full();
}

bool MessageHandOver::end_turn() {
  const ClusterStatus& cluster = context_.task.cluster.status;
  if (!cluster.transferring && !cluster.being_removed && !context_.is_stopping()) {
    leaving_since_us_.reset();
    saved_until_.reset();
    delays_leaving_ = relay_.is_in_use();
    remove_key();
    return false;
  }
  delays_leaving_ = false;
  if (!relay_.is_in_use() || saved_until_ == relay_.next_number()) return false;
  // Confirmed messages need no room in the record, and cannot expire while this node restarts.
  const int64_t now_us = context_.task.clock.patience_us();
  if (!leaving_since_us_.has_value()) leaving_since_us_ = now_us;
  const bool is_patient = now_us - *leaving_since_us_ < context_.cluster.election_timeout_us() / 4;
  delays_leaving_ = (relay_.hurry_confirmations() && is_patient) || context_.task.log.record_open();
  if (!delays_leaving_ && may_save()) save();
  return true;
}

// A record that follows the announcement of a transfer could cost its target the election.
bool MessageHandOver::may_save() const {
  return !context_.cluster.replica().transfer_announced() &&
         context_.task.may_write(
             {.despite_pause = true, .despite_uncommitted = true, .despite_leaving = true});
}

void MessageHandOver::save() {
  context_.task.changes.set_system_key(
      kUnconfirmedMessagesKey, encode_unconfirmed(relay_.unconfirmed(/*with_uncommitted=*/true)));
  context_.task.changes.seal();
  saved_until_ = relay_.next_number();
  has_key_ = key_may_count_ = true;
}

void MessageHandOver::remove_key() {
  TaskContext& task = context_.task;
  if (has_key_ && !task.log.record_open() && task.may_write({.despite_pause = true})) {
    task.changes.set_system_key(kUnconfirmedMessagesKey, {});
    task.changes.seal();
    has_key_ = false;
    removal_ = task.log.last().lsn;
  }
  if (key_may_count_ && !has_key_ && context_.make_durable(removal_)) key_may_count_ = false;
}

}  // namespace kvorum::server
