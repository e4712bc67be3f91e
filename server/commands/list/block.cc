// The commands of lists that wait until there is an element to take.
#include <string_view>

#include "server/commands/blocking.h"
#include "server/commands/list/ends.h"
#include "server/commands/list/handlers.h"

namespace kvorum::server {

using storage::ValueType;

namespace {

void pop_or_wait_for_list(CommandContext& context, const ListPop& pop, std::string_view timeout) {
  int64_t deadline_us = 0;
  if (!read_deadline(context, timeout, deadline_us) || pop_elements(context, pop)) return;
  wait_for_keys(context, pop.keys, ValueType::kList, deadline_us, NilInMulti::kNullArray);
}

void pop_end_or_wait(CommandContext& context, ListEnd end) {
  const resp::Arguments arguments = context.arguments;
  pop_or_wait_for_list(
      context, {.keys = arguments.subspan(1, arguments.size() - 2), .end = end, .with_key = true},
      arguments.back());
}

void move_or_wait(CommandContext& context, const ListMove& move) {
  int64_t deadline_us = 0;
  if (!read_deadline(context, context.arguments.back(), deadline_us)) return;
  if (move_element(context, move)) return;
  wait_for_keys(context, context.arguments.subspan(1, 1), ValueType::kList, deadline_us,
                NilInMulti::kNull);
}

}  // namespace

// BLPOP key [key ...] timeout
void blpop_command(CommandContext& context) { pop_end_or_wait(context, ListEnd::kLeft); }

// BRPOP key [key ...] timeout
void brpop_command(CommandContext& context) { pop_end_or_wait(context, ListEnd::kRight); }

// BLMPOP timeout numkeys key [key ...] LEFT | RIGHT [COUNT count]
void blmpop_command(CommandContext& context) {
  ListPop pop;
  if (read_list_pop(context, 2, pop)) pop_or_wait_for_list(context, pop, context.arguments[1]);
}

// BLMOVE source destination LEFT | RIGHT LEFT | RIGHT timeout
void blmove_command(CommandContext& context) {
  ListMove move;
  if (read_list_move(context, move)) move_or_wait(context, move);
}

// BRPOPLPUSH source destination timeout
void brpoplpush_command(CommandContext& context) {
  move_or_wait(context, {.source = context.arguments[1], .destination = context.arguments[2]});
}

}  // namespace kvorum::server
