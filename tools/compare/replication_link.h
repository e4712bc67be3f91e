// Monitors replication from the source to its replica, the copy, through INFO at both. Failures go
// into the servers' status(). One thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "tools/compare/server.h"

namespace kvorum::compare {

class ReplicationLink {
 public:
  // Both outlive this.
  ReplicationLink(Server& source, Server& copy, std::chrono::seconds timeout)
      : source_(source), copy_(copy), timeout_(timeout) {}

  // Fails unless the copy has completed a full sync from this source. Call first.
  void check();
  // Returns when the copy has everything that the source has now, and calls `meanwhile` until then.
  // Fails if the copy makes no progress for the timeout.
  void wait_for_copy(const std::function<void()>& meanwhile);

 private:
  void check_history(Info& of_source, Info& of_copy);
  // The copy's progress, comparable to the source's master_repl_offset; -1: currently unknown.
  int64_t offset_of_copy();

  Server& source_;
  Server& copy_;
  const std::chrono::seconds timeout_;
  bool source_is_kvorum_ = false, copy_is_kvorum_ = false;
  std::string copy_port_;
};

}  // namespace kvorum::compare
