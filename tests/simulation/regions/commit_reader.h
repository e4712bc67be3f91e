// Reads each committed record of one cluster once, at the first node that knows of its commit.
#pragma once

#include <memory>

#include "absl/functional/function_ref.h"
#include "storage/log/log_reader.h"
#include "tests/simulation/simulated_node.h"

namespace kvorum::simulation {

class CommitReader {
 public:
  using Visit = absl::FunctionRef<void(const storage::RecordView&)>;

  // Call it after each input and each turn of every node: a snapshot may soon replace the records.
  void follow(SimulatedNode& machine, Visit visit);
  void process_ends() { from_disk_.reset(); }
  [[nodiscard]] storage::Position last() const { return last_; }

 private:
  // A standalone node keeps no records in memory.
  void read_disk(SimulatedNode& machine, storage::Lsn end, Visit visit);

  storage::Position last_;
  std::unique_ptr<storage::LogReader> from_disk_;
  Endpoint disk_of_ = 0;
  storage::LogReader::Slice slice_;
};

}  // namespace kvorum::simulation
