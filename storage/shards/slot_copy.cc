#include "storage/shards/slot_copy.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/keyspace/changed_keys.h"
#include "storage/regions/value_pieces.h"
#include "storage/regions/whole_value.h"
#include "storage/shards/slot_keys.h"

namespace kvorum::storage {

SlotCopy::SlotCopy(const Keyspace& keyspace, const SlotSet& slots, GoesAlong goes_along,
                   size_t part_bytes)
    : keyspace_(keyspace),
      slots_(slots),
      goes_along_(std::move(goes_along)),
      part_bytes_(part_bytes) {}

bool SlotCopy::has_passed(std::string_view key) const {
  return slots_[hash_slot(key)] && (stage_ != Stage::kKeys || keyspace_.prefix_of(key) < cursor_);
}

void SlotCopy::follow(std::string_view effects) {
  // These are sent as the record leaves them: a key that was renamed or copied from one that the
  // receiver lacks, for example.
  std::set<std::string_view> resent;
  const auto is_in_step = [&](std::string_view key) {
    return has_passed(key) && !resent.contains(key);
  };
  Effect effect;
  base::LongLoop loop;
  for (; !effects.empty(); loop.step()) {
    CHECK(decode_effect(effects, effect));
    if (effect.database == kSystemDatabase && stage_ != Stage::kKeys) {
      const Entry* const entry = keyspace_.find(kSystemDatabase, effect.key);
      if (entry != nullptr && goes_along_(*entry)) add_entry(kSystemDatabase, *entry);
    }
    if (effect.database != 0 || effect.kind == EffectKind::kFlush) continue;
    const bool of_two_keys = effect.kind == EffectKind::kRename || effect.kind == EffectKind::kCopy;
    const bool sets_long_value =
        effect.kind == EffectKind::kSet && effect.value.size() > part_bytes_;
    if (is_in_step(effect.key) && (!of_two_keys || is_in_step(effect.other_key)) &&
        !sets_long_value) {
      add_effect(effect);
      continue;
    }
    for_each_changed_key(effect, [&](int, std::string_view key) {
      if (has_passed(key)) resent.insert(key);
    });
  }
  for (const std::string_view key : resent) {
    const Entry* const entry = keyspace_.find(0, key);
    if (entry != nullptr) {
      add_entry(0, *entry);
    } else {
      add_effect({.kind = EffectKind::kDelete, .key = key});
    }
    loop.step();
  }
}

std::string SlotCopy::next_part() {
  constexpr int kScansPerPart = 128;
  for (int i = 0; i < kScansPerPart && !walked() && waiting_bytes_ < part_bytes_; ++i) {
    walk();
    walked_bytes_ = waiting_bytes_;
  }
  std::string part;
  while (!queue_.empty() && part.size() < part_bytes_) {
    Item& item = queue_.front();
    const size_t before = part.size();
    const bool more = item.append_piece && item.append_piece(part);
    const uint64_t done =
        more ? std::min(item.counted_bytes, part.size() - before) : item.counted_bytes;
    item.counted_bytes -= done;
    waiting_bytes_ -= done;
    walked_bytes_ -= std::min(walked_bytes_, done);
    if (more) break;
    if (part.empty()) {
      part.swap(item.effects);
    } else {
      base::append_long(part, item.effects);
    }
    queue_.pop_front();
  }
  return part;
}

void SlotCopy::walk() {
  if (stage_ == Stage::kKeys) {
    for (const Entry* const entry : scan_slots(keyspace_, slots_, cursor_)) add_entry(0, *entry);
    if (cursor_ == 0) stage_ = Stage::kSystemKeys;
    return;
  }
  constexpr size_t kSystemKeysAtOnce = 16;
  cursor_ = keyspace_.scan(kSystemDatabase, cursor_, kSystemKeysAtOnce, [this](const Entry& entry) {
    if (goes_along_(entry)) add_entry(kSystemDatabase, entry);
  });
  if (cursor_ == 0) stage_ = Stage::kChanges;
}

void SlotCopy::add_entry(int database, const Entry& entry) {
  // The system database takes no pieces.
  if (entry.value_bytes() <= part_bytes_ || database == kSystemDatabase) {
    std::string rows;
    return add_effect(set_of_whole_value(entry, {database, entry.key()}, rows));
  }
  queue_.emplace_back().append_piece =
      [pieces = std::make_shared<ValuePieces>(entry, keyspace_.hash_seed()),
       bytes = part_bytes_](std::string& out) { return pieces->append_some(bytes, out); };
  count(entry.key().size() + entry.value_bytes());
}

void SlotCopy::add_effect(const Effect& effect) {
  if (queue_.empty() || queue_.back().append_piece || queue_.back().effects.size() >= part_bytes_)
    queue_.emplace_back();
  std::string& effects = queue_.back().effects;
  const size_t before = effects.size();
  encode_effect(effect, effects);
  count(effects.size() - before);
}

void SlotCopy::count(uint64_t bytes) {
  queue_.back().counted_bytes += bytes;
  waiting_bytes_ += bytes;
  longest_bytes_ = std::max(longest_bytes_, bytes);
}

}  // namespace kvorum::storage
