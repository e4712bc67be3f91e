// What clients were told about the keys of kLedgerDatabase, and what the regions must therefore
// hold in the end. It knows only replies, nothing of records.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "tests/simulation/regions/region_plan.h"
#include "tests/simulation/regions/request_line.h"
#include "tests/simulation/regions/shared_model.h"

namespace kvorum::simulation {

// A counter in a string, a hash or a sorted set. Each increment is another power of two, so a value
// tells exactly which increments it includes. The fields are sets of increments.
struct Tally {
  static constexpr int kIncrements = 24;

  [[nodiscard]] Words increment(uint64_t amount) const;
  [[nodiscard]] Words read() const;

  storage::ValueType type = storage::ValueType::kString;
  std::string key;
  uint64_t issued = 0, refused = 0;
  uint64_t shown = 0;  // by any reply
  uint64_t kept = 0;   // known to be in a region that stays
  std::array<uint64_t, kMostSites> shown_at{};
  std::array<uint64_t, kMostSites + 1> with_write_quorum{};  // by its number of regions
  // The same for increments that were answered themselves, and not only seen in a reply.
  std::array<uint64_t, kMostSites + 1> written_with_quorum{};
  uint64_t written_with_majority = 0;
};

// A string that one client writes again and again, each time after it has read the value before.
struct Chain {
  std::string key;
  std::string acknowledged = "nil";
  std::optional<std::string> unknown;  // the last write
  bool may_be_lost = false;            // a part was written in a region that is removed
};

struct Ledger {
  static constexpr char kQueue[] = "queue";

  // A tally and an amount that it has not had yet.
  [[nodiscard]] std::pair<Tally*, uint64_t> next_increment();
  // The first broken promise; empty: there is none.
  [[nodiscard]] std::string judge(const SharedKeys& keys) const;

  std::deque<Tally> tallies;
  std::deque<Chain> chains;

  // The elements of the queue are unique.
  struct Element {
    bool refused = false;
    bool kept = false;     // pushed in a region that stays
    bool popped = false;   // anywhere
    bool removed = false;  // popped in a region that stays
  };
  std::map<std::string, Element> elements;
  size_t unknown_pops = 0;

  // Keys whose expiry was removed in time, in a region that stays.
  std::set<std::string> renewed;
  uint64_t operations = 0, acknowledged = 0;
};

}  // namespace kvorum::simulation
