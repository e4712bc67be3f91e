// A session's replies in order, each free to leave only when its gate opens. A gate names a log
// position and how many voters must hold it on disk (docs/internals/architecture.md, Reply gates).
// Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ring.h"
#include "server/engine/session/shared_output.h"
#include "server/engine/session/watch_set.h"
#include "storage/disk/types.h"

namespace kvorum::server {

// What a reply waits for.
struct Gate {
  storage::Lsn lsn{0};    // 0: no record
  storage::Term term{0};  // of a write's record
  // The write's record was cut off this node's log. Another leader may still commit it.
  bool cut_off = false;
  bool is_new_record = false;  // the command has made it; not so for a retry
  // Voters that must hold the record on disk, the leader included; below a majority it need not be
  // committed. 0: it needs to be committed: a read, or a write quorum of a majority.
  uint16_t voters = 0;
  bool all = false;        // all voters at the time when it opens, whatever `voters` says
  bool committed = false;  // `voters` was a majority when the command ran: must be committed, too
  // Other regions that must have committed all that this one had at `lsn`.
  uint8_t regions = 0;
  // The reply of a blocking pop has the only copy of what was taken, so no error may replace it
  // while its record can still commit. kOverdue: its first deadline has passed.
  enum class Pop : uint8_t { kNo, kYes, kOverdue };
  Pop pop = Pop::kNo;
  // A read: when it was executed (monotonic). Leadership must be confirmed up to that time.
  // INT64_MIN: it need not be.
  int64_t read_us = INT64_MIN;
  int64_t deadline_us = INT64_MAX;  // TurnClock::patience_us(): then the reply becomes an error
  uint64_t message = 0;             // a published message that the other nodes must have; 0: none

  bool may_open_before_commit() const { return voters != 0 && !all && !committed; }
};

// What this node knows now, to decide which gates open.
struct GateView {
  storage::Lsn commit{0};
  size_t majority = 1;
  std::span<const storage::Lsn> durable_on = {};  // [n - 1]: what n voters have on disk
  int64_t reads_until_us = INT64_MAX;
  uint64_t messages_confirmed = UINT64_MAX;       // see Gate::message
  std::span<const storage::Lsn> in_regions = {};  // [n - 1]: what n other regions have committed

  bool opens(const Gate& gate) const;
};

// What a piece of output is, which decides what replaces it if its gate can never open.
enum class OutputKind : uint8_t {
  kWrite,           // the reply of the command that made the record
  kRead,            // a reply that saw the record
  kPublishingRead,  // the same, of a command that has published: it is not safe to repeat
  kPush,            // a message that is no reply (pub/sub, MONITOR): it is dropped
};

class OutputQueue {
 public:
  // Where output is appended. Call seal() after each reply or push.
  std::string& buffer() { return buffer_; }
  // Bytes appended to buffer() since the last seal.
  std::string_view unsealed() const { return std::string_view(buffer_).substr(sealed_); }
  bool has_unsealed() const { return buffer_.size() > sealed_; }
  void drop_unsealed() { drop_from(sealed_); }
  // REQUIRES: nothing from this offset of buffer() on is sealed.
  void drop_from(size_t offset);

  // Appends bytes without copying them. In buffer() and unsealed(), one byte stands for them.
  // REQUIRES: there are at least two.
  void append_shared(SharedBytes shared);
  // The unsealed output has so many bytes more than unsealed() shows.
  size_t unsealed_shared_bytes() const { return unsealed_shared_bytes_; }
  bool has_shared_values() const { return !shared_.empty(); }

  // Everything unsealed leaves when `gate` opens, and not before what precedes it; nullopt: at
  // once. REQUIRES: it is exactly one reply or one push, unless there is no gate.
  void seal(const std::optional<Gate>& gate, OutputKind kind);

  // What is sealed from now on also waits for this gate. That wait never makes an error.
  void wait_for(const Gate& gate);
  // The same for this Gate::message.
  void wait_for_message(uint64_t message);

  // Opens every gate that may open. True if bytes became sendable.
  bool open(const GateView& view);

  struct Errors {
    std::string_view write, read;          // whole error lines
    std::string_view write_in_doubt = {};  // if set, in place of `write`: it may still be merged
  };
  // The records above `kept` are gone for good: the replies that wait for them become error lines,
  // their pushes vanish. REQUIRES: nothing unsealed.
  void drop_above(storage::Lsn kept, const Errors& errors);
  // The records above `kept` were cut off this log, but another leader may commit them: writes wait
  // until settle() knows.
  void cut_above(storage::Lsn kept, const Errors& errors);
  // `committed` tells whether a record that was cut off is committed; nullopt: not known yet. A
  // write whose record can never be committed becomes an error. True: some are not known yet.
  using Committed = std::function<std::optional<bool>(storage::Position)>;
  bool settle(const Committed& committed, const Errors& errors);
  // Leadership is lost: reads that wait for its confirmation beyond `reads_until_us` become errors,
  // unless the commit of a later write can still confirm them.
  void drop_reads(int64_t reads_until_us, const Errors& errors);
  // Gates whose deadline has passed become errors: the outcome of a write is then unknown. True: a
  // push was dropped, although its record may still be committed.
  bool expire(int64_t patience_us, const Errors& errors);
  // Replies of kind kPublishingRead that wait for a later Gate::message become errors.
  void fail_messages_above(uint64_t confirmed);

  // --- Blocking pops (Gate::pop). expire() leaves them alone.
  // Those whose deadline is `due_us` or earlier become overdue: they wait only for their commit,
  // until `until_us`.
  void extend_pops(int64_t due_us, int64_t until_us);
  // The earliest deadline of an overdue pop.
  std::optional<int64_t> overdue_pop_deadline_us() const;

