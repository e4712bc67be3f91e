#pragma once

#include <cstdint>

namespace kvorum::load {

// Processor time of a server on this machine, in user space and in the kernel.
struct ServerTime {
  int64_t main_thread_ns = 0;
  int64_t process_ns = 0;
};

// What the process has used since its start. Ends our process if that cannot be read. The kernel
// may be up to one tick behind for a thread that is running at this moment.
ServerTime server_time(uint64_t pid);

}  // namespace kvorum::load
