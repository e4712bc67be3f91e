// Keeps a little of the disk for a region's only node that finds it full. Such a node has to write
// before it can free its backlog: a new term, a removal or what the returning region sends, and the
// move of the mark. The reserve is a spare segment, so a start finds it by itself; a running node
// deletes it when it needs the room. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/node.h"

namespace kvorum::server {

class DiskReserve {
 public:
  explicit DiskReserve(Node& node) : node_(node) {}

  // Call it often while the disk has room. Makes the reserve in the background if it is missing.
  void keep();
  // Deletes it in the background.
  void release();
  // The backlog still needs the released room, so clients' writes must not take it.
  [[nodiscard]] bool in_use() const;

 private:
  Node& node_;
  int64_t next_look_us_ = 0;  // monotonic; 0: none was taken yet
  bool releasing_ = false;
  uint64_t released_bytes_ = 0;
  storage::Lsn released_for_{0};  // RegionStatus::backlog_from at that time
};

}  // namespace kvorum::server
