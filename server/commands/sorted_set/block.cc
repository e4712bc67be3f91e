// The commands of sorted sets that wait until there is a member to take.
#include <string_view>

#include "server/commands/blocking.h"
#include "server/commands/sorted_set/handlers.h"
#include "server/commands/sorted_set/pop.h"

namespace kvorum::server {

namespace {

void pop_or_wait(CommandContext& context, const PopRequest& request, std::string_view timeout) {
  int64_t deadline_us = 0;
  if (!read_deadline(context, timeout, deadline_us) || pop_members(context, request)) return;
  wait_for_keys(context, request.keys, storage::ValueType::kSortedSet, deadline_us,
                NilInMulti::kNullArray);
}

void bzpop(CommandContext& context, bool highest) {
  const resp::Arguments arguments = context.arguments;
  pop_or_wait(
      context,
      {.keys = arguments.subspan(1, arguments.size() - 2), .highest = highest, .with_key = true},
      arguments.back());
}

}  // namespace

// BZPOPMIN key [key ...] timeout
void bzpopmin_command(CommandContext& context) { bzpop(context, false); }

// BZPOPMAX key [key ...] timeout
void bzpopmax_command(CommandContext& context) { bzpop(context, true); }

// BZMPOP timeout numkeys key [key ...] MIN | MAX [COUNT count]
void bzmpop_command(CommandContext& context) {
  PopRequest request;
  if (read_pop_request(context, 2, request)) pop_or_wait(context, request, context.arguments[1]);
}

}  // namespace kvorum::server
