#include "server/shell/loop/thread_choice.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/text.h"
#include "server/engine/client_memory.h"
#include "server/shell/loop/open_files.h"
#include "server/shell/process/cores.h"

namespace kvorum::server {

namespace {

// Fewer threads start if the limit of open files would leave no room for this many clients.
constexpr size_t kClientsBeforeThreads = 32;
// A thread adds two wake-ups to each request. So by default a client stays with the loop, until it
// has had to share a turn with others.
constexpr size_t kCrowdedTurnClients = 8;

}  // namespace

absl::Status ThreadChoice::find_default() {
  const char* given = std::getenv("KVORUM_IO_THREADS");
  OptionTable scratch;
  if (given != nullptr && *given != '\0') {
    const absl::Status status = scratch.set(*OptionTable::find("io-threads"), given);
    if (!status.ok()) {
      return absl::InvalidArgumentError(base::concat("KVORUM_IO_THREADS: ", status.message()));
    }
  }
  default_is_given_ = scratch.values().io_threads != 0;
  options_.set_default_io_threads(default_is_given_ ? scratch.values().io_threads
                                                    : io_threads_for(usable_cores()));
  return absl::OkStatus();
}

void ThreadChoice::follow_options(size_t clients) {
  threads_.set_client_memory_limit(limit_of_client_buffers(options_.values()));
  const auto wanted = static_cast<size_t>(options_.values().io_threads_in_force() - 1);
  if (std::exchange(wanted_, wanted) == wanted) return;
  const size_t kept = std::max(clients, kClientsBeforeThreads);
  const size_t own = own_files(options_.values());
  size_t allowed = wanted;
  while (allowed > threads_.started() &&
         clients_beside(own + IoThreads::open_files(allowed), kept) < kept) {
    --allowed;
  }
  const absl::Status status = threads_.use(allowed);
  if (threads_.in_use() == wanted) return;
  host_.log(LogLevel::kWarning,
            base::concat("fewer threads than io-threads asks for: ", threads_.in_use() + 1, " of ",
                         wanted + 1, ": ",
                         status.ok() ? "too few open files" : base::view(status.message())));
}

bool ThreadChoice::wants_to_move(size_t clients_in_turn) const {
  return threads_.in_use() > 0 && (clients_in_turn >= kCrowdedTurnClients || default_is_given_ ||
                                   options_.values().io_threads != 0);
}

}  // namespace kvorum::server
