#include "storage/regions/value_diff.h"

#include "base/long_work.h"
#include "storage/regions/content_digest.h"
#include "storage/regions/value_pieces.h"
#include "tests/unit/regions/shared_key.h"

namespace kvorum::storage::shared_key {
namespace {

using enum ChangeKind;

// The key of `store` becomes what it is in `wanted`.
bool follow(Store& store, const Entry* wanted, const std::vector<Change>& changes = {}) {
  const std::vector<SharedChange> plain(changes.begin(), changes.end());
  store.forget_effects();
  return diff_values(store.entry(), wanted, plain, {kDatabase, kKey}, store.keyspace.hash_seed(),
                     [&store](const Effect& effect) { store.apply(effect); });
}

// Two versions of one value, which share their memory as a key and its base do.
class Versions {
 public:
  explicit Versions(const Change& first) {
    store.change(first);
    copy(kKey, "base");
  }
  // The key gets these changes of the base, and "wanted" those.
  void diverge(const std::vector<Change>& here, const std::vector<Change>& wanted) {
    replay(wanted);
    store.apply({.kind = EffectKind::kDelete, .database = kDatabase, .key = "wanted"});
    copy(kKey, "wanted");
    replay(here);
  }
  [[nodiscard]] const Entry* wanted() const { return store.keyspace.find(kDatabase, "wanted"); }

  Store store;

