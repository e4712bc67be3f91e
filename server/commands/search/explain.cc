// FT.EXPLAIN, FT.EXPLAINCLI and FT.PROFILE, which show what a query does.
#include <string>

#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/engine/search/command_queries.h"
#include "storage/search/aggregate/plan.h"
#include "storage/search/explanation.h"
#include "storage/search/request.h"

namespace kvorum::server {
namespace {

// The arguments may be those of a search or of an aggregate.
absl::StatusOr<std::string> explain_arguments(resp::Arguments arguments,
                                              const search::Definition& definition,
                                              const search::QueryDefaults& defaults) {
  const auto request = search::parse_request(arguments, definition, defaults);
  if (request.ok()) return search::explain(*request, definition);
  const auto plan = search::parse_aggregate(arguments, definition, defaults);
  return plan.ok() ? search::explain(plan->request, definition) : request.status();
}

}  // namespace

// FT.EXPLAIN index query [option ...], and FT.EXPLAINCLI
void ft_explain_command(CommandContext& context) {
  const search::NamedIndex* const named = open_definition(context);
  if (named == nullptr) return;
  const absl::StatusOr<std::string> text = explain_arguments(
      context.arguments.subspan(2), *named->definition, defaults_for(context, *named));
  if (!text.ok()) return context.reply.error(base::view(text.status().message()));
  if (context.command.name == "ft.explain") return context.reply.bulk(*text);
  const std::vector<std::string_view> lines = base::split(*text, "\n");
  context.reply.array(lines.size() + 1);
  for (const std::string_view line : lines) reply_index_text(context.reply, line);
  context.reply.simple_string("");  // as in Redis
}

// FT.PROFILE index SEARCH | AGGREGATE | HYBRID [LIMITED] QUERY query [option ...]
void ft_profile_command(CommandContext& context) {
  const absl::StatusOr<QueryCall> call = query_call_of(context.command, context.arguments);
  if (!call.ok()) return context.reply.error(base::view(call.status().message()));
  if (call->kind == QueryCall::Kind::kHybrid) return ft_hybrid_command(context);
  call->kind == QueryCall::Kind::kSearch ? ft_search_command(context)
                                         : ft_aggregate_command(context);
}

}  // namespace kvorum::server
