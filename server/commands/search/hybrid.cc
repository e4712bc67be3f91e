// FT.HYBRID, and the shape of its reply.
#include <utility>

#include "server/commands/search/handlers.h"
#include "server/commands/search/query_job.h"
#include "server/commands/search/query_start.h"
#include "server/engine/node.h"
#include "storage/search/aggregate/pipeline.h"
#include "storage/search/hybrid/fusion.h"

namespace kvorum::server {
namespace {

class HybridJob final : public QueryJob {
 public:
  HybridJob(CommandContext& context, search::NamedIndex& named, search::HybridPlan plan)
      : QueryJob(context, *named.index, plan.text.timeout_ms), plan_(std::move(plan)) {
    if (role_ == SearchRole::kMerge) {
      add_merge(plan_, parts(), pipeline_);
      return;
    }
    search::Search& text = start_search(plan_.text, text_selection_for(plan_));
    add_sides(plan_, text, start_search(plan_.vector, vector_selection_for(plan_)), pipeline_);
    if (role_ == SearchRole::kWhole) add_fusion_and_steps(plan_, pipeline_);
  }

  int dialect() const { return plan_.text.dialect; }

 private:
  void write_row() override {
    resp::ReplyWriter row = row_writer();
    write_properties(row, plan_.rows.steps);
    row_written(1);
  }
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
};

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
  if (auto query = parse_for_index<search::HybridPlan>(context, search::parse_hybrid))
    start_query<HybridJob>(context, *std::move(query));
}

}  // namespace kvorum::server
