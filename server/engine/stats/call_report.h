// Statistics, slow and large commands, MONITOR lines and the keys that scripts have read, of a
// client whose commands run at the leader. They belong to the client's node: the leader collects
// them here and sends them with the replies. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "resp/parser.h"
#include "server/engine/stats/command_measures.h"

namespace kvorum::server {

struct Command;

class CallReport {
 public:
  // What the client's node wants to be told besides statistics.
  struct Wanted {
    int64_t slow_us = -1;  // report commands that take at least this long; -1: none
    bool monitored = false;
    int64_t request_bytes = -1, reply_bytes = -1;  // thresholds for large commands; -1: none

    bool operator==(const Wanted&) const = default;
  };

  // The first byte of an entry. docs/internals/replication.md has what follows it.
  static constexpr char kCallsEntry = 'c', kErrorEntry = 'e', kMonitorEntry = 'm', kKeysEntry = 'k';
  static constexpr char kDeniedEntry = 'd';
  // Entries that only name a command, and tell its node where it stands.
  enum class Note : char {
    kWaits = 'w',         // it waits for a key, and what it has read is certain
    kWantsReceipt = 'p',  // its reply has the page of a cursor (reply_receipts.h)
  };
  static constexpr std::string_view kMeasureEntries = "sqr";  // in the order of Measure
  // The limit on the key names reported for one command's scripts. More would not fit into the
  // message that carries the reply, and so would arrive too late.
  static constexpr size_t kMaxKeyBytes = size_t{16} << 10;

  void want(Wanted wanted) { wanted_ = wanted; }
  // `counted`: the command has begun elsewhere, and was counted and shown there. `reports_keys`:
  // the client may cache what the command's scripts answer.
  void command_begins(uint64_t sequence, bool counted, bool reports_keys);
  uint64_t sequence() const { return sequence_; }
  bool reports_keys() const { return reports_keys_; }
  bool monitored() const { return wanted_.monitored && !counted_; }
  bool wants(Measure measure, uint64_t value) const {
    return reaches_threshold(value, measure == Measure::kMicroseconds   ? wanted_.slow_us
                                    : measure == Measure::kRequestBytes ? wanted_.request_bytes
                                                                        : wanted_.reply_bytes);
  }

  // `again`: a blocked command is retried, so only its time and its failure are added.
  void add_call(const Command& command, int64_t duration_us, bool failed, bool again);
  void add_rejected(const Command& command);
  void add_error(std::string_view reply);
  void add_denied(std::string_view attempt);  // see pack_denied_attempt()
  void add_measured(Measure measure, const Command& command, resp::Arguments arguments,
                    uint64_t value);
  void add_monitored(int database, bool from_script, std::string_view quoted_arguments);
  // About the command that has begun last. Unlike other details, a note is never dropped.
  void add_note(Note note);
  // REQUIRES: reports_keys().
  void add_key_of_script(std::string_view key);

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
  void end_keys();

  Wanted wanted_;
  uint64_t sequence_ = 0;
  bool counted_ = false;
  bool reports_keys_ = false;
  std::set<std::string, std::less<>> keys_;
  size_t key_bytes_ = 0;
  std::string notes_;  // whole entries
  std::vector<Calls> calls_;
  std::vector<Error> errors_;
  std::deque<Detail> details_;
  size_t detail_bytes_ = 0;
};

}  // namespace kvorum::server
