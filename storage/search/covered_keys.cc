#include "storage/search/covered_keys.h"

#include <utility>
#include <vector>

#include "storage/search/aggregate/pipeline.h"
#include "storage/search/limits.h"

namespace kvorum::search {
namespace {

class OneKey final : public MatchStream {
 public:
  explicit OneKey(const IndexedValue& stored) : stored_(stored) {}

  Pull advance() override { return std::exchange(is_given_, true) ? Pull::kEnd : Pull::kItem; }
  Match match() override { return {stored_, 0, {}}; }
  uint64_t total() const override { return 1; }

 private:
  const IndexedValue& stored_;
  bool is_given_ = false;
};

}  // namespace

CoveredKeys::CoveredKeys(const Definition& definition) : definition_(definition) {
  if (!definition.filter.has_value()) return;
  std::vector<std::string_view> arguments = {"*", "FILTER", *definition.filter};
  // LOAD * lets the filter name any field of a hash. Only those that it names are then loaded.
  if (!definition.is_on_json()) arguments.insert(arguments.end(), {"LOAD", "*"});
  absl::StatusOr<AggregatePlan> plan = parse_aggregate(arguments, definition);
  status_ = plan.status();
  if (!plan.ok()) return;
  std::erase_if(plan->steps.loads, [](const aggregate::Load& load) {
    return load.source == aggregate::Load::Source::kWholeHash;
  });
  filter_ = std::make_unique<AggregatePlan>(*std::move(plan));
}

CoveredKeys::~CoveredKeys() = default;

// An error leaves the key out. The limit goes by steps and not by time, or nodes would disagree.
bool CoveredKeys::passes_filter(const IndexedValue& stored) const {
  size_t allocated = 0;
  QueryBudget budget([&](size_t bytes) {
    const bool fits =
        (allocated += bytes) <= kMaxFilterBytes && budget.spent_steps() <= kMaxFilterSteps;
    return fits ? absl::OkStatus() : absl::ResourceExhaustedError("");
  });
  OneKey key(stored);
  Pipeline pipeline(budget, /*seed_of_samples=*/0);
  pipeline.add_plan(*filter_, key);
  return pipeline.advance() == Pull::kItem;
}

}  // namespace kvorum::search
