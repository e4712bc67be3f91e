// Hashes with fields that expire, against the plain model: contents, digests and both indexes.
#include "storage/values/field_expiry.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/long_work.h"
#include "storage/keyspace/expiry_index.h"
#include "storage/snapshot/snapshot_writer.h"
#include "storage/values/collection.h"
#include "tests/support/collection_model.h"
#include "tests/unit/storage/keyspace_model.h"
#include "tests/unit/storage/snapshot_test_files.h"

namespace kvorum::storage {
namespace {

Effect change_of_hash(std::string_view change) {
  return {.kind = EffectKind::kChange, .type = ValueType::kHash, .key = "hash", .value = change};
}

class RandomFieldsTest : public testing::TestWithParam<uint64_t> {
 protected:
  uint64_t below(uint64_t limit) { return random_.below(limit); }
  // Few, so that many fields share one; and whatever else a decoder lets in.
  ExpiryMs any_expiry() {
    if (below(200) == 0) return below(2) == 0 ? INT64_MAX : INT64_MIN;
    return static_cast<ExpiryMs>(below(10)) * 200 - 200;
  }
  // By the seed hashes stay in their entry, cross that border often, or have many leaves.
  uint64_t names() const { return uint64_t{4} << (2 * (GetParam() % 4)); }

  std::string any_change() {
    const uint64_t dice = below(8);
    if (dice == 0) return encode_due_fields({any_expiry(), below(2) == 0 ? UINT64_MAX : below(9)});
    std::string change;
    if (dice == 1) begin_take(change);
    if (dice == 2 || dice == 3) begin_expire(any_expiry(), change);
    const bool puts = change.empty();
    if (puts) begin_put(change);
    for (uint64_t i = below(3 + names() / 3); i > 0; --i) {
      const std::string name = std::to_string(below(names()));
      const std::string value(below(40) == 0 ? 1100 : below(20), 'v');
      append_row({.name = name, .value = value, .expiry_ms = puts ? any_expiry() : 0},
                 puts ? RowTail::kValue : RowTail::kNothing, change);
    }
    return change;
  }

  Inverse apply_any() {
    OwnedEffect effect{change_of_hash({}), {}, {}, any_change()};
    EXPECT_TRUE(is_change(ValueType::kHash, effect.value));
    if (below(5) == 0) {
      constexpr EffectKind kOthers[] = {
          EffectKind::kRename, EffectKind::kCopy,      EffectKind::kCopy,
          EffectKind::kMove,   EffectKind::kSetExpiry, EffectKind::kSwapDatabases,
          EffectKind::kDelete, EffectKind::kSet,       EffectKind::kFlush};
      effect.fields = {.kind = kOthers[below(std::size(kOthers))], .expiry_ms = 5000};
    }
    effect.fields.database = static_cast<uint8_t>(below(2));
    effect.fields.other_database = static_cast<uint8_t>(below(2));
    effect.key = std::to_string(below(2));
    effect.other_key = std::to_string(below(2));
    Inverse inverse;
    keyspace_.apply(effect.view(), stamp_at(++hlc_), inverse);
    apply_to_model(effect.view(), stamp_at(hlc_), model_);
    return inverse;
  }

  // Returns the first expiry of a field, or 0.
  ExpiryMs check_hash(const Keyspace& keyspace, const Entry& hash, const std::string& rows) {
    const ModelCollection fields = parse_rows(ValueType::kHash, rows);
    std::multiset<ExpiryMs> expiries;
    for (const ModelElement& field : fields) expiries.insert(field.expiry_ms);
    expiries.erase(0);
    EXPECT_EQ(hash.fields_expire(), !expiries.empty());
    if (expiries.empty()) return 0;
    EXPECT_EQ(hash.first_field_expiry_ms(), *expiries.begin());
    const ExpiryMs now_ms = any_expiry();
    const auto due =
        static_cast<size_t>(std::distance(expiries.begin(), expiries.upper_bound(now_ms)));
    EXPECT_EQ(hash.count_due_fields({now_ms}), due);
    EXPECT_EQ(hash.all_fields_due({now_ms}), due == fields.size());
    if (due < fields.size()) {
      const EntryPtr rest = keyspace.copy_without_due_fields(hash, now_ms);
      EXPECT_EQ(model_rows(ValueType::kHash, rest->elements(keyspace.hash_seed())),
                change_rows(ValueType::kHash, rows, encode_due_fields({now_ms})));
    }
    return *expiries.begin();
  }

