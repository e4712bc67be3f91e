// Moving the keyspace's memory changes nothing else, and reaches all of it in small steps.
#include "storage/keyspace/relocation_pass.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/storage/keyspace_model.h"

namespace kvorum::storage {
namespace {

TEST(RelocationPassTest, RecordsAreAppliedAndUndoneWhileEverythingMoves) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    Keyspace keyspace(seed);
    ModelContents model;
    RandomEffects random(seed);
    RelocationPass pass;
    Relocation relocation{[&](const void*) { return random.below(4) != 0; }};
    for (uint64_t hlc = 0; hlc < 600;) {
      const Hlc committed{hlc};
      const ModelContents before = model;
      std::vector<Inverse> inverses(1 + random.below(10));
      for (Inverse& inverse : inverses) {
        const OwnedEffect effect = random.next(model);
        keyspace.apply(effect.view(), stamp_at(++hlc), inverse);
        apply_to_model(effect.view(), stamp_at(hlc), model);
        if (!pass.step(keyspace, committed, relocation)) pass = {};
      }
      if (random.below(3) == 0) {
        for (; !inverses.empty(); inverses.pop_back()) keyspace.undo(std::move(inverses.back()));
        model = before;
      }
      ASSERT_EQ(contents_of(keyspace), model);
    }
    expect_consistent(keyspace);
    EXPECT_GT(relocation.moved_keys, 1000u);
  }
}

TEST(RelocationPassTest, APassReachesAllMemoryOfEachTypeInSmallSteps) {
  using enum ValueType;
  for (const ValueType type : {kString, kHash, kSet, kList, kSortedSet, kStream}) {
    SCOPED_TRACE(static_cast<int>(type));
    Keyspace keyspace(1);
    size_t fixed_bytes = 0;
    for (uint64_t i = 1; i <= 20'000; ++i) {
      const bool string = type == kString;
      const std::string key = std::to_string(string ? i : 0);
      const std::string value =
          string ? std::string(i % 100 == 0 ? 5000 : 10, 'v') : change_that_adds(type, i);
      Effect effect;
      effect.kind = string ? EffectKind::kSet : EffectKind::kChange;
      effect.type = type;
      effect.raw = true;
      effect.key = key;
      effect.value = value;
      effect.expiry_ms = string ? 9 : 0;
      Inverse inverse;
      keyspace.apply(effect, stamp_at(i), inverse);
      if (i == 1) fixed_bytes = keyspace.memory_bytes();
    }
    const ModelContents contents = contents_of(keyspace);
    const size_t bytes = keyspace.memory_bytes();
    RelocationPass pass;
    Relocation relocation{[](const void*) { return true; }};
    for (uint64_t seen = 0; pass.step(keyspace, Hlc{UINT64_MAX}, relocation);) {
      ASSERT_LE(relocation.seen_bytes - std::exchange(seen, relocation.seen_bytes), 100'000u);
    }
    EXPECT_GE(relocation.seen_bytes, bytes - fixed_bytes);
    EXPECT_EQ(relocation.moved_keys, keyspace.size(0));
    EXPECT_EQ(keyspace.memory_bytes(), bytes);
    EXPECT_EQ(keyspace.unreclaimed(), 0u);
    EXPECT_TRUE(contents_of(keyspace) == contents);
    expect_consistent(keyspace);
  }
}

}  // namespace
}  // namespace kvorum::storage
