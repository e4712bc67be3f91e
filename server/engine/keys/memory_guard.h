// Keeps the running command, transaction or script within memory-limit. It goes by what was really
// taken, whatever the command's flags say: the heap of this node while the work runs, and the data
// and the record, which every member has to hold. docs/internals/architecture.md, Memory. Belongs
// to the loop.
#pragma once

#include <cstddef>
#include <cstdint>

#include "server/engine/host/heap_room.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class MemoryGuard {
 public:
  static constexpr uint64_t kUndoStepBytes = 40;

  MemoryGuard(Host& host, const Options& options, HeapRoom& heap_room)
      : host_(host), options_(options), heap_room_(heap_room) {}

  // What a source or a file has run must have the same effect here, so a replay is not judged.
  void command_begins(bool replays) {
    active_ = (options_.memory_limit | options_.smallest_member.usable_bytes) != 0 && !replays;
    if (active_) running_ = {};
  }
  // False: no member has a memory-limit. The functions below REQUIRE: active().
  [[nodiscard]] bool active() const { return active_; }

  // --- The heap.
  // Whether it has room for what the command has taken so far, and for so much more.
  // `to_remove`: they are for a removal.
  [[nodiscard]] bool has_room(uint64_t bytes, bool to_remove = false);
  // The same between two steps of a command, with room to reallocate its record or its undo.
  [[nodiscard]] bool may_go_on(uint64_t record_bytes);

  // --- The record.
  // The effect has changed the memory of its table by `growth`.
  void note_change(const storage::Effect& effect, int64_t growth);
  // The changes so far are undone or sealed, and the command goes on.
  void forget_changes() { running_.changes = {}; }
  [[nodiscard]] uint64_t changes() const { return running_.changes.count; }
  [[nodiscard]] bool only_removes() const { return !running_.changes.any_writes; }
  // Whether the smallest member can hold the data as it is now, and every member the record.
  [[nodiscard]] bool fits_members(const storage::Keyspace& keyspace, uint64_t record_bytes) {
    // Even the smallest member can hold such a record.
    constexpr uint64_t kShortRecordBytes = 1 << 20;
    if (unchecked_growth_ <= allowed_growth_ && record_bytes < kShortRecordBytes) return true;
    return measure_data(keyspace, record_bytes);
  }

 private:
  struct Running {
    struct Changes {
      uint64_t count = 0;
      bool any_writes = false;  // other than removals
      bool any_grows = false;
    } changes;
    // Allocator::taken_bytes() up to which the heap is known to have room.
    int64_t room_until = 0;
    bool knows_room = false;
    uint64_t freed_bytes = 0;  // of data, since pages were last released
  };

  [[nodiscard]] bool counts_as_data(const storage::Effect& effect) const;
  [[nodiscard]] bool measure_data(const storage::Keyspace& keyspace, uint64_t record_bytes);

  Host& host_;
  const Options& options_;
  HeapRoom& heap_room_;
  bool active_ = false;
  Running running_;
  // Adding up all tables would cost each write too much. So the data is measured again only when
  // it has grown by what the last measurement allowed.
  uint64_t unchecked_growth_ = 0, allowed_growth_ = 0;
};

}  // namespace kvorum::server
