// The graph of an HNSW field, against the distances of all vectors.
#include <atomic>
#include <set>
#include <thread>

#include "storage/search/vectors/graph_walk.h"
#include "tests/unit/node/search/vector_fixture.h"

namespace kvorum::server {
namespace {

class VectorGraphs : public VectorFixture {
 protected:
  static constexpr uint64_t kKeys = 4000;

  VectorGraphs() {
    check(base::concat("FT.CREATE i SCHEMA n NUMERIC v VECTOR HNSW 10 TYPE FLOAT32 DIM ",
                       kDimensions, " DISTANCE_METRIC L2 EF_CONSTRUCTION 40 EF_RUNTIME 24 -> +OK"));
  }

  const search::VectorColumn& column() {
    node->index_upkeep().refresh();
    return *node->index_upkeep().indexes().find("i")->index->vector_columns().front();
  }
  // In percent, among the ten nearest.
  int recall(uint64_t n_below) {
    int right = 0;
    const std::string filter = n_below == 100 ? "*" : base::concat("@n:[0 (", n_below, "]");
    for (int i = 0; i < 50; ++i) {
      const Vector vector = draw_vector();
      const std::vector<uint64_t> found = numbers(filter + "=>[KNN 10 @v $v]", vector);
      EXPECT_EQ(found.size(), 10u);
      const double tenth = model_distances(vector, n_below)[9];
      for (const uint64_t number : found) {
        EXPECT_LT(number % 100, n_below);
        right += squared_distance(vector, vectors_.at(number)) <= tenth ? 1 : 0;
      }
    }
    return right / 5;
  }
};

TEST_F(VectorGraphs, FindNearlyAllOfTheNearestWithAnyFilter) {
  fill(kKeys);
  EXPECT_EQ(column().to_link(), 0u);
  EXPECT_TRUE(search::GraphWalk::is_worth_it(column(), {.count = 10, .ef_runtime = 24}, kKeys / 2));
  EXPECT_GE(recall(100), 97);
  EXPECT_GE(recall(50), 97);
  EXPECT_EQ(recall(1), 100) << "a narrow filter takes the scan";
}

TEST_F(VectorGraphs, ADocumentWithSeveralVectorsIsFoundOnceByItsNearest) {
  check(base::concat("FT.DROPINDEX i -> +OK\nFT.CREATE i ON JSON SCHEMA $[*] AS v VECTOR HNSW 6 ",
                     "TYPE FLOAT32 DIM ", kDimensions, " DISTANCE_METRIC L2 -> +OK"));
  std::vector<std::array<Vector, 3>> documents(2000);
  for (size_t i = 0; i < documents.size(); ++i) {
    std::string text;
    for (Vector& vector : documents[i]) {
      vector = draw_vector();
      text += text.empty() ? "[" : "],";
      for (const float& each : vector)
        text += base::concat(&each == vector.data() ? "[" : ",", static_cast<int>(each));
    }
    execute(*client, {"JSON.SET", base::concat("k", i), "$", text + "]]"});
  }
  link();
  ASSERT_TRUE(search::GraphWalk::is_worth_it(column(), {.count = 10, .ef_runtime = 24}, 2000));
  int right = 0;
  for (int i = 0; i < 50; ++i) {
    const Vector query = draw_vector();
    std::vector<double> nearest(documents.size(), HUGE_VAL);
    for (size_t k = 0; k < documents.size(); ++k) {
      for (const Vector& each : documents[k])
        nearest[k] = std::min(nearest[k], squared_distance(query, each));
    }
    std::vector<double> sorted = nearest;
    std::ranges::sort(sorted);
    const std::vector<uint64_t> found = numbers("*=>[KNN 10 @v $v EF_RUNTIME 24]", query);
    EXPECT_EQ(std::set(found.begin(), found.end()).size(), 10u);
    EXPECT_TRUE(std::ranges::is_sorted(found, {}, [&](uint64_t k) { return nearest[k]; }));
    for (const uint64_t k : found) right += nearest[k] <= sorted[9] ? 1 : 0;
  }
  EXPECT_GE(right, 485) << "of 500";
}

TEST_F(VectorGraphs, ARangeFindsNearlyAllWithinIt) {
  fill(kKeys);
  for (const size_t within : {3, 100, 3000}) {
    const Vector vector = draw_vector();
    const auto radius = static_cast<int64_t>(model_distances(vector)[within - 1]);
    const std::vector<uint64_t> found =
        numbers(base::concat("@v:[VECTOR_RANGE ", radius, " $v]"), vector);
    EXPECT_GE(found.size() * 100, within * 97);
    for (const uint64_t number : found)
      EXPECT_LE(squared_distance(vector, vectors_.at(number)), radius);
  }
}

TEST_F(VectorGraphs, AVectorIsFoundAtOnceAndNeverAfterItsRemoval) {
  fill(kKeys);
  for (int i = 0; i < 300; ++i) {
    const uint64_t number = random_.below(kKeys);
    const Vector old = vectors_[number];
    const bool stays = random_.one_in(2);
    stays ? write(number) : remove(number);
    settle();
    take(*client);
    if (stays) {
      EXPECT_EQ(numbers("@v:[VECTOR_RANGE 0 $v]", vectors_[number]), std::vector{number});
    }
    EXPECT_EQ(numbers("@v:[VECTOR_RANGE 0 $v]", old), std::vector<uint64_t>());
    if (random_.one_in(10)) link();
  }
}

TEST_F(VectorGraphs, ReplacedVectorsNeitherGrowTheMemoryNorLowerTheRecall) {
  fill(kKeys);
  const size_t at_first = column().memory_bytes();
  for (int round = 0; round < 12; ++round) {
    for (int i = 0; i < 700; ++i) {
      write(random_.below(kKeys));
      if (i % 10 != 0) continue;
      node->index_upkeep().tick();  // so some are replaced while they are being linked
      host.run_one(Lane::kLinker);
    }
    link();
    EXPECT_LE(column().linked()->dead_nodes, kKeys / 4);
    EXPECT_LE(column().memory_bytes(), at_first + at_first / 5);
  }
  EXPECT_GT(column().generation(), 2u);
  EXPECT_GE(recall(100), 97);
  for (uint64_t number = 0; number < kKeys; ++number) remove(number);
  link();
  EXPECT_EQ(column().memory_bytes(), 0u);
}

TEST_F(VectorGraphs, AStartServesBeforeTheGraphIsThere) {
  fill(kKeys);
  restart();
  client = &connect();
  while (node->index_upkeep().delays_readiness()) node->index_upkeep().build_slice();
  EXPECT_EQ(column().to_link(), kKeys);
  EXPECT_EQ(column().linked(), nullptr);
  EXPECT_GE(recall(100), 97);
}

TEST_F(VectorGraphs, AnIndexCanBeDroppedWhileAJobWaits) {
  for (uint64_t i = 0; i < kKeys; ++i) write(i);
  for (int jobs = 0; jobs < 5; ++jobs, host.run_one(Lane::kLinker)) node->index_upkeep().tick();
  execute(*client, {"FT.DROPINDEX", "i"});
  while (node->index_upkeep().tick()) continue;
  link();
  EXPECT_EQ(index_bytes(), 0u);
}

TEST_F(VectorGraphs, EvictionDoesNotWaitForDeadNodesToGo) {
  fill(6000);
  const size_t used = node->keyspace().live_bytes();
  const size_t of_keys = used - (sizeof(std::mutex) << 16);  // hnswlib's locks stay
  const std::string maxmemory = std::to_string(used - of_keys / 5);
  execute(*client, {"CONFIG", "SET", "maxmemory-policy", "allkeys-random", "maxmemory", maxmemory});
  // The linker gets no turn, as it is far slower than eviction.
  for (int i = 0; i < 1000; ++i) {
    node->tick();
    node->end_turn();
    while (host.run_one(Lane::kSync) || host.run_one(Lane::kWal)) continue;
  }
  EXPECT_GT(column().reclaimable_bytes(), of_keys / 20);
  EXPECT_GT(node->keyspace().size(0), 4300u);
  EXPECT_LT(node->keyspace().size(0), 4900u);
}

TEST_F(VectorGraphs, TheLoopWalksWhileTheLinkerWorks) {
  search::VectorColumn vectors(
      {.dimensions = kDimensions, .has_graph = true, .ef_construction = 40});
  for (uint32_t i = 0; i < 2000; ++i) vectors.replace(i, block_of(draw_vector()));
  search::QueryBudget budget([](size_t) { return absl::OkStatus(); });
  int walks = 0;
  for (search::LinkJob job; (job = vectors.begin_job()) != nullptr; vectors.end_job()) {
    std::jthread linker(std::move(job));
    for (int i = 0; i < 5 && vectors.linked() != nullptr; ++i, ++walks) {
      const search::VectorQuery query{.vector = bytes_of(draw_vector()), .ef_runtime = 10};
      const auto is_alive = [&](search::DocumentNumber each) {
        EXPECT_TRUE(vectors.store().documents().has(each));
        return true;
      };
      EXPECT_NE(search::GraphWalk(vectors, query, 2000).run(is_alive, budget),
                search::GraphWalk::Outcome::kPause);
      vectors.replace(static_cast<uint32_t>(random_.below(2000)), {});
    }
  }
  EXPECT_GT(walks, 200);
}

}  // namespace
}  // namespace kvorum::server
