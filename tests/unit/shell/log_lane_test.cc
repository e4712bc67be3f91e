#include "server/shell/loop/log_lane.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <csignal>
#include <future>
#include <numeric>
#include <optional>
#include <random>
#include <thread>
#include <vector>

namespace kvorum::server {
namespace {

void work_for(LogLane::Clock::duration time) {
  for (const auto end = LogLane::Clock::now() + time; LogLane::Clock::now() < end;) {
  }
}

class LogLaneTest : public ::testing::Test {
 protected:
  static constexpr std::chrono::hours kNever{1};
  static constexpr std::chrono::microseconds kAtOnce{0};

  LogLaneTest() {
    uv_loop_init(&loop_);
    thread_.emplace(&loop_, "log");
  }
  ~LogLaneTest() override {
    lane_->run({[] {}, [] {}});  // ends the watch
    thread_->close();
    uv_run(&loop_, UV_RUN_DEFAULT);
    EXPECT_EQ(uv_loop_close(&loop_), 0);
  }

  void start(LogLane::Limits limits, const std::function<bool()>& turn) {
    lane_.emplace(*thread_, turn, limits);
  }
  // Waits for an event.
  bool turn() { return uv_run(&loop_, UV_RUN_ONCE) != 0; }
  void finish_jobs() {
    lane_->run_held();
    while (!thread_->all_done()) turn();
  }
  bool runs_on_main_thread(const std::function<void()>& work = [] {}) {
    std::thread::id where;
    bool done = false;
    const auto job = [&] {
      where = std::this_thread::get_id();
      work();
    };
    lane_->run_brief({job, [&] { done = true; }});
    finish_jobs();
    EXPECT_TRUE(done);
    return where == std::this_thread::get_id();
  }

  uv_loop_t loop_{};
  std::optional<LaneThread> thread_;
  std::optional<LogLane> lane_;
};

TEST_F(LogLaneTest, TheMainThreadRunsABriefJobUnlessAnotherComesFirst) {
  start({.quick = kNever, .overdue = kNever}, nullptr);
  EXPECT_TRUE(runs_on_main_thread());
  lane_->run({[] {}, [] {}});
  EXPECT_FALSE(runs_on_main_thread());
  EXPECT_TRUE(runs_on_main_thread());
}

TEST_F(LogLaneTest, TheLogsThreadRunsBriefJobsWhileTheyAreSlow) {
  constexpr std::chrono::milliseconds kQuick{2};
  const auto slow = [&] { work_for(10 * kQuick); };
  start({.quick = kQuick, .overdue = kNever}, nullptr);
  EXPECT_TRUE(runs_on_main_thread(slow));
  EXPECT_FALSE(runs_on_main_thread(slow));
  EXPECT_FALSE(runs_on_main_thread());
  int jobs = 0;
  while (jobs < 1000 && !runs_on_main_thread()) ++jobs;
  EXPECT_GT(jobs, 1);
  EXPECT_LT(jobs, 1000);
}

TEST_F(LogLaneTest, TheLoopTurnsWhileAJobIsStuckAndIsThenHandedBack) {
  std::promise<void> turned;
  int turns = 0;
  start({}, [&] {
    if (++turns < 3) return true;
    turned.set_value();
    return turn();
  });
  EXPECT_TRUE(runs_on_main_thread([&] { turned.get_future().wait(); }));
  EXPECT_EQ(turns, 3);
}

TEST_F(LogLaneTest, NothingIsCalledAfterTheLastTurn) {
  std::promise<void> turned;
  start({}, [&] {
    turned.set_value();  // throws if it is called twice
    return false;
  });
  lane_->run_brief({[&] { turned.get_future().wait(); }, [] { ADD_FAILURE(); }});
  lane_->run_held();
}

// The parent of a vfork waits as it would for a disk: no handler can interrupt it.
TEST_F(LogLaneTest, ASignalIsHandledWhileTheMainThreadCannotBeInterrupted) {
  static std::atomic<bool> handled;
  const auto before = std::signal(SIGUSR1, [](int) { handled = true; });
  std::array<int, 2> release{};
  ASSERT_EQ(pipe(release.data()), 0);
  start({}, [&] { return !handled.exchange(false) || write(release[1], "x", 1) == 1; });
  int status = -1;
  EXPECT_TRUE(runs_on_main_thread([&] {
    const auto child = syscall(SYS_clone, CLONE_VFORK | SIGCHLD, 0, 0, 0, 0);
    if (child == 0) {
      char byte = 0;
      alarm(60);
      syscall(SYS_kill, getppid(), SIGUSR1);
      syscall(SYS_read, release[0], &byte, 1);
      syscall(SYS_exit, 0);
    }
    waitpid(static_cast<pid_t>(child), &status, 0);
  }));
  EXPECT_EQ(status, 0);
  for (const int end : release) close(end);
  std::signal(SIGUSR1, before);
}

// Nothing here has a lock, so ThreadSanitizer checks each hand-over too.
TEST_F(LogLaneTest, JobsKeepTheirOrderWhoeverHasTheLoop) {
  std::mt19937 random(1);
  std::vector<int> worked, done;
  int jobs = 0;
  const auto add_job = [&] {
    const int number = jobs++;
    const auto work = [&worked, number, time = std::chrono::microseconds(random() % 100)] {
      work_for(time);
      worked.push_back(number);
    };
    const LaneThread::Job job = {work, [&done, number] { done.push_back(number); }};
    random() % 4 == 0 ? lane_->run(job) : lane_->run_brief(job);
  };
  start({.quick = kNever, .overdue = kAtOnce}, [&] {
    if (random() % 2 == 0) add_job();
    return turn();
  });
  while (jobs < 3000) {
    add_job();
    if (random() % 4 != 0) lane_->run_held();
    if (random() % 4 != 0) finish_jobs();
  }
  finish_jobs();
  std::vector<int> expected(static_cast<size_t>(jobs));
  std::iota(expected.begin(), expected.end(), 0);
  EXPECT_EQ(worked, expected);
  EXPECT_EQ(done, expected);
}

}  // namespace
}  // namespace kvorum::server