  void check(const Keyspace& keyspace, const ModelContents& model) {
    ASSERT_EQ(contents_of(keyspace), model);
    for (const int database : {0, 1}) {
      std::set<std::tuple<ExpiryMs, uint64_t, std::string>> hashes;
      for (const auto& [key, each] : model[static_cast<size_t>(database)]) {
        if (each.type != ValueType::kHash) continue;
        const ExpiryMs first_ms = check_hash(keyspace, *keyspace.find(database, key), each.value);
        if (first_ms != 0) hashes.emplace(first_ms, hash_key(key, 0) % Partition::kTags, key);
      }
      EXPECT_EQ(keyspace.hashes_with_expiring_fields(database), hashes.size());
      EXPECT_EQ(keyspace.next_with_expiring_field(database),
                hashes.empty() ? nullptr
                               : keyspace.find(database, std::get<std::string>(*hashes.begin())));
    }
  }

  RandomEffects random_{GetParam()};
  Keyspace keyspace_{GetParam()};
  ModelContents model_;
  uint64_t hlc_ = 0;
};

TEST_P(RandomFieldsTest, ChangesAndTheirUndoDoAsTheModel) {
  for (int round = 0; round < 100 && !HasFailure(); ++round) {
    const ModelContents before = model_;
    const Digest digest = keyspace_.digest();
    std::vector<Inverse> inverses;
    for (uint64_t i = 1 + below(6); i > 0; --i) inverses.push_back(apply_any());
    check(keyspace_, model_);
    if (below(3) != 0) continue;
    for (; !inverses.empty(); inverses.pop_back()) keyspace_.undo(std::move(inverses.back()));
    model_ = before;
    EXPECT_EQ(keyspace_.digest(), digest);
    check(keyspace_, model_);
    keyspace_.reclaim(1);
  }
  expect_consistent(keyspace_);
}

TEST_P(RandomFieldsTest, ASnapshotHasItsCutAndIsIndexedWhenLoaded) {
  for (int round = 0; round < 5; ++round) {
    const ModelContents cut = model_;
    const Digest digest = keyspace_.digest();
    SnapshotWriter writer(keyspace_, test_info(hlc_));
    for (int i = 0; i < 25; ++i) apply_any();
    SimulatedDisk disk;
    const auto loaded = load_snapshot(disk, write_snapshot(disk, all_blocks(writer)));
    ASSERT_TRUE(loaded.ok()) << loaded.status();
    EXPECT_EQ((*loaded)->digest(), digest);
    check(**loaded, cut);
    check(keyspace_, model_);
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomFieldsTest, testing::Range<uint64_t>(0, 8));

TEST(FieldChangeTest, BytesAreThoseOfTheFormatAndOthersAreRefused) {
  std::string expire;
  begin_expire(0x0102, expire);
  append_row({.name = "f"}, RowTail::kNothing, expire);
  const std::string due = encode_due_fields({0x0102, 300});
  EXPECT_EQ(expire, std::string("\4\2\1\0\0\0\0\0\0\1f", 11));
  EXPECT_EQ(due, std::string("\5\2\1\0\0\0\0\0\0\xac\2", 11));
  for (size_t size = 0; size <= 12; ++size) {
    EXPECT_EQ(is_change(ValueType::kHash, (expire + "x").substr(0, size)), size == 9 || size == 11);
    EXPECT_EQ(is_change(ValueType::kHash, (due + '\2').substr(0, size)), size == 11);
  }
  EXPECT_TRUE(is_change(ValueType::kHash, due + '\0')) << "all fields";
  EXPECT_FALSE(is_change(ValueType::kHash, due + '\0' + "\1f"));
  EXPECT_TRUE(is_change(ValueType::kHash, due + "\1\1f")) << "their names";
  EXPECT_FALSE(is_change(ValueType::kHash, due + "\1\2f"));
  for (const ValueType type : {ValueType::kSet, ValueType::kList, ValueType::kSortedSet}) {
    EXPECT_FALSE(is_change(type, expire));
    EXPECT_FALSE(is_change(type, due));
  }
}

TEST(FieldChangeTest, ManyFieldsGoWithSignsOfLifeAndAWholeHashAtOnce) {
  std::string rows;
  for (int i = 0; i < 10'000; ++i) {
    append_row({.name = std::to_string(i), .expiry_ms = 1 + i % 2}, RowTail::kValue, rows);
  }
  Keyspace keyspace(1);
  Inverse inverse;
  keyspace.apply({.type = ValueType::kHash, .key = "hash", .value = rows}, stamp_at(1), inverse);
  ASSERT_EQ(keyspace.hashes_with_expiring_fields(0), 1u);
  int beats = 0;
  const base::KeepAlive alive([&] { ++beats; });
  EXPECT_FALSE(keyspace.apply(change_of_hash(encode_due_fields({1})), stamp_at(2), inverse));
  EXPECT_GE(std::exchange(beats, 0), 4);
  EXPECT_TRUE(keyspace.apply(change_of_hash(encode_due_fields({2})), stamp_at(3), inverse));
  EXPECT_EQ(beats, 0);
}

}  // namespace
}  // namespace kvorum::storage
