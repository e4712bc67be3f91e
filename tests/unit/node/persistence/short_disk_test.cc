// A writer on a disk of less than three times its data, whatever order the threads run in.
#include <string>
#include <tuple>

#include "base/random_numbers.h"
#include "server/engine/persistence/persistence.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

// A seed, and `keep-for`.
class DrawnShortDisk : public NodeFixture,
                       public testing::WithParamInterface<std::tuple<int, std::string>> {};

TEST_P(DrawnShortDisk, NoSnapshotAndNoWriteFails) {
  constexpr size_t kDiskBytes = 16 << 20, kValueBytes = 50'000;
  constexpr size_t kKeys = kDiskBytes * 10 / 28 / kValueBytes, kWrites = 8 * kKeys;
  const auto& [seed, keep_for] = GetParam();
  base::RandomNumbers random(static_cast<uint64_t>(seed));
  set_option("keep-for", keep_for);
  host.disk.set_capacity(kDiskBytes);
  advance_ms(200);
  tick();
  settle();
  Session& writer = connect();
  std::string replies, wanted;
  size_t sent = 0;
  for (int step = 0; replies.size() < kWrites * kOk.size(); ++step) {
    ASSERT_LT(step, 1'000'000) << "the writer waits for ever";
    const uint64_t draw = random.below(8);
    if (draw == 0) {
      advance_ms(10);
      tick();
    } else if (draw == 1) {
      host.run_one(Lane::kBackground);
    } else if (draw < 5) {
      if (!host.run_one(Lane::kSync)) host.run_one(Lane::kWal);
    } else if (sent < kWrites && replies == wanted && !writer.waits() &&
               execute(writer, {"SET", std::to_string(sent % kKeys),
                                std::string(kValueBytes, 'v')}) == Execution::kDone) {
      ++sent;
      wanted += kOk;
    }
    node->end_turn();
    replies += take(writer);
    ASSERT_TRUE(wanted.starts_with(replies)) << replies.substr(wanted.size() - kOk.size());
  }
  EXPECT_THAT(host.log_lines, testing::Each(testing::Not(testing::HasSubstr(" failed: "))));
  EXPECT_GT(node->persistence().figures().snapshots_taken, 8u);
}

INSTANTIATE_TEST_SUITE_P(Seeds, DrawnShortDisk,
                         testing::Combine(testing::Range(0, 10), testing::Values("0", "3600")));

}  // namespace
}  // namespace kvorum::server
