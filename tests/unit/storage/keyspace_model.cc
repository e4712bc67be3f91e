#include "tests/unit/storage/keyspace_model.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "storage/types/stream/stream_change.h"
#include "storage/values/collection.h"
#include "tests/support/collection_model.h"

namespace kvorum::storage {

std::vector<std::string> scan_all(const Keyspace& keyspace, int database, size_t count) {
  std::vector<std::string> keys;
  uint64_t cursor = 0;
  do {
    cursor = keyspace.scan(database, cursor, count,
                           [&](const Entry& entry) { keys.emplace_back(entry.key()); });
  } while (cursor != 0);
  return keys;
}

void expect_consistent(const Keyspace& keyspace) {
  // A second keyspace with the same contents, inserted in reverse order.
  Keyspace rebuilt(keyspace.hash_seed());
  const ModelContents contents = contents_of(keyspace);
  size_t bytes = 0;
  for (const int database : keyspace.databases()) bytes += keyspace.table_bytes(database);
  EXPECT_EQ(keyspace.live_bytes(), bytes);
  for (const int database : keyspace.tables()) {
    const ModelDatabase& model = contents[static_cast<size_t>(database)];
    size_t expires = 0;
    ExpiryMs first_ms = 0;
    for (auto entry = model.rbegin(); entry != model.rend(); ++entry) {
      const auto& [key, value] = *entry;
      Effect effect;
      effect.kind = EffectKind::kSet;
      effect.database = database;
      effect.key = key;
      effect.value = value.value;
      effect.type = value.type;
      effect.raw = value.raw;
      effect.expiry_ms = value.expiry_ms;
      Inverse inverse;
      rebuilt.apply(effect, value.stamp, inverse);
      if (value.expiry_ms == 0) continue;
      if (expires++ == 0 || value.expiry_ms < first_ms) first_ms = value.expiry_ms;
    }
    EXPECT_EQ(keyspace.size(database), model.size());
    EXPECT_EQ(keyspace.expires(database), expires);
    const Entry* next = keyspace.next_to_expire(database);
    ASSERT_EQ(next != nullptr, expires > 0);
    if (next != nullptr) {
      EXPECT_EQ(next->expiry_ms(), first_ms);
      EXPECT_EQ(next->key(), rebuilt.next_to_expire(database)->key());
    }
    EXPECT_EQ(scan_all(keyspace, database, 3), scan_all(rebuilt, database, 1000));
    for (size_t partition = 0; partition < kPartitionCount; ++partition) {
      ASSERT_EQ(keyspace.partition_digest(database, partition),
                rebuilt.partition_digest(database, partition));
    }
  }
  EXPECT_EQ(keyspace.digest(), rebuilt.digest());
}

Effect OwnedEffect::view() const {
  Effect effect = fields;
  effect.key = key;
  effect.other_key = other_key;
  effect.value = value;
  return effect;
}

std::string RandomEffects::key() {
  const uint64_t number = below(40);
  if (number == 0) return "";
  if (number < 4) return std::string(253 + number, 'k');  // the length no longer fits a byte
  if (number == 4) return std::string("\0\r\n\xff", 4);
  return "key:" + std::to_string(number);
}

std::string RandomEffects::bytes(size_t size) {
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random_());
  return bytes;
}

size_t RandomEffects::value_size() {
  switch (below(8)) {
    case 0:
      return kMaxInlineValueBytes - 2 + below(5);
    case 1:
      return 4096 * (1 + below(4)) - 2 + below(5);
    case 2:
      return 0;
    default:
      return below(100);
  }
}

ExpiryMs RandomEffects::expiry_ms() {
  return below(2) == 0 ? 0 : static_cast<ExpiryMs>(1'700'000'000'000 + below(5));
}

OwnedEffect RandomEffects::next(const ModelContents& contents) {
  OwnedEffect effect;
  constexpr int kDatabases[] = {0, kLowDatabases, kMaxDatabases - 1};
  effect.fields.database = kDatabases[below(3)];
  effect.fields.other_database = kDatabases[below(3)];
  effect.key = key();
  effect.other_key = key();
  const uint64_t dice = below(100);
  if (below(3) == 0) {
    effect.fields.kind = EffectKind::kChange;
    effect.fields.type = static_cast<ValueType>(1 + below(5));
    effect.fields.raw = below(50) == 0;
    effect.value = random_change(effect.fields.type, below(100),
                                 [this](uint64_t limit) { return below(limit); });
  } else if (dice < 30) {
    effect.fields.kind = EffectKind::kSet;
    effect.value = bytes(value_size());
    effect.fields.raw = below(4) == 0;
    effect.fields.expiry_ms = expiry_ms();
  } else if (dice < 60) {
    effect.fields.kind = EffectKind::kSplice;
    const ModelDatabase& database = contents[effect.fields.database];
    const auto found = database.find(effect.key);
    const bool string = found != database.end() && found->second.type == ValueType::kString;
    const size_t size = string ? found->second.value.size() : 0;
    effect.value = bytes(below(10) == 0 ? value_size() : below(50));
    effect.fields.offset = below(2) == 0 ? size : below(size + 20);
    effect.fields.length = effect.fields.offset + effect.value.size();
    if (below(10) != 0) effect.fields.length = std::max<uint64_t>(effect.fields.length, size);
  } else if (dice < 70) {
    effect.fields.kind = EffectKind::kSetExpiry;
    effect.fields.expiry_ms = expiry_ms();
  } else if (dice < 80) {
    effect.fields.kind = EffectKind::kDelete;
  } else if (dice < 86) {
    effect.fields.kind = EffectKind::kRename;
  } else if (dice < 91) {
    effect.fields.kind = EffectKind::kMove;
  } else if (dice < 97) {
    effect.fields.kind = EffectKind::kCopy;
  } else if (dice < 99) {
    effect.fields.kind = EffectKind::kSwapDatabases;
  } else {
    effect.fields.kind = EffectKind::kFlush;
    if (below(3) == 0) effect.fields.database = kAllDatabases;
  }
  const bool plain =
      effect.fields.kind == EffectKind::kSet || effect.fields.kind == EffectKind::kDelete;
  if (plain && dice % 8 == 0) effect.fields.database = kSystemDatabase;
  return effect;
}

std::vector<OwnedEffect> RandomEffects::next_record(const ModelContents& contents,
                                                    size_t max_effects) {
  std::vector<OwnedEffect> record;
  ModelContents later = contents;
  for (size_t count = 1 + below(max_effects); count > 0; --count) {
    record.push_back(next(later));
    apply_to_model(record.back().view(), Stamp{}, later);
  }
  return record;
}

std::string change_that_adds(ValueType type, uint64_t number) {
  const std::string name = std::to_string(number) + std::string(number % 80, 'n');
  std::string change;
  if (type == ValueType::kStream) {
    const std::string_view words[] = {"field", name};
    append_put_step(NewStreamEntry{{number, 0}, words}, change);
    return change;
  }
  type == ValueType::kList ? begin_exchange(number, 0, change) : begin_put(change);
  append_row({.name = name, .expiry_ms = type == ValueType::kHash ? 5 : 0}, row_tail(type), change);
  return change;
}

}  // namespace kvorum::storage
