// Applies a record that was read from the log to the keyspace, and announces what it does. A
// follower needs that for keyspace events, client-side caching and forwarded commands. The leader's
// own commands do not pass through here. Belongs to the loop.
#pragma once

#include <algorithm>
#include <functional>
#include <utility>

#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class RecordApplier {
 public:
  struct Events {
    // If tell_records() has asked for it: a record of effects from the log is about to be applied,
    // perhaps again after an undo.
    std::function<void(const storage::RecordView& record)> applying_record;
    // At a follower, if tell_effects() has asked for it: the effect is about to be applied.
    // `record`: its record, if that is not committed yet. `unix_ms`: the time of day when that was
    // made.
    std::function<void(const storage::Effect& effect, uint64_t unix_ms, storage::Position record)>
        applying;
    // After `applying`: the effect has taken the last element of its key.
    std::function<void(const storage::Effect& effect, storage::Position record)> emptied;
    // A record from the log is applied that names a forwarded command or has published messages. It
    // is committed, or this node begins to lead.
    std::function<void(const storage::RecordView& record)> command_applied;
    // After `applying`: the record has changed users. Whoever has lost a right must not get the
    // events of later records.
    std::function<void()> users_changed;
  };

  explicit RecordApplier(Events events) : events_(std::move(events)) {}

  void tell_effects(bool tell) { tell_effects_ = tell; }
  void tell_records(bool tell) { tell_records_ = tell; }
  // This node has made the records up to `lsn` as leader, and has announced their effects then.
  void told_until(storage::Lsn lsn) { told_effects_ = lsn; }
  void log_cut(storage::Lsn kept) { told_effects_ = std::min(told_effects_, kept); }

  // REQUIRES: the record is one of effects.
  void apply(const storage::RecordView& record, storage::Lsn commit, storage::Keyspace& keyspace,
             storage::Inverse& inverse);

 private:
  const Events events_;
  bool tell_effects_ = false, tell_records_ = false;
  storage::Lsn told_effects_{0};  // effects up to this record are not announced again
};

}  // namespace kvorum::server
