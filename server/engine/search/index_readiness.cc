#include "server/engine/search/index_readiness.h"

#include <algorithm>
#include <ranges>

#include "server/engine/search/query_defaults.h"
#include "storage/search/aggregate/plan.h"
#include "storage/search/request.h"

namespace kvorum::server {
namespace {

bool query_uses(const search::Query& query, const search::Field& field) {
  return query.field == &field ||
         (query.kind == search::Query::Kind::kWord && (query.text_fields & field.bit) != 0) ||
         std::ranges::any_of(query.children,
                             [&](const search::Query& child) { return query_uses(child, field); });
}

bool request_uses_unread_field(const search::NamedIndex& named,
                               const search::QueryRequest& request) {
  const auto unread = named.definition->fields | std::views::drop(named.ready_fields);
  return std::ranges::any_of(unread, [&](const search::Field& field) {
    return query_uses(request.query, field) ||
           (request.nearest != nullptr && request.nearest->field == &field);
  });
}

// RETURN and the steps of an aggregate read the keys themselves. A command with an error uses none.
bool uses_unread_field(const search::NamedIndex& named, const Command& command,
                       resp::Arguments arguments, const Options& options) {
  const search::Definition& definition = *named.definition;
  const auto is_unread = [&](const search::Field* field) {
    return field != nullptr && field->number >= named.ready_fields;
  };
  if (command.name == "ft.tagvals") return is_unread(definition.find(arguments[2]));
  if (command.name == "ft.aggregate") {
    const auto plan =
        search::parse_aggregate(arguments.subspan(2), definition, query_defaults(options));
    return plan.ok() && request_uses_unread_field(named, plan->request);
  }
  const auto request =
      search::parse_request(arguments.subspan(2), definition, query_defaults(options));
  return request.ok() &&
         (request_uses_unread_field(named, *request) || is_unread(request->selection.sort_field));
}

}  // namespace

bool can_answer(const search::NamedIndex& named, const Command& command, resp::Arguments arguments,
                const Options& options) {
  using Stage = search::NamedIndex::Stage;
  if (named.stage != Stage::kReading) return named.stage == Stage::kReady;
  // FT.INFO waits until all keys are counted: some clients derive new keys' names from num_docs.
  if (command.flags & command_flag::kCountsIndex) return true;
  return named.ready_fields != 0 && !uses_unread_field(named, command, arguments, options);
}

}  // namespace kvorum::server
