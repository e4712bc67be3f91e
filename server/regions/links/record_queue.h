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
  // Drops what waits, and all that comes until the sender has seen the epoch that this returns.
  uint64_t restart();
  // `records` points into `message`. False: the sender does not keep to the window.
  [[nodiscard]] bool add(std::string message, const link::Records& records);

  // The next record that the vector lacks; valid until pop(). Null: there is none, it has to wait
  // for another link's, or it is malformed.
  const storage::RegionRecord* next(const storage::VersionVector& logged);
  void pop();
  // Shows the records from next() on, until `visit` returns false. Does nothing as long as some of
  // those that it has shown are left. They are not checked yet. REQUIRES: next() has given one.
  void look_ahead(absl::FunctionRef<bool(const storage::RegionRecord&)> visit);

  [[nodiscard]] bool empty() const { return batches_.empty(); }
  [[nodiscard]] bool malformed() const { return malformed_; }
  // What next() has last found that it has to wait for; empty: nothing.
  [[nodiscard]] const storage::VersionVector& awaited() const { return awaited_; }
  // Much waits here or at the sender.
  [[nodiscard]] bool behind() const;
  [[nodiscard]] storage::Hlc newest() const { return newest_; }
  [[nodiscard]] uint64_t taken_bytes() const { return received_bytes_ - waiting_bytes_; }
  [[nodiscard]] uint64_t received_bytes() const { return received_bytes_; }

 private:
  struct Batch {
    std::string message;
    size_t unread = 0;         // bytes at its end
    size_t unseen = SIZE_MAX;  // the same for look_ahead()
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
