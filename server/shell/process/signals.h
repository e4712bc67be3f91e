// Signals that arrive while the loop cannot handle them. Call these on the loop's thread.
#pragma once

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

}  // namespace kvorum::server
