#include "storage/shards/slot_copy.h"

#include <gtest/gtest.h>

#include <map>

#include "storage/regions/content_digest.h"
#include "storage/types/stream/stream_change.h"
#include "tests/unit/storage/keyspace_model.h"

namespace kvorum::storage {
namespace {

std::map<std::string, uint64_t> digests_in_slots(const Keyspace& keyspace, const SlotSet& slots) {
  std::map<std::string, uint64_t> digests;
  keyspace.for_each(0, [&](const Entry& entry) {
    if (slots[hash_slot(entry.key())]) digests[std::string(entry.key())] = content_digest(entry);
  });
  return digests;
}

// Only what a shard can do without ending a copy.
std::string record_of_shard(RandomEffects& random) {
  std::string record;
  for (OwnedEffect& each : random.next_record({}, 6)) {
    // No command leaves a consumer or a pending entry without its group.
    for (const char* group : {"", "\xff", "\xff\xff"}) {
      if (each.fields.type == ValueType::kStream) append_put_step(StreamGroup{group}, each.value);
    }
    Effect effect = each.view();
    effect.database = effect.other_database = 0;
    if (effect.kind <= EffectKind::kRename || effect.kind == EffectKind::kCopy ||
        effect.kind == EffectKind::kChange)
      encode_effect(effect, record);
  }
  return record;
}

TEST(SlotCopyTest, ItRebuildsKeysThatChangeOnBothSidesOfTheWalk) {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    RandomEffects random(seed);
    Keyspace from(seed), to(seed + 100);
    const auto apply = [](std::string_view record, Keyspace& keyspace) {
      Inverse inverse;
      keyspace.apply_record(record, stamp_at(1), inverse);
    };
    std::string before;
    for (int i = 0; i < 400; ++i)
      encode_effect({.key = "filler" + std::to_string(i), .value = "slows the walk"}, before);
    for (int i = 0; i < 20; ++i) before += record_of_shard(random);
    apply(before, from);
    const SlotSet slots = ~SlotSet() >> random.below(kHashSlots / 2);
    SlotCopy copy(
        from, slots, [](const Entry&) { return false; }, 300 + random.below(1000));
    do {
      const std::string record = record_of_shard(random);
      apply(record, from);
      copy.follow(record);
      do {
        apply(copy.next_part(), to);
      } while (copy.waiting_bytes() > 0 && random.below(200) != 0);
    } while (!copy.complete());
    ASSERT_EQ(digests_in_slots(to, ~SlotSet()), digests_in_slots(from, slots)) << "seed " << seed;
    EXPECT_EQ(copy.backlog_bytes(), 0u);
  }
}

}  // namespace
}  // namespace kvorum::storage
