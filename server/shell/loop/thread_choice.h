// How many I/O threads a server runs, and when a client moves to one (docs/operate/threads.md).
// Loop thread only.
#pragma once

#include <cstddef>

#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"
#include "server/shell/net/threads/io_threads.h"

namespace kvorum::server {

class ThreadChoice {
 public:
  // All of these outlive this object. `host` has the log.
  ThreadChoice(OptionTable& options, Host& host, IoThreads& threads)
      : options_(options), host_(host), threads_(threads) {}

  // Sets the default of `io-threads`: by the cores, or to the variable KVORUM_IO_THREADS.
  absl::Status find_default();
  // Starts the threads that the options ask for, as far as the limit of open files leaves room for
  // `clients` connections. Warns if there are fewer threads.
  void follow_options(size_t clients);
  // Whether a client should move to an I/O thread, given how many clients this turn has served.
  bool wants_to_move(size_t clients_in_turn) const;

 private:
  OptionTable& options_;
  Host& host_;
  IoThreads& threads_;
  bool default_is_given_ = false;
  size_t wanted_ = 0;  // at the last follow_options()
};

}  // namespace kvorum::server
