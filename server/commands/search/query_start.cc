#include "server/commands/search/query_start.h"

#include <string>

namespace kvorum::server {
namespace {

// Makes this shard's search::Counts, in its constructor. The timeout is left to the search itself.
class CountingJob final : public QueryJob {
 public:
  CountingJob(CommandContext& context, search::Index& index, CountForQuery count)
      : QueryJob(context, index, /*timeout_ms=*/0), encoded_(count(basis()).encode()) {}

 private:
  bool make_rows() override { return true; }
  void reply_part(CommandContext& context) override {
    context.session.proxy.part->outcome = PartOutcome::kCounts;
    context.session.proxy.part->patterns = context.session.reads.patterns;
    context.reply.bulk(encoded_);
  }

  const std::string encoded_;
};

}  // namespace

void reply_counts(CommandContext& context, search::Index& index, CountForQuery count) {
  QueryJob::run(context, context.node.index_upkeep().long_searches().share(
                             std::make_unique<CountingJob>(context, index, count)));
}

}  // namespace kvorum::server
