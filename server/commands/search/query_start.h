// The steps that FT.SEARCH, FT.AGGREGATE and FT.HYBRID share, from their arguments to their job.
// Belongs to the loop.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "server/commands/search/access.h"
#include "server/commands/search/query_job.h"
#include "server/engine/node.h"
#include "server/engine/search/command_queries.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/search/parts/division.h"

namespace kvorum::server {

template <class Plan>
struct ParsedQuery {
  search::NamedIndex& named;
  Plan plan;
};

// Opens the command's index, and parses the rest for it. Nullopt: it has replied.
template <class Plan>
[[nodiscard]] std::optional<ParsedQuery<Plan>> parse_for_index(CommandContext& context,
                                                               auto parse) {
  if (QueryJob::continues_part(context)) return std::nullopt;
  search::NamedIndex* const named = open_for_query(context);
  if (named == nullptr) return std::nullopt;
  absl::StatusOr<Plan> plan = parse(query_call_of(context.command, context.arguments)->arguments,
                                    *named->definition, defaults_for(context, *named));
  if (plan.ok()) return ParsedQuery<Plan>{*named, *std::move(plan)};
  context.reply.error(base::view(plan.status().message()));
  return std::nullopt;
}

using CountForQuery = absl::FunctionRef<search::Counts(const search::SearchBasis&)>;
// Replies with this shard's counts.
void reply_counts(CommandContext& context, search::Index& index, CountForQuery count);

// Runs a QueryJob that has dialect(), on the keys that have not expired.
template <class Job, class Plan>
void start_query(CommandContext& context, ParsedQuery<Plan> query) {
  ShownValues shown;
  if (!check_parts(context) || !leave_out_expired(context, query.named, &shown)) return;
  const ShardPart* const part = context.session.proxy.part;
  if (part != nullptr && part->options.counts.empty() && needs_counts(query.plan)) {
    return reply_counts(context, *query.named.index, [&](const search::SearchBasis& basis) {
      return count_for(query.plan, basis);
    });
  }
  const auto job = context.node.index_upkeep().long_searches().share(
      std::make_unique<Job>(context, query.named, std::move(query.plan)));
  query.named.used_dialects |= 1U << job->dialect();
  for (const storage::Entry* entry : shown) job->use_value(*entry);
  Job::run(context, job);
}

}  // namespace kvorum::server
