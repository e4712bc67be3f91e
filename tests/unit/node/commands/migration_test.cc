// What tests with a real Redis (tests/integration/migration/migration_test.py) cannot reach: every
// order of the spool's steps.
#include <gtest/gtest.h>

#include <random>
#include <string>

#include "server/migration/source/spool.h"
#include "tests/support/test_host.h"

namespace kvorum::server {
namespace {

TEST(SpoolTest, BytesComeOnceAndInOrderHoweverSlowTheFileIs) {
  constexpr size_t kLimit = 100, kLongestPiece = 80;
  for (uint32_t seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    TestHost host;
    ASSERT_TRUE(host.disk.create_directory("/data").ok());
    Spool spool(host, "/data/spool", kLimit);
    std::string added, taken;
    const auto add = [&](size_t bytes) {
      const size_t begin = added.size();
      while (added.size() < begin + bytes) added += static_cast<char>(random());
      spool.add(std::string_view(added).substr(begin));
    };
    for (int piece = 0; piece < 3; ++piece) add(kLongestPiece);
    for (int step = 0; step < 300; ++step) {
      const auto choice = random() % 3;
      if (choice == 0) add(random() % kLongestPiece);
      if (choice == 1) taken += spool.take();
      if (choice == 2) host.run_one(Lane::kBackground);
    }
    for (int step = 0; step < 1000 && !spool.empty(); ++step) {
      host.run_one(Lane::kBackground);
      taken += spool.take();
    }
    ASSERT_EQ(taken, added) << seed;
    ASSERT_GT(spool.file_bytes(), 0U);
    spool.keep_in_memory();
    add(10 * kLimit);
    while (host.run_one(Lane::kBackground)) {
    }
    EXPECT_EQ(taken + spool.take(), added);
    EXPECT_TRUE(absl::IsNotFound(host.disk.open(spool.path(), storage::OpenMode::kRead).status()));
  }
}

}  // namespace
}  // namespace kvorum::server
