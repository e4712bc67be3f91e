#include "storage/keyspace/hash_slot.h"

#include <gtest/gtest.h>

#include <array>
#include <random>
#include <string>
#include <utility>

#include "storage/keyspace/keyspace.h"
#include "storage/keyspace/table.h"

namespace kvorum::storage {
namespace {

size_t slot_bit_by_bit(std::string_view bytes) {
  uint32_t crc = 0;
  for (const char byte : bytes) {
    crc ^= uint32_t{static_cast<uint8_t>(byte)} << 8;
    for (int bit = 0; bit < 8; ++bit) crc = (crc << 1) ^ ((crc & 0x8000) ? 0x1021 : 0);
  }
  return crc % kHashSlots;
}

TEST(HashSlotTest, IsTheCrc16OfKeysOfAnyLength) {
  EXPECT_EQ(hash_slot("123456789"), 0x31c3u);
  std::string key;
  for (size_t length = 0; length < (3 << 20); length += 1 + length / 50) {
    while (key.size() < length) key += static_cast<char>(128 + key.size() * 37 % 127);
    if (length > 1000 && length < 3'000'000) continue;
    ASSERT_EQ(hash_slot(key), slot_bit_by_bit(key)) << length;
  }
}

TEST(HashSlotTest, GoesByTheFirstTagUnlessThatIsEmpty) {
  for (size_t before = 0; before < 40; ++before) {
    EXPECT_EQ(hash_slot(std::string(before, '}') + "{a}{b}"), slot_bit_by_bit("a"));
  }
  EXPECT_EQ(hash_slot("{{a}}"), slot_bit_by_bit("{a"));
  for (const char* whole : {"{}{a}", "{a", "a}", "}a{"})
    EXPECT_EQ(hash_slot(whole), slot_bit_by_bit(whole));
}

TEST(KeysBySlotTest, StayExactThroughChangesAndUndoWhileTheyAreBeingCounted) {
  using enum EffectKind;
  for (uint64_t seed = 0; seed < 20; ++seed) {
    std::mt19937_64 random(seed);
    Keyspace keyspace(seed);
    for (uint64_t step = 1; step <= 3000; ++step) {
      const std::string key = std::to_string(random() % 500),
                        other = std::to_string(random() % 500);
      const std::array kinds = {kSet,  kSet,  kDelete,    kRename,
                                kCopy, kMove, kSetExpiry, kSwapDatabases};
      Effect effect{.kind = step == 2900 ? kFlush : kinds[random() % kinds.size()], .key = key};
      effect.other_key = other;
      effect.other_database = 1;
      Inverse inverse;
      keyspace.apply(effect, {Hlc{step}, NodeId{1}}, inverse);
      if (step > 1000 && step % 100 == 0) keyspace.table(0)->count_by_slot(20);
      if (random() % 3 == 0) keyspace.undo(std::move(inverse));
    }
    for (const int database : {0, 1}) {
      Table::KeysBySlot recounted{};
      keyspace.for_each(database, [&](const Entry& entry) { ++recounted[hash_slot(entry.key())]; });
      EXPECT_TRUE(keyspace.table(database)->keys_by_slot() == recounted) << seed;
    }
  }
}

}  // namespace
}  // namespace kvorum::storage
