#include "server/shell/loop/lane.h"

#include <pthread.h>

#include <utility>

#include "base/check.h"

namespace kvorum::server {

LaneThread::LaneThread(uv_loop_t* loop, const char* name) {
  CHECK(bell_.open(loop, [this] { deliver(); }).ok()) << "no eventfd for a background thread";
  thread_ = std::thread([this] { serve(); });
  pthread_setname_np(thread_.native_handle(), name);
}

LaneThread::~LaneThread() { CHECK(!thread_.joinable()) << "close() was not called"; }

void LaneThread::close() {
  {
    const std::lock_guard lock(mutex_);
    closing_ = true;
  }
  arrived_.notify_one();
  thread_.join();
  bell_.close();
}

void LaneThread::run(std::function<void()> work, std::function<void()> done) {
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back({std::move(work), std::move(done)});
  }
  arrived_.notify_one();
}

void LaneThread::serve() {
  std::unique_lock lock(mutex_);
  while (true) {
    arrived_.wait(lock, [this] { return closing_ || !waiting_.empty(); });
    if (waiting_.empty()) return;
    Job job = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    job.work();
    job.work = nullptr;  // frees what it owns now, not under the lock
    lock.lock();
    const bool first = finished_.empty();
    finished_.push_back(std::move(job.done));
    if (!first) continue;  // the loop was notified, and has not looked yet
    // Notifies without the lock, as the loop needs it as soon as it wakes.
    lock.unlock();
    bell_.ring();
    lock.lock();
  }
}

void LaneThread::deliver() {
  std::vector<std::function<void()>> finished;
  {
    const std::lock_guard lock(mutex_);
    finished.swap(finished_);
  }
  for (const auto& done : finished) done();
}

}  // namespace kvorum::server
