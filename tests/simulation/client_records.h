// What all clients of a simulation have done, and what one client needs to know of the others.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string_view>

#include "tests/simulation/collection_history.h"
#include "tests/simulation/committed_model.h"
#include "tests/simulation/request_history.h"
#include "tests/support/history.h"

namespace kvorum::simulation {

struct ClientRecords {
  std::deque<Operation> operations;  // their references stay
  std::deque<uint64_t> tokens;       // of the operation with the same index; 0: it writes none
  std::deque<size_t> writers;        // of each token but 0: the operation
  std::deque<bool> weak;             // acknowledged by less than a majority: may be lost
  uint64_t next_token = 1;
  uint64_t value_bytes = 0;  // of all values that were written
  CollectionHistory collections;
  RequestHistory requests;
  // Voters of the smallest and of the largest membership there has been.
  std::function<size_t()> fewest_voters, most_voters;

  // Whether a value with an expiry had to be there when it was read, by the true time.
  CommittedModel::Presence presence(std::string_view value, const Operation& read) const;
};

}  // namespace kvorum::simulation
