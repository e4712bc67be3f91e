#include "storage/keyspace/orphan_record.h"

#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "storage/keyspace/changed_keys.h"
#include "storage/keyspace/effect.h"

namespace kvorum::storage {

namespace {

// Keys and whole databases that records change.
class Changed {
 public:
  void add(std::string_view effects) {
    Effect effect;
    while (!effects.empty()) {
      if (!decode_effect(effects, effect)) {
        everything_ = true;  // malformed: it may change anything
        return;
      }
      add(effect);
    }
  }
  bool meets(std::string_view effects) const {
    Effect effect;
    while (!effects.empty() && decode_effect(effects, effect)) {
      if (everything_ || (all_databases_ && is_of_clients(effect.database)) ||
          databases_.contains(effect.database) ||
          keys_.contains(Key(effect.database, std::string(effect.key)))) {
        return true;
      }
    }
    return false;
  }

 private:
  using Key = std::pair<int, std::string>;

  void add(const Effect& effect) {
    for_each_changed_key(effect,
                         [&](int database, std::string_view key) { keys_.emplace(database, key); });
    if (!replaces_databases(effect)) return;
    all_databases_ |= effect.database == kAllDatabases;
    databases_.insert(effect.database);
    if (effect.kind == EffectKind::kSwapDatabases) databases_.insert(effect.other_database);
  }

  absl::flat_hash_set<Key> keys_;
  absl::flat_hash_set<int> databases_;
  bool all_databases_ = false, everything_ = false;
};

// No client has asked for it, and the new leader decides for itself what to evict or forget.
bool is_housekeeping(std::string_view effects) {
  Effect effect;
  while (decode_effect(effects, effect)) {
    if (!effect.evicted && effect.kind != EffectKind::kForgetTombstones) return false;
    if (effects.empty()) return true;
  }
  return false;
}

}  // namespace

OrphanRecord orphan_record(const RecordView& record) {
  OrphanRecord orphan{record.header.stamp, record.payload};
  std::string_view rest = record.payload;
  Effect effect;
  if (decode_effect(rest, effect) && effect.kind == EffectKind::kMerge) {
    orphan = {effect.stamp, rest};
  }
  return orphan;
}

bool is_blind(std::string_view effects) {
  Effect effect;
  while (!effects.empty()) {
    if (!decode_effect(effects, effect)) return false;
    if (effect.kind != EffectKind::kSet && effect.kind != EffectKind::kDelete) return false;
    if (is_base_table(effect.database)) return false;
    // The set of a document may be an edit, and that of a filter relies on the key's absence.
    if (!is_built_in(effect.type) && effect.event != CollectionEvent::kRestore) return false;
    // A request id: its client may have retried, and the request must not take effect twice.
    if (effect.kind == EffectKind::kSet && effect.database == kSystemDatabase) return false;
  }
  return true;
}

MergeableRecords mergeable_records(std::string_view records, bool allowed) {
  std::vector<RecordView> all;
  while (!records.empty()) all.push_back(take_record(records));
  MergeableRecords result;
  std::vector<std::string_view> taken;  // newest first
  Changed changed;
  for (auto record = all.rbegin(); record != all.rend(); ++record) {
    if (record->header.kind != RecordKind::kEffects) continue;
    const std::string_view effects = orphan_record(*record).effects;
    if (is_housekeeping(effects)) continue;
    if (allowed && is_blind(effects) && !changed.meets(effects)) {
      taken.push_back(record->bytes);
    } else {
      changed.add(effects);
      ++result.kept;
    }
  }
  for (auto bytes = taken.rbegin(); bytes != taken.rend(); ++bytes) result.records += *bytes;
  return result;
}

}  // namespace kvorum::storage
