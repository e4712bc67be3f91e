// Applies log records to the keyspace, and reports their contents through callbacks. A record holds
// the effects (such as "set this key") of one command, transaction or script.
//
// A follower never runs the commands behind the records. It relies on these callbacks to send
// keyspace notifications, to invalidate client-side caches, and to learn the outcome of commands
// that it forwarded to the leader. Commands that run at the leader change the keyspace directly,
// and do not pass through here.
//
// All methods and callbacks run on the event loop's thread.
#pragma once

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class Transactions;

class RecordApplier {
 public:
  struct Events {
    // Called before a record is applied, also if it was undone and is applied again. Enabled by
    // tell_records().
    std::function<void(const storage::RecordView& record)> applying_record;
    // Called before an effect is applied for the first time. Enabled by tell_effects(). `unix_ms`
    // is when its record was created. `record` is the position that must be committed before
    // clients may hear of the effect; zero if it is committed already.
    std::function<void(const storage::Effect& effect, uint64_t unix_ms, storage::Position record)>
        applying;
    // Follows `applying` if the effect removed the last element of a collection, and so its key.
    std::function<void(const storage::Effect& effect, storage::Position record)> emptied;
    // Called first for a record that comes from a forwarded command or carries pub/sub messages.
    // The record is committed, unless this node has just become leader and applies the rest of its
    // log.
    std::function<void(const storage::RecordView& record)> command_applied;
    // Follows the last `applying` of a record that changed ACL users or the map of shards. These
    // decide who gets which notifications from later records.
    std::function<void()> visibility_changed;
    // Follows each change of the cluster's options, if tell_option_changes() has asked for it.
    std::function<void()> options_changed;
  };

  // `transactions` learns which watched keys the records change.
  // A witness applies only what witness_keys.h names, and reports no effects.
  RecordApplier(Events events, Transactions& transactions, bool at_witness = false)
      : events_(std::move(events)), transactions_(transactions), at_witness_(at_witness) {}

  void tell_effects(bool tell) { tell_effects_ = tell; }
  void tell_option_changes(bool tell) { tell_option_changes_ = tell; }
  void tell_records(bool tell) { tell_records_ = tell; }
  // Skips Events::applying for records up to `lsn`: this node has already reported their effects,
  // as leader.
  void told_until(storage::Lsn lsn) { told_effects_ = lsn; }
  // The log was truncated after `kept`. Later lsns will belong to new records, which are reported.
  void log_cut(storage::Lsn kept) { told_effects_ = std::min(told_effects_, kept); }

  // `commit` is the lsn of the last committed record. `inverse` receives what is needed to undo the
  // record, unless that is committed. REQUIRES: the record's kind is RecordKind::kEffects.
  void apply(const storage::RecordView& record, storage::Lsn commit, storage::Keyspace& keyspace,
             storage::Inverse& inverse);

 private:
  const Events events_;
  Transactions& transactions_;
  const bool at_witness_;
  bool tell_option_changes_ = false;
  bool tell_effects_ = false, tell_records_ = false;
  storage::Lsn told_effects_{0};  // effects up to this record are not announced again
};

}  // namespace kvorum::server
