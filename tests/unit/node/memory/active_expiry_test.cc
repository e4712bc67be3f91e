// Expired keys that no command meets.
#include "server/engine/keys/request_id_usage.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

class ActiveExpiryTest : public NodeFixture {
 protected:
  // In one turn of the loop. They expire before the next tick.
  void write_expiring(int keys, bool fields = false) {
    Session& writer = connect();
    for (int i = 0; i < keys; ++i) {
      const std::string key = std::to_string(++written_);
      if (fields) {
        execute(writer, {"HSETEX", key, "PX", "1", "FIELDS", "8", "a", "1", "b", "2", "c",
                         "3",      "d", "4",  "e", "5",      "f", "6", "g", "7", "h", "8"});
      } else {
        execute(writer, {"SET", key, "v", "PX", "1"});
      }
    }
    host.stopwatch_now_us += 10'000;
    settle();
  }
  size_t keys() { return node->keyspace().size(0); }

  int written_ = 0;
};

TEST_F(ActiveExpiryTest, ItKeepsUpWithWriters) {
  for (const bool fields : {false, true}) {
    for (int turn = 0; turn < 10; ++turn) {
      write_expiring(500, fields);
      tick();
      ASSERT_LE(keys(), 1000u) << "fields: " << fields;
    }
  }
}

TEST_F(ActiveExpiryTest, WithoutWritersATickDeletesOneSlice) {
  write_expiring(1000);
  tick();
  EXPECT_EQ(keys(), 1000u - 64);
  tick();
  EXPECT_EQ(keys(), 1000u - 128);
}

TEST_F(ActiveExpiryTest, ATickCatchesUpForNoMoreThan20Ms) {
  write_expiring(100);
  tick();
  write_expiring(1000);
  host.stopwatch_now_us += 1'000'000;
  host.us_per_look = 5000;
  tick();
  EXPECT_EQ(keys(), 1100u - 64 - 4 * 64);
}

TEST_F(ActiveExpiryTest, RequestIdsDoNotWaitBehindKeys) {
  run({"ONCE", "a", "INCR", "n"});
  write_expiring(200);
  advance_ms(1000 * options.values().request_id_ttl_s);
  tick();
  EXPECT_EQ(request_id_count(node->keyspace()), 0u);
}

}  // namespace
}  // namespace kvorum::server
