// FT.HYBRID, and the shape of its reply.
#include <memory>
#include <utility>

#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/commands/search/query_job.h"
#include "server/engine/node.h"
#include "server/engine/search/command_queries.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/search/aggregate/pipeline.h"
#include "storage/search/hybrid/fused_matches.h"

namespace kvorum::server {
namespace {

class HybridJob final : public QueryJob {
 public:
  HybridJob(CommandContext& context, search::Index& index, search::HybridPlan plan)
      : QueryJob(context, plan.text.timeout_ms),
        plan_(std::move(plan)),
        matches_(plan_, index, context.node.keyspace(), budget_,
                 take_over_patterns(context.session), profile()),
        pipeline_(plan_.rows, matches_, budget_, task_.host.random()) {}

  search::FusedMatches& matches() { return matches_; }
  bool release() override { return matches_.release() || pipeline_.release(); }

 private:
  bool proceed() override;
  // Unlike those of the other searches, this reply has the same pairs in RESP2 and RESP3.
  void reply(CommandContext& context) override {
    context.reply.map(kPairs);
    reply_pairs(context);
  }
  void reply_before_profile(CommandContext& context) override {
    const bool in_maps = context.reply.protocol() == resp::Protocol::kResp3;
    in_maps ? context.reply.map(kPairs + 1) : context.reply.array(2 * kPairs + 1);
    reply_pairs(context);
  }
  void reply_pairs(CommandContext& context);

  static constexpr size_t kPairs = 4;

  const search::HybridPlan plan_;
  search::FusedMatches matches_;
  search::Pipeline pipeline_;
};

bool HybridJob::proceed() {
  search::Pull pull = search::Pull::kItem;
  while ((pull = pipeline_.advance()) == search::Pull::kItem) {
    resp::ReplyWriter row = row_writer();
    write_properties(row, pipeline_);
    row_written(1);
  }
  return pull == search::Pull::kEnd;
}

void HybridJob::reply_pairs(CommandContext& context) {
  context.reply.simple_string("total_results");
  context.reply.integer(static_cast<int64_t>(pipeline_.total()));
  context.reply.simple_string("results");
  context.reply.array(row_count());
  reply_bare_rows(context);
  context.reply.simple_string("warnings");
  context.reply.array(0);
  context.reply.simple_string("execution_time");
  context.reply.real(static_cast<double>(worked_us()) / 1000);
}

}  // namespace

// FT.HYBRID index SEARCH query [option ...] VSIM @field $vector [option or step ...]
void ft_hybrid_command(CommandContext& context) {
  search::NamedIndex* const named = open_for_query(context);
  if (named == nullptr) return;
  auto plan = search::parse_hybrid(query_call_of(context.command, context.arguments)->arguments,
                                   *named->definition, defaults_for(context, *named));
  if (!plan.ok()) return context.reply.error(base::view(plan.status().message()));
  named->used_dialects |= 1U << plan->text.dialect;
  ShownValues shown;
  if (!leave_out_expired(context, *named, &shown)) return;
  const auto job = context.node.index_upkeep().long_searches().share(
      std::make_unique<HybridJob>(context, *named->index, *std::move(plan)));
  for (const storage::Entry* entry : shown) job->matches().use_value(*entry);
  QueryJob::run(context, job);
}

}  // namespace kvorum::server
