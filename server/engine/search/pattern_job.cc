#include "server/engine/search/pattern_job.h"

#include "server/engine/search/command_queries.h"

namespace kvorum::server {

bool PatternJob::may_be_needed(const Command& command, resp::Arguments arguments) {
  const QueryCall call = query_call_of(command, arguments).value_or(QueryCall());
  if (call.kind != QueryCall::Kind::kSearch && call.kind != QueryCall::Kind::kAggregate)
    return call.kind != QueryCall::Kind::kOther;
  const std::string_view query = call.arguments.front();
  if (query == "*" || query.starts_with("*=>")) return false;
  // The text of a search box is a parameter with attributes.
  return query.find_first_of("*%'") != std::string_view::npos ||
         (query.contains("=>") && query.contains('{'));
}

std::shared_ptr<PatternJob> PatternJob::create(TaskContext& task, search::NamedIndex& named,
                                               const Command& command, resp::Arguments arguments,
                                               const search::QueryDefaults& defaults,
                                               bool is_alone) {
  std::shared_ptr<PatternJob> job;
  visit_queries(command, arguments, named, defaults,
                [&](const search::QueryRequest& request, const search::Field*) {
                  if (job == nullptr)
                    job = std::make_shared<PatternJob>(task, request.timeout_ms, *named.index,
                                                       is_alone);
                  job->expansions_.add_patterns(request.query);
                });
  return job;
}

}  // namespace kvorum::server
