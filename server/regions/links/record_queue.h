// The records that have come over one link and are not logged yet. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "absl/functional/function_ref.h"
#include "server/regions/transport/link_messages.h"
#include "storage/regions/region_record.h"

namespace kvorum::server {

class RecordQueue {
 public:
  // Drops the queued records, and returns a new epoch. add() ignores messages of other epochs.
  uint64_t restart();
  // `records` points into `message`. False: the sender has exceeded the flow-control window.
  [[nodiscard]] bool add(std::string message, const link::Records& records);

  // The next record that `logged` does not cover; valid until pop(). Null if there is none, if it
  // must wait for records from another link, or if it is malformed.
  const storage::RegionRecord* next(const storage::VersionVector& logged);
  void pop();
  // Visits the current message's records from next() on, unvalidated, until `visit` returns false.
  // Does nothing while records visited earlier are queued. REQUIRES: next() returned a record.
  void look_ahead(absl::FunctionRef<bool(const storage::RegionRecord&)> visit);

  [[nodiscard]] bool empty() const { return batches_.empty(); }
  [[nodiscard]] bool malformed() const { return malformed_; }
  // The records that must arrive over other links before next() can continue; empty if none.
  [[nodiscard]] const storage::VersionVector& awaited() const { return awaited_; }
  // True if the sender has more to send, or over 1 MiB is queued here.
  [[nodiscard]] bool behind() const;
  [[nodiscard]] storage::Hlc newest() const { return newest_; }
  [[nodiscard]] uint64_t taken_bytes() const { return received_bytes_ - waiting_bytes_; }
  [[nodiscard]] uint64_t received_bytes() const { return received_bytes_; }

 private:
  struct Batch {
    std::string message;
    size_t unread = 0;         // bytes at the end of `message` that are not consumed yet
    size_t unseen = SIZE_MAX;  // bytes at the end that look_ahead() has not visited
  };

  void skip(size_t bytes);

  std::deque<Batch> batches_;
  uint64_t epoch_ = 0, received_bytes_ = 0, waiting_bytes_ = 0;
  storage::RegionRecord next_;
  storage::VersionVector awaited_;
  storage::Hlc newest_{0};
  bool has_next_ = false, sender_behind_ = true, malformed_ = false;
};

}  // namespace kvorum::server
