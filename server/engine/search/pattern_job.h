// Expands the patterns of a command's queries (expansions.h) while the command waits to run.
// The search sees the data, and gets its gate, only when this job is done. Belongs to the
// loop.
#pragma once

#include <memory>

#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "server/engine/search/sliced_query.h"
#include "storage/search/expansions.h"
#include "storage/search/indexes.h"
#include "storage/search/query_defaults.h"

namespace kvorum::server {

class PatternJob final : public SlicedQuery {
 public:
  // A quick test. False: the command surely has no pattern.
  [[nodiscard]] static bool may_be_needed(const Command& command, resp::Arguments arguments);
  // Null if the command has an error. REQUIRES: may_be_needed(), and the index is there.
  [[nodiscard]] static std::shared_ptr<PatternJob> create(
      TaskContext& task, search::NamedIndex& named, const Command& command,
      resp::Arguments arguments, const search::QueryDefaults& defaults, bool is_alone);

  PatternJob(TaskContext& task, uint64_t timeout_ms, search::Index& index, bool is_alone)
      : SlicedQuery(task, timeout_ms, is_alone), expansions_(index, budget_) {}

  [[nodiscard]] search::Expansions& expansions() { return expansions_; }
  bool release() override { return false; }

 private:
  bool proceed() override { return expansions_.proceed(); }

  search::Expansions expansions_;
};

}  // namespace kvorum::server
