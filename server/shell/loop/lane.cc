#include "server/shell/loop/lane.h"

#include <pthread.h>

#include <utility>

#include "base/check.h"
#include "server/shell/process/jemalloc.h"

namespace kvorum::server {

LaneThread::LaneThread(uv_loop_t* loop, const char* name) {
  CHECK(bell_.open(loop, [this] { deliver(); }).ok()) << "no eventfd for a background thread";
  // The log's thread may run scripts (log_lane.h). With `ulimit -s unlimited` it would get 2 MiB.
  const uv_thread_options_t options = {UV_THREAD_HAS_STACK_SIZE, size_t{8} << 20};
  const auto start = [](void* self) { static_cast<LaneThread*>(self)->serve(); };
  const int error = uv_thread_create_ex(&thread_, &options, start, this);
  CHECK(error == 0) << "cannot start a background thread: " << uv_strerror(error);
  pthread_setname_np(thread_, name);
}

LaneThread::~LaneThread() { CHECK(closing_) << "close() was not called"; }

void LaneThread::close() {
  {
    const std::lock_guard lock(mutex_);
    closing_ = true;
  }
  arrived_.notify_one();
  uv_thread_join(&thread_);
  bell_.close();
}

clockid_t LaneThread::cpu_clock() const {
  clockid_t clock{};
  CHECK_EQ(pthread_getcpuclockid(thread_, &clock), 0);
  return clock;
}

void LaneThread::run(Job job) {
  if (job.done != nullptr) ++awaited_;
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(job));
  }
  arrived_.notify_one();
}

void LaneThread::serve() {
  use_arena_of_loop();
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
    if (job.done == nullptr) continue;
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
  for (const auto& done : finished) {
    --awaited_;
    done();
  }
}

}  // namespace kvorum::server
