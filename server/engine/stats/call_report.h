// Statistics, slow commands and MONITOR lines of a client whose commands run at the leader. They
// belong to the client's node: the leader collects them here and sends them with the replies.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "resp/parser.h"

namespace kvorum::server {

struct Command;

class CallReport {
 public:
  // What the client's node wants to be told besides statistics.
  struct Wanted {
    int64_t slow_us = -1;  // commands that take so long; -1: none
    bool monitored = false;

    bool operator==(const Wanted&) const = default;
  };

  // The first byte of an entry. docs/replication.md has what follows it.
  static constexpr char kCallsEntry = 'c', kErrorEntry = 'e', kSlowEntry = 's', kMonitorEntry = 'm';

  void want(Wanted wanted) { wanted_ = wanted; }
  // `counted`: the command has begun elsewhere, and was counted and shown there.
  void command_begins(uint64_t sequence, bool counted) {
    sequence_ = sequence;
    counted_ = counted;
  }
  bool monitored() const { return wanted_.monitored && !counted_; }
  bool slow(int64_t duration_us) const {
    return wanted_.slow_us >= 0 && duration_us >= wanted_.slow_us;
  }

  // `again`: a waiter that is tried again only adds its time and its failure.
  void add_call(const Command& command, int64_t duration_us, bool failed, bool again);
  void add_rejected(const Command& command);
  void add_error(std::string_view reply);
  void add_slow(const Command& command, resp::Arguments arguments, int64_t duration_us);
  void add_monitored(int database, bool from_script, std::string_view quoted_arguments);

  // Appends what was collected to `out`, and forgets it. Slow commands and MONITOR lines of
  // commands after `through` stay: their records may still be undone.
  void take(uint64_t through, std::string& out);
  size_t bytes() const { return detail_bytes_; }

 private:
  // Calls of one command that took about equally long, so that percentiles stay meaningful.
  struct Calls {
    const Command* command = nullptr;
    int duration_bits = 0;
    uint64_t calls = 0, microseconds = 0, failed = 0, rejected = 0;
  };
  struct Error {
    std::string code;
    uint64_t count = 0;
  };
  struct Detail {
    uint64_t sequence = 0;
    std::string entry;
  };

  Calls& calls_of(const Command& command, int64_t duration_us);
  void add_detail(std::string entry);

  Wanted wanted_;
  uint64_t sequence_ = 0;
  bool counted_ = false;
  std::vector<Calls> calls_;
  std::vector<Error> errors_;
  std::deque<Detail> details_;
  size_t detail_bytes_ = 0;
};

}  // namespace kvorum::server
