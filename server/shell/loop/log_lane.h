// Runs the jobs of Lane::kWal, in order. Waking the log's thread, and being woken by it, takes
// several times as long as a write into the page cache. So the main thread runs such a brief job
// itself, between two turns of the loop.
//
// Even that write can block, and a stuck disk must not stop reads or heartbeats. So the log's
// thread watches, and turns the loop in place of the main thread while a brief job is overdue.
//
// Invariant: one thread at a time has the loop, and it changes hands only between turns. All
// methods belong to that thread.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>

#include "server/shell/loop/lane.h"

namespace kvorum::server {

class LogLane {
 public:
  using Clock = std::chrono::steady_clock;
  struct Limits {
    // While brief jobs take longer than this on average, they go to the log's thread.
    Clock::duration quick = std::chrono::microseconds(200);
    // The loop waits no longer for a brief job. While such jobs come, the log's thread wakes once
    // in this time.
    Clock::duration overdue = std::chrono::milliseconds(2);
  };

  // `turn` turns the loop once; false: that was the last turn. Close `thread` before this is gone.
  LogLane(LaneThread& thread, std::function<bool()> turn, Limits limits)
      : thread_(thread), turn_(std::move(turn)), limits_(limits) {}

  // As LaneThread::run().
  void run(LaneThread::Job job);
  // The same, but the job may be held for run_held().
  void run_brief(LaneThread::Job job);
  // If so, the loop must end its turn without waiting for events.
  bool holds_job() const { return held_.work != nullptr; }
  // False: none is held. If the loop has its last turn meanwhile, `done` is dropped.
  // REQUIRES: on the main thread, and not inside a turn.
  bool run_held();
  // Gives a held job to the log's thread instead.
  void release_held();

 private:
  void run_timed(const std::function<void()>& work);
  void offer_loop();
  void take_loop_back();
  void end_watch();
  // On the log's thread.
  void watch();
  void stand_in(std::unique_lock<std::mutex>& lock);

  LaneThread& thread_;
  const std::function<bool()> turn_;
  const Limits limits_;
  LaneThread::Job held_;
  bool loop_goes_on_ = true;
  Clock::duration mean_time_{};  // of brief jobs; belongs to the running job, if there is one

  std::mutex mutex_;  // guards the rest
  std::condition_variable changed_;
  Clock::time_point deadline_;  // of the newest job of run_held(); the watch lasts until then
  bool watching_ = false;       // watch() is queued or running
  bool working_ = false;        // the main thread is inside a job
  bool standing_in_ = false;    // the log's thread has the loop; whoever has the loop may read it
};

}  // namespace kvorum::server
