// Chains, histories and pruning, from names alone. The drawn tests compare with a model that knows
// which records each object holds, and the true time.
#include "storage/archive/catalog.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/text.h"
#include "storage/archive/continuation.h"
#include "storage/archive/history.h"
#include "storage/archive/pruning.h"
#include "tests/support/random.h"

namespace kvorum::storage {
namespace {

// The names in a store, and what is behind them.
struct ModelStore {
  struct Stored {
    ArchiveObject object;
    std::vector<RecordMark> records;
  };

  ArchiveFolder folder() const {
    ArchiveFolder folder(Incarnation{});
    for (const auto& [name, stored] : objects) folder.add(name, stored.object.bytes);
    EXPECT_TRUE(folder
                    .link([this](const ArchiveObject& object, Lsn lsn) {
                      const auto& records = objects.at(object.name()).records;
                      return records.at(lsn.value() - object.from.lsn.value() - 1);
                    })
                    .ok());
    return folder;
  }

  std::set<RecordMark> restorable() const {
    std::set<RecordMark> marks;
    for (const auto& [name, stored] : objects) {
      if (stored.object.is_snapshot()) marks.insert(stored.object.from);
    }
    for (const auto& [name, stored] : objects) {  // log objects are in the order of their lsns
      bool reached = marks.contains(stored.object.from);
      for (const RecordMark& record : stored.records) {
        if (reached) marks.insert(record);
        reached = marks.contains(record);
      }
    }
    return marks;
  }

  std::map<std::string, Stored> objects;
  uint64_t true_ms = 0;
};

struct ModelLeader {
  void write(int records) {
    for (int i = 0; i < records; ++i) {
      log.push_back({Lsn{log.size()}, Term{1}, Hlc{++store->true_ms}});
    }
  }
  uint64_t last() const { return log.size() - 1; }
  uint64_t wall_ms() const { return store->true_ms + clock_error_ms; }
  uint64_t uptime_ms() const { return store->true_ms - down_ms; }

  std::string put(ArchiveObject::Kind kind, uint64_t from, uint64_t to) const {
    const ArchiveObject object{kind,     {.uptime_ms = uptime_ms()}, log[from], log[to], wall_ms(),
                               wall_ms()};
    ModelStore::Stored stored{object, {}};
    for (uint64_t lsn = from + 1; lsn <= to && !object.is_snapshot(); ++lsn) {
      stored.records.push_back(log[lsn]);
    }
    return store->objects.emplace(object.name(), stored).first->first;
  }
  std::string put_log(uint64_t after, uint64_t to) {
    return put(ArchiveObject::Kind::kLog, after, end = to);
  }
  std::string put_snapshot(uint64_t cut) {
    const uint64_t before = std::exchange(end, std::max(end, cut));
    return put(ArchiveObject::Kind::kSnapshot, cut, before);
  }
  PruneRequest request(uint64_t keep_ms) const {
    return {log[end], keep_ms, wall_ms(), uptime_ms()};
  }
  size_t prune(uint64_t keep_ms) const {
    const ArchiveFolder folder = store->folder();
    size_t removed = 0;
    for (const ObjectList& step : plan_pruning(folder, request(keep_ms))) {
      for (const ArchiveObject* object : step) removed += store->objects.erase(object->name());
    }
    return removed;
  }

  ModelStore* store = nullptr;
  std::vector<RecordMark> log = {{}};  // by lsn; the hlc is the true time
  uint64_t end = 0;                    // of what it has archived
  uint64_t clock_error_ms = 1'000'000;
  uint64_t down_ms = 0;
};

// "1-5 9-12 | 1-7": the spans of each history.
std::string spans_of(const ArchiveFolder& folder) {
  std::string text;
  for (const ArchiveHistory& history : find_histories(folder)) {
    if (!text.empty()) text += " |";
    for (const ArchiveSpan* span : history.spans) {
      text += base::concat(text.empty() ? "" : " ", span->first().lsn.value(), "-",
                           span->last().lsn.value());
    }
    if (history.lacks_end()) text += " lacks its end";
  }
  return text;
}

class CatalogTest : public testing::Test {
 protected:
  CatalogTest() {
    leader_.write(30);
    leader_.put_snapshot(5);
    leader_.put_log(5, 10);
  }

