#include "server/shell/net/name_lookups.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cstring>
#include <memory>
#include <semaphore>
#include <string>
#include <thread>
#include <vector>

namespace kvorum::server {
namespace {

using testing::ElementsAre;

// Look-ups of names that begin with "hangs" wait until the test lets them go on.
std::atomic<int> asked = 0;
std::counting_semaphore<> may_answer(0);

int resolve(const char* host, const char* port, const addrinfo* hints, addrinfo** found) {
  ++asked;
  if (std::strncmp(host, "hangs", 5) == 0) {
    may_answer.acquire();
    return EAI_AGAIN;
  }
  return getaddrinfo("127.0.0.1", port, hints, found);
}

class NameLookupsTest : public testing::Test {
 protected:
  NameLookupsTest() {
    EXPECT_EQ(uv_loop_init(&loop_), 0);
    lookups_ = std::make_unique<NameLookups>(&loop_, resolve);
    asked = 0;
  }
  ~NameLookupsTest() override {
    lookups_->close();
    uv_run(&loop_, UV_RUN_DEFAULT);
    EXPECT_EQ(uv_loop_close(&loop_), 0);
  }

  size_t look_up(const std::string& host) {
    return lookups_->look_up(host, "80", [this, host](int error, const auto& addresses) {
      answers_.push_back(host + (error != 0 ? " fails" : " " + std::to_string(addresses.size())));
    });
  }
  void turn_until_answers(size_t count) {
    while (answers_.size() < count) uv_run(&loop_, UV_RUN_ONCE);
  }

  uv_loop_t loop_;
  std::unique_ptr<NameLookups> lookups_;
  std::vector<std::string> answers_;
};

TEST_F(NameLookupsTest, HangingLookupsDelayNoOther) {
  for (int i = 0; i < 20; ++i) look_up("hangs" + std::to_string(i));
  look_up("lives");
  turn_until_answers(1);
  EXPECT_THAT(answers_, ElementsAre("lives 1"));
  may_answer.release(20);
  turn_until_answers(21);
}

TEST_F(NameLookupsTest, ANameIsAskedForOnceHoweverOftenItIsWanted) {
  const size_t first = look_up("hangs");
  lookups_->forget(first);
  for (int i = 0; i < 10; ++i) lookups_->forget(look_up("hangs"));
  look_up("hangs");
  look_up("hangs");
  may_answer.release();
  turn_until_answers(2);
  EXPECT_THAT(answers_, ElementsAre("hangs fails", "hangs fails"));
  EXPECT_EQ(asked, 1);
}

TEST_F(NameLookupsTest, TheEndDoesNotWaitForHangingLookups) {
  NameLookups lookups(&loop_, resolve);
  bool answered = false;
  lookups.look_up("hangs", "80", [&](int, const auto&) { answered = true; });
  while (asked == 0) std::this_thread::yield();
  lookups.close();
  uv_run(&loop_, UV_RUN_NOWAIT);
  EXPECT_FALSE(answered);
  may_answer.release();
}

}  // namespace
}  // namespace kvorum::server
