// A long vector in a hash is held once, by the hash and the index together.
#include <set>

#include "tests/unit/node/search/vector_fixture.h"

namespace kvorum::server {
namespace {

class SharedVectors : public VectorFixture {
 protected:
  static constexpr uint64_t kKeys = 1500;
  static constexpr size_t kBytes = 1280;

  SharedVectors() {
    check(base::concat("FT.CREATE i SCHEMA v VECTOR HNSW 8 TYPE FLOAT32 DIM ", kBytes / 4,
                       " DISTANCE_METRIC L2 EF_CONSTRUCTION 40 -> +OK"));
    for (uint64_t number = 0; number < kKeys; ++number) write_long(number);
  }

  static std::string long_bytes(const Vector& vector) {
    std::string bytes = bytes_of(vector);
    bytes.resize(kBytes);
    return bytes;
  }
  void write_long(uint64_t number) {
    vectors_[number] = draw_vector();
    execute(*client, {"HSET", base::concat("k", number), "v", long_bytes(vectors_[number])});
  }
  const search::Index& index() {
    node->index_upkeep().refresh();
    return *node->index_upkeep().indexes().find("i")->index;
  }
  size_t count_shared() {
    const search::Index& refreshed = index();
    return static_cast<size_t>(std::ranges::count_if(vectors_, [&](const auto& each) {
      const std::string key = base::concat("k", each.first);
      const search::IndexedValue stored = {*node->keyspace().find(0, key),
                                           node->keyspace().hash_seed()};
      return refreshed.vector_columns()[0]
                 ->store()
                 .vectors_of(*refreshed.documents().find(key))
                 .data() ==
             search::find_in_hash(stored, refreshed.definition().fields[0]).row().value.data();
    }));
  }
  // Of 100 keys, those that the graph finds by their own vectors. No reply repeats a key.
  int count_found() {
    int found = 0;
    for (uint64_t number = 0; number < 100; ++number) {
      const std::string reply =
          run_waiting({"FT.SEARCH", "i", "*=>[KNN 10 @v $v EF_RUNTIME 24]", "NOCONTENT", "DIALECT",
                       "2", "PARAMS", "2", "v", long_bytes(vectors_[number])});
      EXPECT_TRUE(reply.starts_with("*11\r\n:10\r\n")) << reply;
      found += reply.contains(base::concat("\nk", number, "\r")) ? 1 : 0;
    }
    return found;
  }
};

TEST_F(SharedVectors, TheIndexFollowsAVectorWhoseHashChanges) {
  for (int i = 0; i < 3000; ++i) {
    const uint64_t number = random_.below(kKeys);
    if (random_.one_in(4)) write_long(number);
    execute(*client, {"HSET", base::concat("k", number), "other", std::to_string(i)});
    node->index_upkeep().refresh();
    if (i % 20 != 0) continue;
    node->index_upkeep().tick();  // so some move while a job waits
    host.run_one(Lane::kLinker);
  }
  link();
  EXPECT_EQ(count_shared(), kKeys);
  EXPECT_LT(index().vector_columns()[0]->store().memory_bytes(), kKeys * kBytes / 20);
  EXPECT_EQ(index_bytes(), index().memory_bytes());
  EXPECT_GE(count_found(), 98);
}

TEST_F(SharedVectors, WritesDuringAJobDoNotHoldEachVectorTwice) {
  for (int jobs = 0; jobs < 20; ++jobs, host.run_one(Lane::kLinker)) node->index_upkeep().tick();
  ASSERT_NE(index().vector_columns()[0]->to_link(), 0u);
  const size_t before = index_bytes();
  for (uint64_t number = 0; number < kKeys; ++number)
    execute(*client, {"HINCRBY", base::concat("k", number), "views", "1"});
  EXPECT_LT(index_bytes(), before + kKeys * kBytes / 4);
  link();
  EXPECT_EQ(count_shared(), kKeys);
  EXPECT_GE(count_found(), 98);
}

TEST_F(SharedVectors, AVectorThatComesBackAtItsOldAddressIsFoundOnce) {
  link();
  for (uint64_t number = 0; number < 100; ++number) {
    execute(*client, {"COPY", base::concat("k", number), "saved"});
    execute(*client, {"HDEL", base::concat("k", number), "v"});
    node->index_upkeep().refresh();
    execute(*client, {"RENAME", "saved", base::concat("k", number)});
  }
  link();
  EXPECT_EQ(count_shared(), kKeys);
  EXPECT_GE(count_found(), 98);
}

}  // namespace
}  // namespace kvorum::server
