#include "server/commands/blocking.h"

#include <cmath>
#include <memory>
#include <utility>

#include "base/long_work.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

namespace {

void reply_timeout(Session& session) { session.writer().null_array(); }

}  // namespace

bool read_deadline(CommandContext& context, std::string_view text, int64_t& deadline_us) {
  constexpr long double kMicroseconds = 1'000'000;
  long double seconds = 0;
  const int64_t now_us = context.node.clock().monotonic_us();
  if (!parse_long_double(text, seconds)) {
    return fail_with(context, "ERR timeout is not a float or out of range");
  }
  if (seconds * kMicroseconds > static_cast<long double>(INT64_MAX - now_us)) {
    return fail_with(context, "ERR timeout is out of range");
  }
  if (seconds < 0) return fail_with(context, "ERR timeout is negative");
  deadline_us =
      seconds == 0 ? 0 : now_us + static_cast<int64_t>(std::ceil(seconds * kMicroseconds));
  return true;
}

namespace {

// A key is kept as an argument, as a key, and in KeyWaiters.
size_t bytes_of_wait(resp::Arguments arguments, resp::Arguments keys) {
  constexpr size_t kBytesPerKey = 384;
  size_t bytes = 0;
  for (const std::string_view argument : arguments) bytes += sizeof(std::string) + argument.size();
  for (const std::string_view key : keys) bytes += kBytesPerKey + 2 * key.size();
  return bytes;
}

}  // namespace

std::unique_ptr<Blocked> prepare_wait(CommandContext& context, resp::Arguments keys,
                                      storage::ValueType type, int64_t deadline_us,
                                      NilInMulti reply) {
  Session& session = context.session;
  context.keys.check_changes();  // a later refusal would not end the wait
  const size_t bytes = bytes_of_wait(context.arguments, keys);
  if (session.inside.any() || context.node.waits().gives_up(session) || context.keys.refused() ||
      !context.keys.has_room(bytes)) {
    if (session.inside.any() && reply == NilInMulti::kNull) {
      context.reply.null();
    } else {
      context.reply.null_array();
    }
    return nullptr;
  }
  auto blocked = std::make_unique<Blocked>();
  blocked->deadline_us = deadline_us;
  blocked->on_timeout = reply_timeout;
  blocked->type = type;
  blocked->bytes = bytes;
  blocked->command = &context.command;
  blocked->arguments.reserve(context.arguments.size());
  blocked->keys.reserve(keys.size());
  base::LongLoop loop;
  for (const std::string_view argument : context.arguments) {
    blocked->arguments.push_back(base::copy_of_long(argument));
    loop.step_over(argument.size());
  }
  for (const std::string_view key : keys) {
    blocked->keys.emplace_back(session.database, base::copy_of_long(key));
    loop.step_over(key.size());
  }
  return blocked;
}

void wait_for_keys(CommandContext& context, resp::Arguments keys, storage::ValueType type,
                   int64_t deadline_us, NilInMulti reply) {
  std::unique_ptr<Blocked> blocked = prepare_wait(context, keys, type, deadline_us, reply);
  if (blocked != nullptr) context.node.waits().block(context.session, std::move(blocked));
}

}  // namespace kvorum::server
