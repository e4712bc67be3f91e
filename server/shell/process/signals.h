// Signals that arrive while the loop cannot handle them. Call these on the loop's thread.
#pragma once

namespace kvorum::storage {
class ArchiveStore;
}

namespace kvorum::server {

class Node;

// Begins a clean stop, as shutdown-on-sigterm or shutdown-on-sigint wants it. On the loop.
void stop_for_signal(Node& node, int number);

// Ignores SIGUSR1 and SIGHUP until the loop handles them, except a SIGHUP from a closed terminal.
void ignore_reload_signals();

// A second SIGTERM or SIGINT ends the process within a second, even if a script or a sync holds up
// the loop. REQUIRES: libuv handles both signals. It still gets them.
void force_exit_at_second_signal();
// The earlier stop was aborted, so the last signal counts as the first.
void cancel_forced_exit();
// SIGTERM or SIGINT has arrived since force_exit_at_second_signal(), even if libuv has not reported
// it.
[[nodiscard]] bool got_stop_signal();

// While it lives, SIGTERM and SIGINT cancel the store's calls, which kills its rclone, and end the
// process within a second. The default action would leave rclone running, and does nothing to the
// first process of a container. REQUIRES: libuv handles neither signal.
class CancelAtStopSignal {
 public:
  explicit CancelAtStopSignal(storage::ArchiveStore& store);
  ~CancelAtStopSignal();
  CancelAtStopSignal(const CancelAtStopSignal&) = delete;
  CancelAtStopSignal& operator=(const CancelAtStopSignal&) = delete;
};

}  // namespace kvorum::server
