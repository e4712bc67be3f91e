#include "server/shell/loop/log_lane.h"

#include <csignal>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"

namespace kvorum::server {

namespace {

constexpr int kJobsInMean = 8;

// The kernel leaves a process's signal to its main thread, even while that waits for the disk.
// A change of the mask makes it look for pending signals again, for the calling thread.
void take_pending_signals() {
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace

void LogLane::run(LaneThread::Job job) {
  release_held();
  thread_.run(std::move(job));
  end_watch();
}

void LogLane::run_brief(LaneThread::Job job) {
  if (!holds_job() && !standing_in_ && thread_.all_done() && mean_time_ <= limits_.quick) {
    held_ = std::move(job);
  } else {
    run({[this, work = std::move(job.work)] { run_timed(work); }, std::move(job.done)});
  }
}

void LogLane::release_held() {
  if (!holds_job()) return;
  thread_.run(std::exchange(held_, {}));
  end_watch();
}

bool LogLane::run_held() {
  if (!holds_job()) return false;
  const LaneThread::Job job = std::exchange(held_, {});
  offer_loop();
  run_timed(job.work);
  take_loop_back();
  if (loop_goes_on_) job.done();
  return true;
}

void LogLane::run_timed(const std::function<void()>& work) {
  const base::KeepAlive no_heartbeats([] {});  // they belong to whoever has the loop
  const Clock::time_point begin = Clock::now();
  work();
  mean_time_ += (Clock::now() - begin - mean_time_) / kJobsInMean;
}

// The watch is a job of the thread, so later jobs wait for the one that it watches.
void LogLane::offer_loop() {
  const std::lock_guard lock(mutex_);
  CHECK(!working_ && !standing_in_ && thread_.all_done());
  working_ = true;
  deadline_ = Clock::now() + limits_.overdue;
  if (!std::exchange(watching_, true)) thread_.run({[this] { watch(); }, nullptr});
}

void LogLane::take_loop_back() {
  std::unique_lock lock(mutex_);
  working_ = false;
  if (!standing_in_) return;
  thread_.wake_loop();
  changed_.notify_one();
  changed_.wait(lock, [this] { return !standing_in_; });
}

void LogLane::end_watch() {
  {
    const std::lock_guard lock(mutex_);
    deadline_ = {};
  }
  changed_.notify_one();
}

void LogLane::watch() {
  std::unique_lock lock(mutex_);
  while (Clock::now() < deadline_) changed_.wait_until(lock, Clock::time_point(deadline_));
  if (working_) stand_in(lock);
  watching_ = false;
}

void LogLane::stand_in(std::unique_lock<std::mutex>& lock) {
  standing_in_ = true;
  while (working_) {
    // After the last turn, only the signal that forces an exit is still awaited.
    if (!loop_goes_on_) changed_.wait_for(lock, limits_.overdue);
    lock.unlock();
    take_pending_signals();
    loop_goes_on_ = loop_goes_on_ && turn_();
    lock.lock();
  }
  standing_in_ = false;
  changed_.notify_one();
}

}  // namespace kvorum::server
