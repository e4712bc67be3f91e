// The link by which the copy follows the source, as INFO shows it at its two ends. Failures go into
// the servers' status(). One thread.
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

  // Fails unless the copy has a whole copy of this very source. It comes first.
  void check();
  // Returns when the copy has everything that the source has now, and calls `meanwhile` until then.
  // Fails if the copy stands still for the timeout.
  void wait_for_copy(const std::function<void()>& meanwhile);

 private:
  void check_history(Info& of_source, Info& of_copy);
  // In the unit of the source's master_repl_offset. -1: it is not known now.
  int64_t offset_of_copy();

  Server& source_;
  Server& copy_;
  const std::chrono::seconds timeout_;
  bool source_is_kvorum_ = false, copy_is_kvorum_ = false;
  std::string copy_port_;
};

}  // namespace kvorum::compare
