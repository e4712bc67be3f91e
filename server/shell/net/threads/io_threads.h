// The I/O threads of a server, as its loop sees them (docs/internals/io-threads.md). A connection
// comes to one by a ThreadTransport. Loop thread only.
#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "server/shell/net/threads/hang_ups.h"
#include "server/shell/net/threads/io_thread.h"
#include "server/shell/net/threads/mail.h"

namespace kvorum::server {

class IoThreads {
 public:
  struct Worker {
    void post() { thread->orders().post(orders); }

    std::unique_ptr<IoThread> thread;
    Mail<Order> orders;  // not posted yet
    size_t connections = 0;
  };

  // Beyond a share for each, all clients draw on one pool of unsent bytes. When that is used up, as
  // when many clients get one message, ThreadTransport::write_now() takes only the client's share.
  static constexpr size_t kLeastShareBytes = 1024, kMostShareBytes = size_t{16} * 1024;
  static constexpr size_t kMaxPoolBytes = size_t{8} << 20;

  // `loop` outlives this object.
  explicit IoThreads(uv_loop_t* loop) : loop_(loop) {}

  // Sets the number of threads that get new connections; after an error, only those that have
  // started do. Surplus threads keep their connections.
  absl::Status use(size_t threads);
  // Stops the surplus threads that have no connections left. True if any was stopped.
  bool end_unused();
  size_t in_use() const { return in_use_; }
  size_t started() const { return workers_.size(); }
  // maxmemory-clients, which counts what the threads hold. 0: no limit.
  void set_client_memory_limit(size_t bytes);
  // The file descriptors needed for this number of threads.
  static size_t open_files(size_t threads);
  // The number of sockets that threads still have to close, beyond the reserve in open_files().
  // `leaving`: clients that are about to be closed too.
  size_t excess_closing(size_t leaving) const;
  // REQUIRES: all transports have been closed. The loop must run once more before it is closed.
  void close();

  // Sends the threads all orders: at the end of a turn, and before something that takes long.
  void post();
  // Takes what the threads have reported, without a turn of the loop. It can then be read with
  // read_now(); no event but closed() is called.
  void collect_now() { take_reports(/*at_once=*/false); }
  // Watches nothing until there is a thread.
  HangUps& hang_ups() { return hang_ups_; }

  IoThreadFigures figures() const;
  void reset_figures() { figures_ = {}; }
  void count_prefetch(size_t keys);

  // --- For ThreadTransport.
  // Returns the thread with the fewest connections. REQUIRES: in_use() > 0.
  Worker& add_connection();
  void connection_closes(Worker& worker);
  void call_later(ThreadTransport& transport);
  void forget_due(ThreadTransport& transport);
  void count_write() { ++figures_.writes; }
  // Of clients above their share: what was handed to the threads, and may not be in the sockets.
  size_t& bytes_of_clients_above_share() { return bytes_of_clients_above_share_; }
  size_t share_bytes() const { return share_bytes_; }
  size_t pool_bytes() const { return pool_bytes_; }

 private:
  absl::Status open();
  void update_share_and_pool();
  void take_reports(bool at_once);
  void read_reports(bool at_once);
  void call_due();

  uv_loop_t* const loop_;
  bool open_ = false;
  Mailbox<Report> reports_;
  std::vector<std::unique_ptr<Worker>> workers_;
  size_t in_use_ = 0;  // the first in_use_ workers get new connections
  size_t connections_ = 0, closing_ = 0;
  size_t client_memory_limit_ = SIZE_MAX;
  // Both follow from client_memory_limit_ and connections_.
  size_t share_bytes_ = kMostShareBytes, pool_bytes_ = kMaxPoolBytes;
  size_t bytes_of_clients_above_share_ = 0;
  // Members, as an event may run a script whose collect_now() must resume at the same report.
  Mail<Report> taken_;
  size_t next_report_ = 0, next_byte_ = 0, next_mark_ = 0;
  std::deque<ThreadTransport*> due_;
  uv_idle_t calling_due_;  // active while due_ is not empty
  HangUps hang_ups_;
  IoThreadFigures figures_;
};

}  // namespace kvorum::server
