// Replays a dirty key (change_history.h), and logs the difference from its live value. A large
// value without a short diff gets a record of its own. If it exceeds max-record-bytes, it is first
// written to the spare base table, over several records, and then replaces the live value
// atomically. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/engine/keys/task_context.h"
#include "server/regions/merge/bases.h"
#include "server/regions/merge/change_history.h"
#include "storage/regions/value_pieces.h"

namespace kvorum::server {

class Replayer {
 public:
  Replayer(TaskContext& task, Bases& bases) : task_(task), bases_(bases) {}

  // show() and write_long_value() add to the open record, or open one.
  // False: the key stays dirty, and writes_long_value() is true.
  bool show(ChangeHistory& history, ChangeHistory::Key& key);
  // REQUIRES: writes_long_value(), and the history has folded nothing since that became true.
  void write_long_value(ChangeHistory& history, TimeSlice& time);

  [[nodiscard]] bool writes_long_value() const { return long_value_.has_value(); }
  void give_up_long_value() { long_value_.reset(); }

 private:
  struct LongValue {
    int database = 0;
    std::string key;
    std::optional<storage::ValuePieces> pieces = {};  // set once the value has proved too large
  };

  // False, without effects, if the value is large and has no short diff.
  bool write_difference(const ChangeHistory::Key& key, const ChangeHistory::Replayed& replayed);
  // False, without effects, if the value does not fit into the open record.
  bool write_whole(const ChangeHistory::Key& key, const storage::Entry& value);
  void write_pieces(ChangeHistory& history, LongValue& value, storage::ValuePieces& pieces,
                    TimeSlice& time);

  TaskContext& task_;
  Bases& bases_;
  std::optional<LongValue> long_value_;
};

}  // namespace kvorum::server
