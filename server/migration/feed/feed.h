// The replication stream for one Redis replica after its full copy, generated from committed
// records. Offsets count its bytes. The stream is not buffered: for a partial resync it is
// generated from the log again, starting at a Mark. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "server/engine/keys/task_context.h"
#include "server/engine/log/log_scan.h"
#include "storage/changes/change.h"

namespace kvorum::server {

// Whether a replica has all writes of this node's log.
enum class ReplicaWrites : uint8_t {
  kAll,
  kLacksSome,
  kNotYetKnown,  // the log has not been read, or committed, to its end
  kUnknown,      // this node has not fed it, or no longer has the log since
};

class Feed final : private storage::ChangeSink {
 public:
  // The replica has all records up to `after`, which is its replication offset `offset`.
  Feed(TaskContext& task, std::string id, storage::Lsn after, int64_t offset);

  [[nodiscard]] const std::string& id() const { return id_; }
  // Appends the next commands, until `out` has grown by `bytes`. True: there are more at once.
  bool write(std::string& out, size_t bytes, TimeSlice& time);
  // Appends a command that changes nothing.
  void say(std::initializer_list<std::string_view> words, std::string& out);
  // Not empty: why the replica needs a new copy.
  [[nodiscard]] const std::string& failure() const { return failure_; }

  [[nodiscard]] storage::Lsn position() const { return scan_->position(); }
  void acknowledged(int64_t offset);
  // The newest record that the replica has acknowledged.
  [[nodiscard]] storage::Lsn acknowledged_lsn() const;
  // For a replica that has this stream up to `offset`. Counts uncommitted records too.
  [[nodiscard]] ReplicaWrites writes_at(int64_t offset) const;
  // True if a replica's PSYNC means this stream.
  [[nodiscard]] bool matches(std::string_view id, int64_t offset) const {
    return id == id_ || (id == earlier_id_ && offset == resumed_);
  }
  // Continues the stream after `offset`, under `new_id`. False: a partial resync is impossible.
  // REQUIRES: matches(id, offset).
  [[nodiscard]] bool resume(std::string_view id, int64_t offset, std::string new_id);
  // The feed keeps the log that resume() needs. This releases it, up to and including `lsn`.
  void release_log(storage::Lsn lsn = storage::Lsn::max()) { *pin_ = std::max(*pin_, lsn); }

 private:
  // A point from which the log alone determines the stream, up to the next mark.
  struct Mark {
    int64_t offset = 0;
    storage::Lsn lsn{0};
    std::optional<int> database = {};  // that the replica has selected
    uint32_t shared = 0;  // RegionStatus::shared, on which the commands for a record depend
  };

  void add(const storage::Change& change) override;
  [[nodiscard]] bool wants_functions() const override { return true; }
  [[nodiscard]] bool is_server() const override { return true; }
  void add_mark();

  TaskContext& task_;
  std::string id_;
  // The id before resume(). Accepted until the next ACK, as the replica may miss the new one.
  std::optional<std::string> earlier_id_;
  std::optional<LogScan> scan_;
  int64_t offset_, acknowledged_;
  int64_t resumed_;            // the replica has the bytes up to here already
  int64_t last_write_offset_;  // a replica that has reached it lacks no write up to position()
  std::optional<int> database_;
  uint32_t shared_;
  std::deque<Mark> marks_;  // never empty, by rising offset
  const LogPin pin_;        // at the first mark, or after it by release_log()
  std::string failure_;
  // While a record is translated.
  std::string* out_ = nullptr;
  size_t record_begin_ = 0, commands_ = 0;
  bool has_write_ = false;  // among those commands
};

}  // namespace kvorum::server
