// Changes of one shared key, and a keyspace that applies them as a region's leader would.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "base/random_numbers.h"
#include "storage/disk/sized_bytes.h"
#include "storage/keyspace/keyspace.h"
#include "storage/regions/change_values.h"
#include "storage/regions/resolve.h"

namespace kvorum::storage::shared_key {

inline constexpr uint8_t kDatabase = 3;
inline constexpr std::string_view kKey = "k";
inline constexpr ExpiryMs kNowMs = 1000;

using Words = std::vector<std::string>;

// A change that owns its bytes.
struct Change : SharedChange {
  Change(ChangeKind change_kind, EffectKind effect_kind, ValueType type, std::string value)
      : bytes(std::make_shared<std::string>(std::move(value))) {
    kind = change_kind;
    effect = {
        .kind = effect_kind, .database = kDatabase, .type = type, .key = kKey, .value = *bytes};
  }
  Change expiring(ExpiryMs expiry_ms) && {
    effect.expiry_ms = expiry_ms;
    return *this;
  }
  Change having_seen(ExpiryMs expiry_ms) && {
    seen_expiry_ms = expiry_ms;
    return *this;
  }
  Change announced(CollectionEvent event) && {
    effect.event = event;
    return *this;
  }

  std::shared_ptr<std::string> bytes;
};

// Each word is a name; in a hash or a sorted set "name=value".
inline std::string rows_of(const Words& words, RowTail tail) {
  std::string rows;
  for (const std::string_view word : words) {
    Row row{.name = tail == RowTail::kNothing ? word : word.substr(0, word.find('='))};
    if (tail != RowTail::kNothing) row.value = word.substr(row.name.size() + 1);
    if (tail == RowTail::kScore) row.score = std::stod(std::string(std::exchange(row.value, {})));
    append_row(row, tail, rows);
  }
  return rows;
}

inline Change of_string(ChangeKind kind, std::string value) {
  return {kind, EffectKind::kSet, ValueType::kString, std::move(value)};
}
inline Change set(std::string value) { return of_string(ChangeKind::kOverwrite, std::move(value)); }
inline Change add(std::string amount) { return of_string(ChangeKind::kAdd, std::move(amount)); }
inline Change append(std::string bytes) { return of_string(ChangeKind::kAppend, std::move(bytes)); }
inline Change bit(uint64_t number, bool value) {
  std::string bytes;
  append_varint(2 * number + (value ? 1 : 0), bytes);
  return of_string(ChangeKind::kBit, bytes);
}
inline Change raise(const std::vector<sketch::Mark>& marks) {
  std::string bytes;
  for (const sketch::Mark& mark : marks) append_raised_register(mark, bytes);
  return of_string(ChangeKind::kRaise, bytes);
}
inline Change del() {
  return {ChangeKind::kOverwrite, EffectKind::kDelete, ValueType::kString, ""};
}
inline Change of_expiry(ChangeKind kind, ExpiryMs expiry_ms) {
  return Change(kind, EffectKind::kSetExpiry, ValueType::kString, "").expiring(expiry_ms);
}
inline Change store(ValueType type, const Words& words) {
  return {ChangeKind::kOverwrite, EffectKind::kSet, type, rows_of(words, row_tail(type))};
}
inline Change put(ValueType type, const Words& words, ChangeKind kind = ChangeKind::kElements) {
  return {kind, EffectKind::kChange, type, "\1" + rows_of(words, row_tail(type))};
}
inline Change take(ValueType type, const Words& names) {
  return {ChangeKind::kElements, EffectKind::kChange, type,
          "\2" + rows_of(names, RowTail::kNothing)};
}
inline Change of_list(ChangeKind kind, const Words& values) {
  std::string change;
  begin_exchange(0, 0, change);
  return {kind, EffectKind::kChange, ValueType::kList, change + rows_of(values, RowTail::kNothing)};
}

// "e0", "e1" and so on, each with a value if the type has them.
inline Words numbered(ValueType type, size_t count) {
  Words words;
  for (size_t i = 0; i < count; ++i) {
    words.push_back(row_tail(type) == RowTail::kNothing ? base::concat("e", i)
                                                        : base::concat("e", i, "=", i % 100));
  }
  return words;
}

// Any change of a value of this type, with few different names.
inline Change random_change(ValueType type, base::RandomNumbers& random, uint64_t names) {
  if (random.below(12) == 0) {
    return of_expiry(ChangeKind::kExpiry, static_cast<ExpiryMs>(random.below(3)) * 5 * kNowMs);
  }
  if (type == ValueType::kString) {
    if (random.below(2) == 0) return bit(random.below(8 * names), random.below(2) == 0);
    return append(std::to_string(random.below(1000)));
  }
  Words words, rows;
  for (uint64_t left = 1 + random.below(3); left > 0; --left) {
    words.push_back(base::concat("e", random.below(names)));
    rows.push_back(base::concat(words.back(), "=", random.below(5)));
  }
  if (type == ValueType::kList) {
    const auto kind = static_cast<uint64_t>(ChangeKind::kPushLeft) + random.below(4);
    return of_list(static_cast<ChangeKind>(kind), words);
  }
  if (random.below(3) == 0) return take(type, words);
  if (type == ValueType::kSet) return put(type, words);
  return random.below(2) == 0 ? put(type, rows) : put(type, {rows[0]}, ChangeKind::kAdd);
}

// "none", or the contents in words, and "@" before an expiry. Hashes and sets are sorted.
inline std::string show(const Entry* entry, uint64_t seed) {
  if (entry == nullptr) return "none";
  std::string text;
  if (entry->type() == ValueType::kString) {
    text = entry->string();
  } else {
    Words words;
    const Elements elements = entry->elements(seed);
    for (auto place = elements.begin(); !place.at_end(); place.next()) {
      const Row row = place.row();
      std::string& word = words.emplace_back(row.name);
      if (elements.tail() == RowTail::kValue) word += base::concat("=", row.value);
      if (elements.tail() == RowTail::kScore)
        word += (std::ostringstream() << '=' << row.score).str();
    }
    if (entry->type() == ValueType::kHash || entry->type() == ValueType::kSet) {
      std::sort(words.begin(), words.end());
    }
    for (const std::string& word : words) text += text.empty() ? word : " " + word;
  }
  return entry->expiry_ms() == 0 ? text : base::concat(text, " @", entry->expiry_ms());
}

class Store {
 public:
  explicit Store(uint64_t seed = 1) : keyspace(seed) {}

