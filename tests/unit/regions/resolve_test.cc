#include <gmock/gmock.h>

#include "storage/regions/content_digest.h"
#include "tests/unit/regions/shared_key.h"

namespace kvorum::storage::shared_key {
namespace {

using enum ChangeKind;
using testing::IsEmpty;

TEST(ResolveTest, OverwritesReplaceAnyType) {
  Store region;
  EXPECT_EQ(region.after(del()), "none");
  EXPECT_THAT(region.effects, IsEmpty());
  EXPECT_EQ(region.after(set("a").expiring(5000).having_seen(7000)), "a @5000");
  EXPECT_TRUE(region.passed_own);
  EXPECT_EQ(region.after(store(ValueType::kSet, {"x", "y"}).having_seen(5000)), "x y");
  Change eviction = del();
  eviction.effect.evicted = true;
  EXPECT_EQ(region.after(eviction), "none");
  EXPECT_TRUE(region.effects.at(0).evicted);
}

TEST(ResolveTest, KeptExpiryIsTheKeysOwn) {
  Store region;
  EXPECT_EQ(region.after(of_string(kKeepExpiry, "a").expiring(9).having_seen(5000)), "a @5000");
  EXPECT_EQ(region.after(of_string(kKeepExpiry, "b").expiring(5000).having_seen(7000)), "b @5000");
  EXPECT_TRUE(region.passed_own);
  region.change(store(ValueType::kList, {"x"}));
  EXPECT_EQ(region.after(of_string(kKeepExpiry, "c").expiring(5000).having_seen(5000)), "c");
}

TEST(ResolveTest, ExpiryNeedsAKey) {
  Store region;
  EXPECT_EQ(region.after(of_expiry(kExpiry, 5000)), "none");
  EXPECT_THAT(region.effects, IsEmpty());
  region.change(set("a"));
  EXPECT_EQ(region.after(of_expiry(kExpiry, 0)), "a");
  EXPECT_THAT(region.effects, IsEmpty());
  EXPECT_EQ(region.after(of_expiry(kExpiry, 5000)), "a @5000");
  EXPECT_EQ(region.after(of_expiry(kExpiry, 6000), 4999), "a @6000");
  EXPECT_EQ(region.after(of_expiry(kExpiry, 0), 6000), "none");
}

TEST(ResolveTest, ConditionalDeletesIgnoreTheTime) {
  for (const ChangeKind kind : {kDeleteIfDue, kEvictIfDue}) {
    Store region;
    region.change(set("a"));
    EXPECT_EQ(region.after(of_expiry(kind, 5000), 9000), "a");
    region.change(of_expiry(kExpiry, 5001));
    EXPECT_EQ(region.after(of_expiry(kind, 5000), 9000), "a @5001");
    EXPECT_EQ(region.after(of_expiry(kind, 5001), 1), "none");
    EXPECT_EQ(region.effects.at(0).evicted, kind == kEvictIfDue);
  }
}

TEST(ResolveTest, NewKeyGetsTheSeenExpiryUnlessThatIsPast) {
  const std::pair<Change, std::string> cases[] = {
      {add("2"), "2"},
      {append("x"), "x"},
      {bit(1, true), "@"},
      {put(ValueType::kHash, {"f=v"}), "f=v"},
      {put(ValueType::kSortedSet, {"m=2"}, kAdd), "m=2"},
      {of_list(kPushLeft, {"a", "b"}), "a b"},
      {of_list(kPushRight, {"a", "b"}), "a b"}};
  for (const auto& [change, value] : cases) {
    Store region;
    EXPECT_EQ(region.after(Change(change).having_seen(kNowMs + 1)), value + " @1001");
    // The key is due now, so it counts as missing, whatever its type.
    region.change(store(ValueType::kSet, {"old"}).expiring(kNowMs));
    EXPECT_EQ(region.after(Change(change).having_seen(kNowMs)), value);
    EXPECT_EQ(region.effects.at(0).kind, EffectKind::kDelete);
    region.change(change);
    region.change(Change(change).having_seen(5000));
    EXPECT_EQ(region.entry()->expiry_ms(), 0);
  }
}

TEST(ResolveTest, OtherTypeIsRefused) {
  for (const Change& change : {add("1"), append("x"), bit(0, true), raise({}),
                               put(ValueType::kHash, {"f=1"}), take(ValueType::kSortedSet, {"a"}),
                               of_list(kPushLeft, {"a"}), of_list(kRemoveRight, {"a"})}) {
    Store region;
    region.change(store(ValueType::kSet, {"a"}));
    EXPECT_EQ(region.after(change), "refused");
  }
}

TEST(ResolveTest, CountersAreCanonicalIntegers) {
  Store region;
  region.change(set("-7").expiring(5000));
  EXPECT_EQ(region.after(add("10").announced(CollectionEvent::kStringIncrement)), "3 @5000");
  EXPECT_EQ(region.effects.at(0).event, CollectionEvent::kStringIncrement);
  for (const std::string text : {"", "-", "01", "-0", "-01", "+1", " 1", "1 ", "1.0",
                                 "9223372036854775807", "9223372036854775808"}) {
    region.change(set(text));
    EXPECT_EQ(region.after(add("1")), "refused") << text;
    region.change(store(ValueType::kHash, {"f=" + text}));
    EXPECT_EQ(region.after(put(ValueType::kHash, {"f=1"}, kAdd)), "refused") << text;
  }
  region.change(set("0"));
  EXPECT_EQ(region.after(add("-9223372036854775808")), "-9223372036854775808");
  EXPECT_EQ(region.after(add("-1")), "refused");
  region.change(store(ValueType::kHash, {"f=5"}));
  EXPECT_EQ(region.after(put(ValueType::kHash, {"f=-6"}, kAdd)), "f=-1");
  EXPECT_EQ(region.after(put(ValueType::kHash, {"g=4"}, kAdd)), "f=-1 g=4");
}

TEST(ResolveTest, ScoresAddUpButNotToNan) {
  constexpr ValueType kType = ValueType::kSortedSet;
  Store region;
  region.change(store(kType, {"a=1.5", "b=inf", "z=-0"}));
  EXPECT_EQ(region.after(put(kType, {"a=2"}, kAdd)), "z=-0 a=3.5 b=inf");
  EXPECT_EQ(region.after(put(kType, {"b=-inf"}, kAdd)), "refused");
  EXPECT_EQ(region.after(put(kType, {"z=0"}, kAdd)), "z=-0 a=3.5 b=inf");
  EXPECT_THAT(region.effects, IsEmpty());
  EXPECT_EQ(region.after(put(kType, {"z=0"})), "z=0 a=3.5 b=inf");
}

TEST(ResolveTest, ElementsThatChangeNothingHaveNoEffect) {
  constexpr ValueType kType = ValueType::kHash;
  Store region;
  EXPECT_EQ(region.after(take(kType, {"a"}).having_seen(5000)), "none");
  region.change(put(kType, {"a=1", "b=2"}));
  for (const Change& change : {put(kType, {"b=2", "a=1"}), take(kType, {"c", "d"})}) {
    EXPECT_EQ(region.after(change), "a=1 b=2");
    EXPECT_THAT(region.effects, IsEmpty());
  }
  EXPECT_EQ(region.after(put(kType, {"a=1", "b=3", "c=4"})), "a=1 b=3 c=4");
  EXPECT_TRUE(region.passed_own);
  EXPECT_EQ(region.after(take(kType, {"x", "c"})), "a=1 b=3");
  EXPECT_FALSE(region.passed_own);  // it would announce the field x
  EXPECT_EQ(region.after(take(kType, {"a", "b"})), "none");
}

TEST(ResolveTest, ValuesLeaveAListOnceEachFromTheirEnd) {
  Store region;
  region.change(of_list(kPushRight, {"a", "b", "a"}));
  EXPECT_EQ(region.after(of_list(kPushLeft, {"c", "a"})), "c a a b a");
  EXPECT_EQ(region.after(of_list(kPushRight, {"b", "c"})), "c a a b a b c");
  EXPECT_EQ(region.after(of_list(kRemoveRight, {"a", "x", "c"})), "c a a b b");
  EXPECT_EQ(region.after(of_list(kRemoveLeft, {"x"})), "c a a b b");
  EXPECT_THAT(region.effects, IsEmpty());
  EXPECT_EQ(region.after(of_list(kRemoveLeft, {"b", "a", "a", "a"})), "c b");
  EXPECT_EQ(region.after(of_list(kRemoveRight, {"c", "b"})), "none");
}

TEST(ResolveTest, DistantRemovalsAreExchangesOfTheirOwnWithOneEvent) {
  Store region;
  region.change(large_value(ValueType::kList, 3000));
  region.change(of_list(kRemoveRight, {"e5", "e1500", "e1502", "e2999"})
                    .announced(CollectionEvent::kListRemove));
  ASSERT_EQ(region.effects.size(), 3u);
  EXPECT_EQ(region.effects[0].event, CollectionEvent::kNone);
  EXPECT_EQ(region.effects[1].event, CollectionEvent::kNone);
  EXPECT_EQ(region.effects[2].event, CollectionEvent::kListRemove);
  EXPECT_LT(region.logged_bytes, 60u);
  EXPECT_EQ(region.entry()->elements(1).size(), 2996u);
}

TEST(ResolveTest, RemovalsAgreeWithAPlainList) {
  base::RandomNumbers random(1);
  const auto some_values = [&random](size_t count) {
    Words values;
    while (values.size() < count) values.push_back(base::concat("value-", random.below(150)));
    return values;
  };
  for (int round = 0; round < 40; ++round) {
    Words model = some_values(1 + random.below(900));
    Store region, expected;
    region.change(store(ValueType::kList, model));
    const Words gone = some_values(1 + random.below(60));
    const bool right = round % 2 == 0;
    if (right) std::reverse(model.begin(), model.end());
    for (const std::string& value : gone) {
      const auto found = std::find(model.begin(), model.end(), value);
      if (found != model.end()) model.erase(found);
    }
    if (right) std::reverse(model.begin(), model.end());
    if (!model.empty()) expected.change(store(ValueType::kList, model));
    ASSERT_EQ(region.after(of_list(right ? kRemoveRight : kRemoveLeft, gone)), expected.shown());
  }
}

TEST(ResolveTest, BitsAndAppendsChangeOnlyTheirBytes) {
  Store region;
  EXPECT_EQ(region.after(append("")), "");
  EXPECT_EQ(region.after(append("a")), "a");
  EXPECT_EQ(region.after(bit(6, true)), "c");
  EXPECT_EQ(region.after(bit(7, false)), "b");
  EXPECT_EQ(region.after(bit(7, false)), "b");
  EXPECT_THAT(region.effects, IsEmpty());
  EXPECT_EQ(region.after(bit(16, false)), std::string("b\0\0", 3));
  EXPECT_EQ(region.after(bit(8 * kMaxSharedStringBytes, true)), "refused");
  region.change(large_value(ValueType::kString, 1000));
  region.change(append("end"));
  EXPECT_LT(region.logged_bytes, 20u);
  EXPECT_TRUE(region.shown().ends_with("0999end"));
}

TEST(ResolveTest, RegistersRiseToTheirUnion) {
  base::RandomNumbers random(2);
  Store region;
  sketch::Registers expected = {};
  for (const size_t stride : {16384u, 3000u, 700u, 100u, 900u, 3u, 1000u, 5u}) {
    std::vector<sketch::Mark> marks;
    for (size_t index = random.below(stride); index < sketch::kRegisters; index += stride) {
      marks.push_back({index, static_cast<uint8_t>(1 + random.below(20))});
      expected[index] = std::max(expected[index], marks.back().value);
    }
    ASSERT_TRUE(region.change(raise(marks)));
    sketch::Registers found = {};
    ASSERT_TRUE(sketch::raise(found, region.entry()->string()));
    ASSERT_TRUE(found == expected);
    EXPECT_EQ(sketch::stored_count(region.entry()->string()), std::nullopt);
    region.change(raise(marks));
    EXPECT_THAT(region.effects, IsEmpty());
  }
  EXPECT_TRUE(sketch::is_dense(region.entry()->string()));
  region.change(raise({{9000, 40}}));
  EXPECT_LT(region.logged_bytes, 30u);
  region.change(set("no sketch"));
  EXPECT_FALSE(region.change(raise({})));
  region.change(set(sketch::make_empty().substr(0, 17)));
  EXPECT_FALSE(region.change(raise({{1, 1}})));
}

TEST(ResolveTest, SeedEncodingAndOrderOfRowsDoNotMatter) {
  base::RandomNumbers random(3);
  for (const ValueType type : kSharedTypes) {
    for (const size_t size : {3u, 400u}) {
      Store one(1), other(0xabcdef);
      one.change(large_value(type, size));
      Words reversed = numbered(type, size);
      std::reverse(reversed.begin(), reversed.end());
      const bool ordered = type == ValueType::kString || type == ValueType::kList;
      Change first = ordered ? large_value(type, size) : store(type, reversed);
      first.effect.raw = true;
      other.change(first);
      for (int i = 0; i < 150; ++i) {
        const Change change = random_change(type, random, size + 2);
        ASSERT_EQ(one.change(change), other.change(change));
        ASSERT_EQ(one.effects.size(), other.effects.size());
      }
      ASSERT_EQ(one.shown(), other.shown());
      if (one.entry() == nullptr) continue;
      EXPECT_EQ(content_digest(*one.entry()), content_digest(*other.entry()));
    }
  }
}

TEST(ValidChangeTest, EffectMustBeWhatItsKindNeeds) {
  const auto as = [](ChangeKind kind, Change change) {
    change.kind = kind;
    return change;
  };
  std::string expiring_field;
  append_row({.name = "f", .value = "v", .expiry_ms = 5}, RowTail::kValue, expiring_field);
  Change in_system_database = set("v");
  in_system_database.effect.database = kSystemDatabase;
  int number = 0;
  for (const Change& change :
       {in_system_database,
        as(ChangeKind{0}, set("v")),
        as(kFirstExpiry, set("v")),
        as(ChangeKind{16}, set("v")),
        set("v").expiring(-1),
        set("v").having_seen(-1),
        store(ValueType::kSet, {"a", "b", "a"}),
        Change(kOverwrite, EffectKind::kSet, ValueType::kHash, expiring_field),
        Change(kElements, EffectKind::kChange, ValueType::kHash, "\1" + expiring_field),
        Change(kOverwrite, EffectKind::kSet, ValueType::kStream, "x"),
        Change(kOverwrite, EffectKind::kFlush, ValueType::kString, ""),
        as(kKeepExpiry, store(ValueType::kSet, {"a"})),
        as(kExpiry, del()),
        of_expiry(kDeleteIfDue, 0),
        put(ValueType::kSet, {}),
        take(ValueType::kSet, {}),
        of_list(kPushLeft, {}),
        of_list(kElements, {"a"}),
        as(kPushLeft, put(ValueType::kSet, {"a"})),
        Change(kPushLeft, EffectKind::kChange, ValueType::kList, "\3\1\1\1a"),
        add("01"),
        put(ValueType::kSet, {"a"}, kAdd),
        put(ValueType::kHash, {"a=x"}, kAdd),
        put(ValueType::kHash, {"a=1", "b=1"}, kAdd),
        as(kAdd, take(ValueType::kHash, {"a"})),
        of_string(kBit, ""),
        of_string(kBit, "ab"),
        of_string(kRaise, "ab"),
        raise({{1, 0}}),
        raise({{1, 64}}),
        raise({{16384, 1}}),
        raise({{2, 1}, {2, 2}})}) {
    EXPECT_FALSE(is_valid(change)) << "case " << number;
    ++number;
  }
  EXPECT_TRUE(is_valid(store(ValueType::kList, {"a", "a"})));
}

TEST(ValidChangeTest, WhateverIsAcceptedCanBeApplied) {
  base::RandomNumbers random(4);
  Store region;
  int accepted = 0;
  for (int round = 0; round < 20'000; ++round) {
    const ValueType type = kSharedTypes[round / 200 % 5];
    if (round % 200 == 0) region.change(large_value(type, 3));
    Change change = round % 9 == 0 ? raise({{5, 1}, {900, 33}}) : random_change(type, random, 5);
    if (random.below(3) == 0) change.kind = static_cast<ChangeKind>(random.below(16));
    std::string bytes;
    encode_effect(change.effect, bytes);
    bytes[random.below(bytes.size())] = static_cast<char>(random.below(round % 2 == 0 ? 8 : 256));
    std::string_view rest = bytes;
    if (!decode_effect(rest, change.effect) || !is_valid(change)) continue;
    if (change.kind == kBit && change.effect.value.size() > 2) continue;  // only slow
    change.effect.database = kDatabase;
    change.effect.key = kKey;
    region.change(change);
    ++accepted;
    const Entry* entry = region.entry();
    ASSERT_TRUE(entry == nullptr ||
                (entry->type() != ValueType::kStream && !entry->fields_expire()));
  }
  EXPECT_GT(accepted, 2000);
}

}  // namespace
}  // namespace kvorum::storage::shared_key