 private:
  void copy(std::string_view from, std::string_view to) {
    store.apply({.kind = EffectKind::kCopy,
                 .database = kDatabase,
                 .other_database = kDatabase,
                 .key = from,
                 .other_key = to});
  }
  void replay(const std::vector<Change>& changes) {
    copy("base", kKey);
    for (const Change& change : changes) store.change(change);
  }
};

TEST(SameValueTest, ComparesTypeContentsAndExpiry) {
  const std::vector<Change> values = {set("a"),
                                      set("b"),
                                      set("a").expiring(5000),
                                      set("\1a"),
                                      store(ValueType::kSet, {"a"}),
                                      store(ValueType::kList, {"a"}),
                                      store(ValueType::kList, {"a", "b"}),
                                      store(ValueType::kList, {"b", "a"}),
                                      store(ValueType::kHash, {"a=1", "b=2"}),
                                      store(ValueType::kHash, {"a=2", "b=1"}),
                                      store(ValueType::kSortedSet, {"a=0"}),
                                      store(ValueType::kSortedSet, {"a=-0"}),
                                      set(std::string(5000, 'a')),
                                      set(std::string(4999, 'a') + "b"),
                                      del()};
  Store one, other;
  for (const Change& a : values) {
    for (const Change& b : values) {
      one.change(a);
      other.change(b);
      ASSERT_EQ(same_value(one.entry(), other.entry(), 1), &a == &b);
      if (one.entry() != nullptr && other.entry() != nullptr) {
        ASSERT_EQ(content_digest(*one.entry()) == content_digest(*other.entry()), &a == &b);
      }
      ASSERT_TRUE(follow(one, other.entry()));
      ASSERT_EQ(one.shown(), other.shown());
      ASSERT_EQ(one.effects.empty(), &a == &b);
    }
  }
}

TEST(SameValueTest, RowsInAnEntryEqualThoseInATree) {
  Store grown, shrunk;
  const Words all = numbered(ValueType::kSet, 400);
  grown.change(store(ValueType::kSet, {all.begin(), all.begin() + 200}));
  shrunk.change(store(ValueType::kSet, all));
  shrunk.change(take(ValueType::kSet, {all.begin() + 200, all.end()}));
  EXPECT_NE(grown.entry()->memory_bytes(), shrunk.entry()->memory_bytes());
  EXPECT_TRUE(same_value(grown.entry(), shrunk.entry(), 1));
  EXPECT_EQ(content_digest(*grown.entry()), content_digest(*shrunk.entry()));
}

TEST(ContentDigestTest, QuickOneSeesOnlyTheSizeOfLongValues) {
  Store one, other(2);
  for (const size_t size : {65536u, 65537u}) {
    one.change(set(std::string(size, 'a')));
    other.change(set(std::string(size, 'b')));
    EXPECT_NE(content_digest(*one.entry()), content_digest(*other.entry()));
    EXPECT_EQ(quick_content_digest(*one.entry()) == quick_content_digest(*other.entry()),
              size > 65536);
  }
  other.change(append("b"));
  EXPECT_NE(quick_content_digest(*one.entry()), quick_content_digest(*other.entry()));
}

TEST(ValueDiffTest, AnotherExpiryIsOneEffect) {
  Versions versions(large_value(ValueType::kHash, 5));
  versions.diverge({}, {of_expiry(kExpiry, 5000)});
  ASSERT_TRUE(follow(versions.store, versions.wanted()));
  ASSERT_EQ(versions.store.effects.size(), 1u);
  EXPECT_EQ(versions.store.effects[0].kind, EffectKind::kSetExpiry);
}

TEST(ValueDiffTest, AScoreThatOnlyChangesTheSignOfZeroPassesThroughAnotherOne) {
  Store here, wanted;
  here.change(store(ValueType::kSortedSet, {"a=-0", "b=2"}));
  wanted.change(store(ValueType::kSortedSet, {"a=0", "b=2"}));
  ASSERT_TRUE(follow(here, wanted.entry()));
  EXPECT_TRUE(same_value(here.entry(), wanted.entry(), 1));
  EXPECT_EQ(here.effects.size(), 2u);
}

TEST(ValueDiffTest, LatePushIsAnnouncedAsAPush) {
  Versions versions(large_value(ValueType::kList, 6));
  const std::vector<Change> changes = {of_list(kPushLeft, {"late"}), of_list(kPushLeft, {"own"})};
  versions.diverge({changes[1]}, changes);
  ASSERT_TRUE(follow(versions.store, versions.wanted(), changes));
  EXPECT_EQ(versions.store.shown(), "own late e0 e1 e2 e3 e4 e5");
  ASSERT_EQ(versions.store.effects.size(), 1u);
  EXPECT_EQ(versions.store.effects[0].event, CollectionEvent::kListPushLeft);
}

TEST(ValueDiffTest, AnySelectionsOfChangesAreAFewBytesApart) {
  base::RandomNumbers random(1);
  for (const ValueType type : kSharedTypes) {
    for (const size_t size : {2u, 40u, 1200u}) {
      Versions versions(large_value(type, size));
      for (int round = 0; round < 25; ++round) {
        std::vector<Change> changes, here, wanted;
        for (uint64_t left = 1 + random.below(8); left > 0; --left) {
          changes.push_back(random_change(type, random, size + 2));
          if (random.below(3) != 0) here.insert(here.begin(), changes.back());
          if (random.below(3) != 0) wanted.push_back(changes.back());
        }
        versions.diverge(here, wanted);
        ASSERT_TRUE(follow(versions.store, versions.wanted(), changes));
        ASSERT_TRUE(same_value(versions.store.entry(), versions.wanted(), 1));
        if (round % 8 == 0) {
          ASSERT_EQ(versions.store.shown(), show(versions.wanted(), 1));
        }
        if (size > 1000) {
          ASSERT_LT(versions.store.logged_bytes, 100 * changes.size());
        }
      }
    }
  }
}

TEST(ValueDiffTest, ListsOfFewDifferentValuesAreAligned) {
  base::RandomNumbers random(2);
  for (const uint64_t period : {1u, 2u, 7u}) {
    Words values;
    for (size_t i = 0; i < 1500; ++i)
      values.push_back(base::concat("e", i == 700 ? 99 : i % period));
    Versions versions(store(ValueType::kList, values));
    for (int round = 0; round < 20; ++round) {
      std::vector<Change> changes;
      while (changes.size() < 6) changes.push_back(random_change(ValueType::kList, random, period));
      versions.diverge({changes[5], changes[2], changes[0]}, changes);
      ASSERT_TRUE(follow(versions.store, versions.wanted(), changes));
      ASSERT_TRUE(same_value(versions.store.entry(), versions.wanted(), 1));
      ASSERT_LT(versions.store.logged_bytes, 300u);
    }
  }
}

// More than a MiB, so that it is never written or compared as a whole.
Change too_long_value(ValueType type) {
  if (type == ValueType::kString) return set(std::string(1'100'000, 's'));
  Words words = numbered(type, 5000);
  for (size_t i = 20; i + 20 < words.size(); ++i) words[i].insert(0, 220, '.');
  return store(type, words);
}

TEST(ValueDiffTest, WorkOnALongValueFollowsItsChanges) {
  base::RandomNumbers random(3);
  for (const ValueType type : kSharedTypes) {
    Versions versions(too_long_value(type));
    std::vector<Change> changes = {of_list(kRemoveLeft, {"e1", "e3"}), of_list(kPushRight, {"a"}),
                                   of_list(kRemoveRight, {"e4999"})};
    if (type != ValueType::kList) changes.clear();
    while (changes.size() < 3 || (type != ValueType::kList && changes.size() < 10)) {
      changes.push_back(random_change(type, random, 20));
    }
    for (const bool backwards : {false, true}) {
      backwards ? versions.diverge(changes, {}) : versions.diverge({changes[1]}, changes);
      int beats = 0;  // one for each thousand rows that are read
      const base::KeepAlive counter([&beats] { ++beats; });
      ASSERT_TRUE(follow(versions.store, versions.wanted(), changes));
      EXPECT_TRUE(type == ValueType::kString || beats == 0);
      EXPECT_LT(versions.store.logged_bytes, 300u);
      ASSERT_TRUE(same_value(versions.store.entry(), versions.wanted(), 1));
    }
  }
}

TEST(ValueDiffTest, RemovalDeepInALongListIsOneExchange) {
  Versions versions(too_long_value(ValueType::kList));
  const std::vector<Change> changes = {of_list(kRemoveLeft, {std::string(220, '.') + "e2400"}),
                                       of_list(kPushLeft, {"a"})};
  versions.diverge({}, changes);
  ASSERT_TRUE(follow(versions.store, versions.wanted(), changes));
  EXPECT_EQ(versions.store.effects.size(), 2u);
  EXPECT_LT(versions.store.logged_bytes, 40u);
  EXPECT_TRUE(same_value(versions.store.entry(), versions.wanted(), 1));
}

TEST(ValueDiffTest, UnrelatedLongValueIsRefusedWithoutAnEffect) {
  for (const ValueType type : kSharedTypes) {
    Store small, wanted;
    wanted.change(too_long_value(type));
    EXPECT_FALSE(follow(small, wanted.entry()));
    if (type == ValueType::kString) continue;  // a splice makes any string
    small.change(large_value(type, 3));
    EXPECT_FALSE(follow(small, wanted.entry()));
    EXPECT_TRUE(small.effects.empty());
    ASSERT_TRUE(follow(wanted, small.entry()));
    EXPECT_EQ(wanted.shown(), small.shown());
  }
}

TEST(ValuePiecesTest, WriteTheValueAsItWasInShortEffects) {
  base::RandomNumbers random(4);
  for (const ValueType type : kSharedTypes) {
    for (const size_t size : {1u, 50u, 1500u}) {
      Store source, target;
      source.change(large_value(type, size).expiring(size == 50 ? 0 : 5000));
      const std::string expected = source.shown();
      target.change(store(ValueType::kSet, {"old"}).expiring(7000));
      ValuePieces pieces(*source.entry(), 1);
      const size_t bytes = size == 50 ? 0 : 700;
      for (bool more = true; more;) {
        target.forget_effects();
        more = pieces.write_some({kDatabase, kKey}, bytes,
                                 [&target](const Effect& effect) { target.apply(effect); });
        ASSERT_LT(target.logged_bytes, bytes + 50);
        ASSERT_TRUE(!more || target.entry()->expiry_ms() == 0);
        source.change(random_change(type, random, size));
      }
      ASSERT_EQ(target.shown(), expected);
    }
  }
}

TEST(ValuePiecesTest, WriteIntoABaseTableAndKeepExpiringFields) {
  Store region;
  std::string rows = rows_of(numbered(ValueType::kHash, 300), RowTail::kValue);
  append_row({.name = "f", .value = "v", .expiry_ms = 9000}, RowTail::kValue, rows);
  for (const Change& value :
       {set(""), Change(kOverwrite, EffectKind::kSet, ValueType::kHash, rows).expiring(5000)}) {
    region.apply(value.effect);
    ValuePieces pieces(*region.entry(), 1);
    const auto apply = [&region](const Effect& effect) { region.apply(effect); };
    while (pieces.write_some({kFirstBaseTable, "base"}, 100, apply)) continue;
    const Entry* base = region.keyspace.find(kFirstBaseTable, "base");
    ASSERT_TRUE(same_value(base, region.entry(), 1));
    EXPECT_EQ(base->fields_expire(), region.entry()->fields_expire());
  }
}

}  // namespace
}  // namespace kvorum::storage::shared_key
