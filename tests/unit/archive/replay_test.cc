#include "storage/restore/replay.h"

#include <gtest/gtest.h>

#include <random>
#include <string>

#include "storage/keyspace/effect.h"
#include "storage/keyspace/inverse.h"

namespace kvorum::storage {
namespace {

// Short and long records, whose bytes are overwritten after the call, as a log's reader does.
void apply_to_both(uint64_t records, Replay& replay, Keyspace& model) {
  std::mt19937_64 random(records);
  std::string payload;
  for (uint64_t lsn = 1; lsn <= records; ++lsn) {
    const std::string key = std::to_string(random() % 30);
    const std::string value(random() % 20 == 0 ? 5000 : lsn, 'v');
    payload.clear();
    encode_effect({.key = key, .value = value}, payload);
    const RecordHeader header = {Lsn{lsn}, Term{1}, {Hlc{lsn}, NodeId{1}}, RecordKind::kEffects};
    replay.apply({header, payload, {}});
    Inverse inverse;
    model.apply_record(payload, header.stamp, inverse);
  }
}

TEST(ReplayTest, HasEveryRecordWhereverTheLogEnds) {
  for (uint64_t records = 0; records <= 4 * Keyspace::kMaxPrefetched; ++records) {
    RestoreReport report;
    base::Progress hidden(false);
    Replay replay(report, hidden);
    Keyspace model(1);
    replay.begin_empty(1);
    apply_to_both(records, replay, model);
    EXPECT_TRUE(replay.take_data().keyspace->digest() == model.digest()) << records;
  }
}

TEST(ReplayTest, BeginningAgainDropsEveryRecord) {
  RestoreReport report;
  base::Progress hidden(false);
  Replay replay(report, hidden);
  Keyspace model(1);
  replay.begin_empty(1);
  apply_to_both(3, replay, model);
  replay.begin_empty(1);
  EXPECT_EQ(replay.take_data().keyspace->size(0), 0U);
}

}  // namespace
}  // namespace kvorum::storage
