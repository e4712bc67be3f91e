// Reads this node's log in order, from memory or from the segments. Other regions, replicas and the
// change stream all get their records through it. Belongs to the loop; the background thread reads
// the disk, one slice ahead. A scan does not keep the log from being trimmed: its user holds a
// LogPin (pins.h) for that. Only a region's backlog is kept without one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "server/engine/log/record_log.h"

namespace kvorum::server {

class SegmentReader;

class LogScan {
 public:
  enum class Stop : uint8_t {
    kAtEnd,
    kEnough,  // the caller has said so
    kWaits,   // for the disk; the turn in which it is done will end as any other
    kFailed,  // see status()
  };

  // Begins with the record after `position`. It may be destroyed at any time.
  LogScan(Host& host, RecordLog& log, storage::Lsn position)
      : host_(host), log_(log), position_(position) {}

  // Calls `visit` for the records up to `last`, until it returns false.
  // REQUIRES: no record that was visited is undone later.
  Stop read(storage::Lsn last, absl::FunctionRef<bool(const storage::RecordView&)> visit);

  // The last record that was visited.
  [[nodiscard]] storage::Lsn position() const { return position_; }
  // kNotFound: the log does not go back that far.
  [[nodiscard]] const absl::Status& status() const { return status_; }

 private:
  // False: there is none yet.
  bool take_slice();
  void read_from_disk(storage::Lsn first);
  void forget_disk();

  Host& host_;
  RecordLog& log_;
  storage::Lsn position_;
  absl::Status status_;
  std::string slice_;
  size_t slice_read_ = 0;  // bytes; the record there is the next one
  std::shared_ptr<SegmentReader> reader_;
  uint64_t truncations_ = 0;  // of the log, at the last read()
};

// The newest record that is committed, and that this node's keyspace has.
struct SettledRecord {
  storage::Position position;
  storage::Hlc hlc{0};
};
[[nodiscard]] inline SettledRecord newest_settled(const RecordLog& log) {
  if (log.leading()) return {log.commit(), log.commit_hlc()};
  return {log.applied(), log.applied_hlc()};
}

}  // namespace kvorum::server
