#include "server/engine/search/index_readiness.h"

#include <algorithm>
#include <ranges>

#include "server/engine/search/command_queries.h"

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
                       resp::Arguments arguments, const search::QueryDefaults& defaults) {
  const search::Definition& definition = *named.definition;
  const auto is_unread = [&](const search::Field* field) {
    return field != nullptr && field->number >= named.ready_fields;
  };
  if (command.name == "ft.tagvals") return is_unread(definition.find(arguments[2]));
  bool uses_one = false;
  visit_queries(command, arguments, named, defaults,
                [&](const search::QueryRequest& request, const search::Field* sorted_by) {
                  uses_one |= request_uses_unread_field(named, request) || is_unread(sorted_by);
                });
  return uses_one;
}

}  // namespace

bool can_answer(const search::NamedIndex& named, const Command& command, resp::Arguments arguments,
                const search::QueryDefaults& defaults) {
  using Stage = search::NamedIndex::Stage;
  if (named.stage != Stage::kReading) return named.stage == Stage::kReady;
  // FT.INFO waits until all keys are counted: some clients derive new keys' names from num_docs.
  if (command.flags & command_flag::kCountsIndex) return true;
  return named.ready_fields != 0 && !uses_unread_field(named, command, arguments, defaults);
}

}  // namespace kvorum::server
