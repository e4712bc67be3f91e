// Graphs that are not linked, and indexes that are not built, count as memory already.
#include <gmock/gmock.h>

#include "tests/unit/node/search/vector_fixture.h"

namespace kvorum::server {
namespace {

class PromisedMemoryTest : public VectorFixture {
 protected:
  void add(uint32_t begin, uint32_t end) {
    for (uint32_t i = begin; i < end; ++i) column_.replace(i, block_of(draw_vector()));
  }
  // Returns the most memory that the column has had meanwhile.
  size_t link_column(size_t spare_bytes) {
    size_t most = column_.memory_bytes();
    for (search::LinkJob job; (job = column_.begin_job(spare_bytes)) != nullptr;
         column_.end_job()) {
      most = std::max(most, column_.memory_bytes());
      job();
    }
    EXPECT_EQ(column_.to_link(), 0u);
    return most;
  }
  void make_keys() {
    run({"EVAL", "for i = 1, 20000 do redis.call('HSET', 'k' .. i, 'v', ARGV[1]) end", "0",
         std::string(400, 'v')});
  }
  void leave_room(size_t bytes) {
    set_option("maxmemory", std::to_string(node->keyspace().kept_bytes() + bytes));
  }

  // Takes 9 MB for the keys of make_keys().
  static constexpr char kVectorField[] = "v VECTOR FLAT 6 TYPE INT8 DIM 400 DISTANCE_METRIC L2";
  search::VectorColumn column_{
      search::VectorField{.dimensions = kDimensions, .has_graph = true, .ef_construction = 20}};
};

TEST_F(PromisedMemoryTest, LinkingAddsNoMemory) {
  for (uint32_t end = 1500; end <= 4500; end += 1500) {
    add(end - 1500, end);
    const size_t promised = column_.memory_bytes();
    EXPECT_EQ(link_column(SIZE_MAX), promised);
  }
  EXPECT_EQ(column_.generation(), 0u);
}

TEST_F(PromisedMemoryTest, AGraphWithoutRoomToBeCopiedIsBegunAgain) {
  add(0, 1500);
  link_column(0);
  add(1500, 3000);
  const size_t promised = column_.memory_bytes();
  EXPECT_EQ(link_column(0), promised);
  EXPECT_EQ(column_.generation(), 1u);
}

TEST_F(PromisedMemoryTest, RemovingVectorsNeedsNoRoomForASecondGraph) {
  add(0, 3000);
  const size_t full = link_column(1);
  for (uint32_t i = 0; i < 1000; ++i) column_.replace(i, {});
  EXPECT_LE(link_column(1), full);
  EXPECT_EQ(column_.linked()->dead_nodes, 0u);
}

TEST_F(PromisedMemoryTest, WritesCannotTakeTheRoomOfABuild) {
  make_keys();
  leave_room(4 << 20);
  check(base::concat("FT.CREATE i SCHEMA ", kVectorField, " -> +OK"));
  EXPECT_LT(index_bytes(), 2u << 20);
  EXPECT_THAT(ask("SET more v"), testing::StartsWith("-OOM"));
  check("FT.DROPINDEX i -> +OK\nFT._LIST -> *0\nSET more v -> +OK");
}

TEST_F(PromisedMemoryTest, ABuildThatFitsStopsNoWrite) {
  make_keys();
  leave_room(16 << 20);
  check(base::concat("FT.CREATE i SCHEMA ", kVectorField, " -> +OK"));
  for (; node->index_upkeep().indexes().building(); tick()) check("SET more v -> +OK");
  EXPECT_EQ(node->keyspace().index_bytes(), index_bytes());
}

TEST_F(PromisedMemoryTest, AnAlteredIndexKeepsItsRoomAndClaimsThatOfItsNewFields) {
  make_keys();
  check(base::concat("FT.CREATE i SCHEMA ", kVectorField, " -> +OK"));
  while (node->index_upkeep().indexes().building()) tick();
  const size_t before = index_bytes();
  leave_room(1 << 20);
  check("FT.ALTER i SCHEMA ADD t TAG -> +OK");
  EXPECT_GE(node->keyspace().index_bytes(), before);
  for (; node->index_upkeep().indexes().building(); tick()) check("SET more v -> +OK");
  leave_room(4 << 20);
  check("FT.ALTER i SCHEMA ADD v AS w VECTOR FLAT 6 TYPE INT8 DIM 400 DISTANCE_METRIC IP -> +OK");
  EXPECT_LT(index_bytes(), before + (2u << 20));
  EXPECT_THAT(ask("SET more v"), testing::StartsWith("-OOM"));
}

TEST_F(PromisedMemoryTest, AnEstimateEvictsNoKey) {
  make_keys();
  set_option("maxmemory-policy", "allkeys-random");
  leave_room(4 << 20);
  check(base::concat("FT.CREATE i SCHEMA ", kVectorField, " -> +OK"));
  check("SET more v -> +OK\nDBSIZE -> :20001");
}

}  // namespace
}  // namespace kvorum::server