  ModelStore store_;
  ModelLeader leader_{&store_};
};

TEST_F(CatalogTest, TheLateUploadOfADeposedLeaderIsNoSecondHistory) {
  leader_.put_log(10, 14);
  leader_.put_log(10, 20);
  const ArchiveFolder folder = store_.folder();
  EXPECT_EQ(spans_of(folder), "5-20");
  ASSERT_EQ(find_continuations(folder).size(), 1u);
  EXPECT_EQ(find_continuations(folder)[0].tip, leader_.log[20]);
  EXPECT_FALSE(find_continuations(folder)[0].needs_snapshot);
}

// Neither of the two later snapshots names a chain.
TEST_F(CatalogTest, AFirstSnapshotThatWasSentTwiceAndALaterGapAreOneHistory) {
  for (const uint64_t cut : {2, 20}) {
    leader_.end = 0;
    leader_.put_snapshot(cut);
  }
  EXPECT_EQ(spans_of(store_.folder()), "2-2 5-10 20-20");
}

TEST_F(CatalogTest, CopiesThatWriteAtTheSameTimeAreTwoHistories) {
  leader_.put_log(10, 30);
  ModelLeader copy = leader_;
  copy.write(3);
  leader_.write(9);
  copy.put_log(30, 33);
  leader_.put_log(30, 39);
  const ArchiveFolder folder = store_.folder();
  EXPECT_EQ(spans_of(folder), "5-39 | 5-33");
  EXPECT_EQ(history_in_use(find_histories(folder)), nullptr);
}

TEST_F(CatalogTest, AMissingObjectEndsTheSpanAndAsksForASnapshot) {
  const std::string lost = leader_.put_log(10, 15);
  leader_.put_log(15, 20);
  store_.objects.erase(lost);
  EXPECT_EQ(spans_of(store_.folder()), "5-10 lacks its end");
  EXPECT_TRUE(find_continuations(store_.folder())[0].needs_snapshot);
  leader_.put_snapshot(18);
  EXPECT_EQ(spans_of(store_.folder()), "5-10 18-20");
}

TEST_F(CatalogTest, AShortObjectIsNotUsedAndIsPrunedWhenOld) {
  const std::string name = leader_.put_log(10, 15);
  leader_.put_snapshot(20);
  store_.objects.at(name).object.bytes = 1;
  const ArchiveFolder folder = store_.folder();
  EXPECT_EQ(spans_of(folder), "5-10 20-20");
  EXPECT_TRUE(obsolete_uploads(folder, leader_.request(1)).empty());
  const auto obsolete = obsolete_uploads(folder, leader_.request(0));
  ASSERT_EQ(obsolete.size(), 1u);
  EXPECT_EQ(obsolete[0].name, name);
}

TEST_F(CatalogTest, AnIdleClusterKeepsItsLastSnapshotAndLog) {
  store_.true_ms += 1'000'000;
  EXPECT_EQ(leader_.prune(100), 0u);
}

TEST_F(CatalogTest, OnlyTimeThatBothClocksHaveSeenCounts) {
  leader_.put_snapshot(10);
  leader_.clock_error_ms += 1'000'000'000;
  leader_.put_log(10, 20);
  leader_.put_snapshot(20);
  EXPECT_EQ(leader_.prune(100), 0u);
  store_.true_ms += 100;
  leader_.clock_error_ms = 0;
  EXPECT_EQ(leader_.prune(100), 0u);
  leader_.clock_error_ms = 1'000'000;
  EXPECT_EQ(leader_.prune(100), 2u);
  EXPECT_EQ(spans_of(store_.folder()), "10-20");
}

TEST_F(CatalogTest, AnEarlierChainIsPrunedOnlyIfASnapshotNamesIt) {
  ModelLeader stranger = leader_;
  stranger.end = 0;
  const std::string unlinked = stranger.put_snapshot(20);
  EXPECT_EQ(stranger.prune(0), 0u);
  store_.objects.erase(unlinked);
  leader_.put_snapshot(20);
  EXPECT_EQ(leader_.prune(0), 2u);
  EXPECT_EQ(spans_of(store_.folder()), "20-20");
}

TEST_F(CatalogTest, ADeposedLeaderPrunesNothing) {
  leader_.put_snapshot(10);
  const ModelLeader deposed = leader_;
  leader_.put_log(10, 20);
  EXPECT_EQ(deposed.prune(0), 0u);
  EXPECT_EQ(leader_.prune(0), 2u);
}

// One step of a leader's life. A failover leaves a late upload, and loses uptime.
void drawn_step(ModelLeader& leader, simulation::Random& random) {
  leader.write(static_cast<int>(random.between(2, 6)));
  leader.store->true_ms += random.below(40);
  if (random.one_in(10)) leader.clock_error_ms = random.below(2) * 1'000'000;
  if (random.one_in(12)) {  // an outage
    leader.put_snapshot(leader.last());
    return;
  }
  const uint64_t before = leader.end;
  if (random.one_in(6)) {
    leader.put_log(before, before + 1 + random.below(leader.last() - before - 1));
    leader.down_ms += random.below(3);
  }
  leader.put_log(before, leader.last());
  if (random.one_in(4)) leader.put_snapshot(leader.last() - random.below(leader.last() - before));
}

// Removes the objects one by one, and may stop early. The promise holds after each.
void prune_and_check(const ModelLeader& leader, uint64_t keep_ms,
                     const std::set<RecordMark>& promised, simulation::Random& random) {
  ModelStore& store = *leader.store;
  const ArchiveFolder folder = store.folder();
  for (ObjectList step : plan_pruning(folder, leader.request(keep_ms))) {
    while (!step.empty()) {
      if (random.one_in(12)) return;
      std::swap(step[random.below(step.size())], step.back());
      store.objects.erase(step.back()->name());
      step.pop_back();
      ASSERT_TRUE(std::ranges::includes(store.restorable(), promised));
    }
  }
}

// The records that are restorable now, and were the newest at some time in the last `keep_ms`.
std::set<RecordMark> promised_by(const ModelLeader& leader, uint64_t keep_ms) {
  std::set<RecordMark> promised;
  const std::set<RecordMark> all = leader.store->restorable();
  for (uint64_t lsn = 1; lsn <= leader.last(); ++lsn) {
    const bool young =
        lsn == leader.last() || leader.log[lsn + 1].hlc.value() + keep_ms > leader.store->true_ms;
    if (young && all.contains(leader.log[lsn])) promised.insert(leader.log[lsn]);
  }
  return promised;
}

std::set<RecordMark> in_spans(const ArchiveHistory& history, const ModelLeader& leader) {
  std::set<RecordMark> marks;
  for (const ArchiveSpan* span : history.spans) {
    for (Lsn lsn = span->first().lsn; lsn <= span->last().lsn; ++lsn) {
      marks.insert(leader.log[lsn.value()]);
    }
  }
  return marks;
}

TEST(DrawnArchives, OneClusterHasOneHistoryAndKeepsItsPromise) {
  for (uint64_t seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    simulation::Random random(seed);
    ModelStore store;
    ModelLeader leader{&store};
    leader.write(3);
    leader.put_snapshot(3);
    const uint64_t keep_ms = random.below(300);
    for (int i = 0; i < 50 && !testing::Test::HasFailure(); ++i) {
      drawn_step(leader, random);
      if (random.one_in(3)) prune_and_check(leader, keep_ms, promised_by(leader, keep_ms), random);
      const ArchiveFolder folder = store.folder();
      const std::vector<ArchiveHistory> histories = find_histories(folder);
      ASSERT_EQ(histories.size(), 1u) << spans_of(folder);
      ASSERT_EQ(in_spans(histories[0], leader), store.restorable());
      ASSERT_EQ(find_continuations(folder)[0].tip, leader.log[leader.end]);
    }
    leader.put_snapshot(leader.end);
    store.true_ms += keep_ms + leader.down_ms;
    leader.prune(keep_ms);
    for (const auto& [name, stored] : store.objects) {
      EXPECT_EQ(stored.object.from, leader.log[leader.end]) << name << " is left";
    }
  }
}

TEST(DrawnArchives, ACopyIsNeitherMixedInNorHarmed) {
  for (uint64_t seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    simulation::Random random(seed);
    ModelStore store;
    std::vector<ModelLeader> leaders = {{&store}};
    leaders[0].write(3);
    leaders[0].put_snapshot(3);
    for (int i = 0; i < 5; ++i) drawn_step(leaders[0], random);
    leaders.push_back(leaders[0]);
    for (ModelLeader& each : leaders) {
      each.write(2);
      each.put_log(each.end, each.last());
    }
    for (int i = 0; i < 50 && !testing::Test::HasFailure(); ++i) {
      const uint64_t turn = random.below(2);
      drawn_step(leaders[turn], random);
      std::set<RecordMark> promised = promised_by(leaders[1 - turn], store.true_ms);
      // Old records that both have may go once the other has pruned what follows them.
      std::erase_if(promised, [&](const RecordMark& mark) {
        return std::ranges::binary_search(leaders[turn].log, mark);
      });
      promised.merge(promised_by(leaders[1 - turn], 20));
      promised.merge(promised_by(leaders[turn], 20));
      prune_and_check(leaders[turn], 20, promised, random);
      const ArchiveFolder folder = store.folder();
      for (const ArchiveChain& chain : folder.chains()) {
        EXPECT_TRUE(std::ranges::any_of(leaders, [&](const ModelLeader& leader) {
          return std::ranges::all_of(chain.objects, [&](const ArchiveObject* object) {
            return std::ranges::binary_search(leader.log, object->end());
          });
        }));
      }
    }
  }
}

}  // namespace
}  // namespace kvorum::storage
