// Advances the mark (bases.h) to a newer checkpoint that all regions have, which frees the older
// bases and log. Keys changed since the new mark first get their bases in the spare table, a time
// slice at a time; one record then moves the mark and flushes the old table. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/regions/merge/change_history.h"
#include "server/regions/state/ledger.h"
#include "storage/regions/value_pieces.h"

namespace kvorum::server {

class MarkMover {
 public:
  // `number`: see ChangeHistory::Walk. REQUIRES: the history is folded up to the checkpoint, and no
  // further while this lives.
  MarkMover(TaskContext& task, Ledger& ledger, const Bases& bases, ChangeHistory& history,
            storage::Checkpoint to, uint64_t number);

  // Adds to the open record, or opens one. True: the mark has moved.
  bool step(TimeSlice& time);

 private:
  void apply(const storage::Effect& effect);
  void write_base(const ChangeHistory::Key& key);
  void move();

  TaskContext& task_;
  Ledger& ledger_;
  ChangeHistory& history_;
  const storage::Checkpoint to_;
  const int table_;
  ChangeHistory::Walk walk_;
  // A large base that is being written in pieces, as no short diff was found, and its base_key().
  std::optional<storage::ValuePieces> pieces_;
  std::string name_;
};

}  // namespace kvorum::server
