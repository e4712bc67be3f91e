// Writes a long stream as a series of short effects. They build it up in an order that Redis
// accepts too, as replicas and CHANGES turn each one into commands. Belongs to the loop.
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "base/steps.h"
#include "storage/keyspace/entry.h"
#include "storage/values/stream.h"

namespace kvorum::storage {

class StreamPieces {
 public:
  // Captures the stream without copying it. The effects are for its key in database 0.
  StreamPieces(const Entry& entry, size_t piece_bytes);
  StreamPieces(const StreamPieces&) = delete;
  StreamPieces& operator=(const StreamPieces&) = delete;

  // Does a bounded piece of work, and appends its effects. False: they were the last.
  bool append_some(std::string& out);

 private:
  base::Steps write();
  template <class Part>
  base::Steps note_gone(StreamRange<Part> parts);
  base::Steps write_entries();
  template <class Part>
  base::Steps put_all(StreamRange<Part> parts, CollectionEvent event = CollectionEvent::kNone);
  base::Steps delete_stand_ins();
  void set_head(const StreamHead& head);
  // Makes an effect of change_.
  void end_change(CollectionEvent event);
  [[nodiscard]] bool is_full() const { return change_.size() + effects_.size() >= piece_bytes_; }

  const EntryPtr entry_;
  const Stream& stream_ = entry_->stream();
  const size_t piece_bytes_;
  // Deleted entries that are pending or have a token. Redis needs stand-ins for them.
  std::set<StreamId> gone_;
  std::string change_, effects_;
  base::Steps steps_ = write();
};

}  // namespace kvorum::storage
