#include "server/engine/session/multi.h"

#include <utility>

#include "base/long_work.h"

namespace kvorum::server {

std::string_view Multi::add(const Command& command, resp::Arguments arguments) {
  for (const std::string_view argument : arguments) bytes += argument.size() + sizeof(std::string);
  fields += arguments.size() + 1;
  const bool too_long = fields > kMaxTransactionFields;
  if (too_long || bytes > kMaxTransactionBytes) {
    queued.clear();
    return too_long ? "ERR the transaction has more than 16 million commands and arguments"
                    : "ERR the transaction is larger than 1 GiB";
  }
  QueuedCommand copy{&command, {}};
  copy.arguments.reserve(arguments.size());
  base::LongLoop loop;
  for (const std::string_view each : arguments) {
    loop.step_over(each.size());
    copy.arguments.push_back(base::copy_of_long(each));
  }
  queued.push_back(std::move(copy));
  return {};
}

void Multi::end() {
  open = broken = false;
  queued.clear();
  bytes = fields = 0;
}

}  // namespace kvorum::server