  [[nodiscard]] const Entry* entry() const { return keyspace.find(kDatabase, kKey); }
  [[nodiscard]] std::string shown() const { return show(entry(), keyspace.hash_seed()); }

  // As a follower gets it: out of a record.
  void apply(const Effect& effect) {
    std::string bytes;
    encode_effect(effect, bytes);
    std::string_view rest = bytes;
    Effect decoded;
    ASSERT_TRUE(decode_effect(rest, decoded));
    Inverse inverse;
    keyspace.apply(decoded, {Hlc{++clock_}, NodeId{1}}, inverse);
    logged_bytes += bytes.size();
    effects.push_back({.kind = effect.kind, .event = effect.event, .evicted = effect.evicted});
  }
  void forget_effects() {
    effects.clear();
    logged_bytes = 0;
  }
  // False: it was refused.
  bool change(const SharedChange& change, ExpiryMs time_ms = kNowMs) {
    EXPECT_TRUE(is_valid(change));
    forget_effects();
    passed_own = false;
    const bool done =
        resolve(change, time_ms, entry(), keyspace.hash_seed(), [&](const Effect& effect) {
          passed_own |= &effect == &change.effect;
          apply(effect);
        });
    EXPECT_TRUE(done || effects.empty());
    return done;
  }
  // What the key shows afterwards, or "refused".
  std::string after(const SharedChange& next, ExpiryMs time_ms = kNowMs) {
    return change(next, time_ms) ? shown() : "refused";
  }

  Keyspace keyspace;
  // Of the last change. The effects have no strings.
  std::vector<Effect> effects;
  size_t logged_bytes = 0;
  bool passed_own = false;

 private:
  uint64_t clock_ = 0;
};

inline constexpr ValueType kSharedTypes[] = {ValueType::kString, ValueType::kHash, ValueType::kSet,
                                             ValueType::kList, ValueType::kSortedSet};

// With so many elements, or ten times as many bytes.
inline Change large_value(ValueType type, size_t size) {
  if (type != ValueType::kString) return store(type, numbered(type, size));
  std::string bytes;
  for (size_t i = 0; i < size; ++i) bytes += std::to_string(1'000'000'000 + i);
  return set(bytes);
}

}  // namespace kvorum::storage::shared_key
