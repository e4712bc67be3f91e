#include "server/engine/search/pattern_job.h"

#include "server/engine/search/query_defaults.h"
#include "storage/search/aggregate/plan.h"
#include "storage/search/request.h"

namespace kvorum::server {

bool PatternJob::may_be_needed(const Command& command, resp::Arguments arguments) {
  if (command.name != "ft.search" && command.name != "ft.aggregate") return false;
  const std::string_view query = arguments[2];
  if (query == "*" || query.starts_with("*=>")) return false;
  return query.find_first_of("*%'") != std::string_view::npos;
}

std::shared_ptr<PatternJob> PatternJob::create(TaskContext& task, search::NamedIndex& named,
                                               const Command& command, resp::Arguments arguments,
                                               bool is_alone) {
  const auto create_for = [&](const search::QueryRequest& request) {
    return std::make_shared<PatternJob>(task, request, *named.index, is_alone);
  };
  const search::QueryDefaults defaults = query_defaults(task.options);
  if (command.name == "ft.aggregate") {
    const auto plan = search::parse_aggregate(arguments.subspan(2), *named.definition, defaults);
    return plan.ok() ? create_for(plan->request) : nullptr;
  }
  const auto request = search::parse_request(arguments.subspan(2), *named.definition, defaults);
  return request.ok() ? create_for(*request) : nullptr;
}

}  // namespace kvorum::server