  // The reply that was sealed last vanishes, instead of becoming an error, if a change of leader
  // undoes it or leaves it unconfirmed: its command can be executed again. For one reply at a time.
  // REQUIRES: it was sealed with a gate.
  void make_revocable() { marks_.back().revocable = true; }
  // Such a reply is waiting for its gate.
  bool has_revocable() const;
  // True, once, if it has vanished.
  bool take_revoked() { return std::exchange(revoked_, false); }

  // --- Commands that are kept while their replies wait. If a change of leader undoes such a
  // command, it is executed again with all that follow it, and the client sees no error. Output
  // between them that has no command stays as it is.
  // Append the command of the last reply here, and call keep_command(). REQUIRES: gated().
  std::string& command_buffer() { return commands_; }
  void keep_command();
  // The command that was kept last is a WATCH, or an EXEC after one.
  void keep_watches(WatchSpan span) { kept_watches_.emplace_back(kept_total_, std::move(span)); }
  size_t kept_bytes() const { return kept_bytes_; }
  // They ran in a leadership that has ended. No new command may overtake them.
  bool kept_are_in_doubt() const { return kept_in_doubt_; }
  // The kept commands must not be executed after what the session has done since.
  void forget_commands();
  // After open(): the next reply is undone, and no later command has taken effect or can.
  bool must_repeat() const { return must_repeat_; }
  struct Repeated {
    std::string command;  // empty: the output stays
    std::string output;
    bool is_push = false;
    WatchSpan watches;
  };
  // Removes all that waits. REQUIRES: must_repeat().
  std::vector<Repeated> take_repeated();

  // Follows the reply that was sealed last, until its gate opens or an error replaces it. For one
  // reply at a time. REQUIRES: gated().
  void watch_last_reply();
  enum class Fate : uint8_t { kUnknown, kKept, kReplaced };
  Fate fate_of_watched() const;
  // Becomes true when an error next replaces a reply. It may outlive the queue.
  std::shared_ptr<const bool> watch_for_lost_reply();

  bool gated() const { return !marks_.empty(); }
  // When the oldest gate gives up; INT64_MAX: none does.
  int64_t deadline_us() const {
    return marks_.empty() || !marks_.front().gate ? INT64_MAX : marks_.front().gate->deadline_us;
  }
  // What may leave; if has_shared_values(), only the first piece of it.
  std::string_view sendable() const {
    const std::string_view open(buffer_.data() + sent_, open_ - sent_);
    if (!has_shared_values() || open.empty()) return open;
    const Shared& first = shared_.front();
    return first.at == sent_ ? first.unsent : open.substr(0, first.at - sent_);
  }
  // The first `most_bytes` of what may leave, in as many pieces as fit into `room`. None is empty.
  std::span<std::string_view> sendable_pieces(std::span<std::string_view> room,
                                              size_t most_bytes) const;
  size_t sendable_bytes() const;
  // REQUIRES: bytes <= sendable_bytes().
  void sent(size_t bytes);
  // What has not been sent, gated or not.
  size_t size() const { return buffer_.size() - sent_ + shared_bytes_; }

  // --- Memory.
  // The part of size() that SharedOutput counts.
  size_t shared_bytes() const { return shared_bytes_; }
  // The same, with each piece divided among its holders. Looks at all pieces.
  size_t part_of_shared_bytes() const;
  // What the queue takes itself, used or not.
  size_t own_memory() const;
  // Frees the room that is not in use. Offsets into buffer() stay valid, but views do not.
  void free_spare_room();
  // For a session that will send nothing more: frees all output. The gates stay.
  // REQUIRES: no reply is being written.
  void discard();

 private:
  struct Mark {
    std::optional<Gate> gate;
    size_t end;  // offset in buffer_
    OutputKind kind;
    bool revocable = false;
    bool watched = false;
    bool undone = false;  // the reply is an error now, which leaves only if it cannot be repeated
    uint32_t command_bytes = 0;
  };
  struct Shared {
    size_t at;  // the byte of buffer_ that stands for it
    std::string_view unsent;
    std::shared_ptr<const void> owner;
  };
  struct KeptWatches {
    uint64_t end;  // of their command, counted like kept_total_
    WatchSpan span;
  };
  bool may_pass_undone(const GateView& view);
  void drop_passed_commands();
  std::string copy_of(size_t begin, size_t end, size_t& next_shared) const;
  size_t pass_shared(size_t bytes);
  void restart_buffer();
  template <class Predicate>
  void replace_if(const Errors& errors, bool revokes, const Predicate& hopeless);

  std::string buffer_;
  size_t sent_ = 0;  // bytes before it have left
  size_t open_ = 0;  // bytes before it may leave
  size_t sealed_ = 0;
  base::Ring<Mark> marks_;
  base::Ring<Shared> shared_;
  size_t shared_bytes_ = 0, unsealed_shared_bytes_ = 0;  // less the bytes that stand for them
  std::string commands_;                                 // ends with those of marks_
  size_t kept_bytes_ = 0;                                // the sum of Mark::command_bytes
  size_t kept_end_ = 0;                                  // in commands_
  uint64_t kept_total_ = 0;  // bytes of all commands that were ever kept
  base::Ring<KeptWatches> kept_watches_;
  std::shared_ptr<bool> lost_reply_;
  bool kept_in_doubt_ = false, must_repeat_ = false;
  bool revoked_ = false;
  bool watched_replaced_ = false;
};

}  // namespace kvorum::server
