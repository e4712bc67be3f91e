// A background thread that runs blocking jobs in order and reports each back to the loop. run() is
// called on the loop's thread, and so are the `done` callbacks.
#pragma once

#include <uv.h>

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <vector>

#include "server/shell/net/threads/doorbell.h"

namespace kvorum::server {

class LaneThread {
 public:
  // `work` runs on the thread, then `done` on the loop. `done` may be null.
  struct Job {
    std::function<void()> work, done;
  };

  // `loop` outlives this object. `name` is the thread's name in /proc; at most 15 bytes.
  LaneThread(uv_loop_t* loop, const char* name);
  // REQUIRES: close() was called, and the loop has run since.
  ~LaneThread();
  LaneThread(const LaneThread&) = delete;
  LaneThread& operator=(const LaneThread&) = delete;

  void run(Job job);
  // No job's `done` is still to be called.
  bool all_done() const { return awaited_ == 0; }
  // Of the processor time that the thread uses.
  clockid_t cpu_clock() const;
  // Ends the loop's wait for events. Any thread.
  void wake_loop() const { bell_.ring(); }

  // Finishes every job and stops the thread; `done` callbacks that have not run yet are dropped.
  // The loop must run once more before it is closed.
  void close();

 private:
  void serve();
  void deliver();

  Doorbell bell_;
  size_t awaited_ = 0;
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<Job> waiting_;                      // guarded by mutex_
  std::vector<std::function<void()>> finished_;  // guarded by mutex_
  bool closing_ = false;                         // guarded by mutex_
  uv_thread_t thread_;
};

}  // namespace kvorum::server
