#include "tests/simulation/merge_checker.h"

#include <algorithm>
#include <numeric>

#include "base/text.h"
#include "tests/simulation/other_databases.h"

namespace kvorum::simulation {

using storage::Effect;
using storage::EffectKind;
using storage::Stamp;

namespace {

std::string text(Stamp stamp) {
  return base::concat(stamp.hlc.value(), " of node ", stamp.origin.value());
}

}  // namespace

std::vector<MergeChecker::Key> MergeChecker::keys_of(const Effect& effect) {
  const Key key(effect.database, effect.key);
  switch (effect.kind) {
    case EffectKind::kSet:
    case EffectKind::kSplice:
    case EffectKind::kChange:
    case EffectKind::kSetExpiry:
    case EffectKind::kDelete:
      return {key};
    case EffectKind::kRename:
      return {key, Key(effect.database, effect.other_key)};
    case EffectKind::kMove:
      return {key, Key(effect.other_database, effect.key)};
    case EffectKind::kCopy:
      return {Key(effect.other_database, effect.other_key)};
    case EffectKind::kSwapDatabases:
    case EffectKind::kFlush:
    case EffectKind::kMerge:
    case EffectKind::kRegionNote:
    case EffectKind::kForgetTombstones:
      return {};
  }
  return {};
}

std::vector<int> MergeChecker::databases_of(const Effect& effect) {
  if (effect.kind == EffectKind::kSwapDatabases) return {effect.database, effect.other_database};
  if (effect.kind != EffectKind::kFlush) return {};
  if (effect.database != storage::kAllDatabases) return {effect.database};
  std::vector<int> all(storage::kLowDatabases);
  std::iota(all.begin(), all.end(), 0);
  all.insert(all.end(), std::begin(kHighOtherDatabases), std::end(kHighOtherDatabases));
  return all;
}

Stamp MergeChecker::last_change(const Key& key) const {
  const auto last = last_.find(key);
  const Stamp whole = whole_.contains(key.first) ? whole_.at(key.first) : Stamp();
  return last == last_.end() ? whole : std::max(whole, last->second);
}

std::string MergeChecker::commit(Stamp stamp, std::string_view payload) {
  Effect effect;
  bool merge = false;
  std::set<Key> changed;  // by this record
  while (!payload.empty() && storage::decode_effect(payload, effect)) {
    if (effect.kind == EffectKind::kMerge) {
      stamp = effect.stamp;
      merge = true;
      if (!merged_.insert(stamp).second) return "an orphan is merged twice: " + text(stamp);
      continue;
    }
    for (size_t node = 0; node < forgotten_without_.size(); ++node) {
      if (effect.kind != EffectKind::kForgetTombstones) break;
      if ((voters_ >> node & 1) != 0) continue;
      forgotten_without_[node] = std::max(forgotten_without_[node], effect.stamp.hlc);
    }
    if (merge && effect.kind != EffectKind::kSet && effect.kind != EffectKind::kDelete) {
      return "a merge of what cannot be merged: " + text(stamp);
    }
    for (const int database : databases_of(effect)) whole_[database] = stamp;
    for (const Key& key : keys_of(effect)) {
      const Stamp last = last_change(key);
      if (merge && last >= stamp && !changed.contains(key)) {
        return base::concat("an orphan of ", text(stamp), " is merged over a change of ",
                            text(last), ": ", key.second);
      }
      if (merge && key.first == 0) touched_.emplace(key.second);
      last_[key] = std::max(last, stamp);
      changed.insert(key);
    }
  }
  return {};
}

void MergeChecker::membership(Stamp stamp, bool merges, uint64_t voters) {
  voters_ = voters;
  if (merges && !merging_) since_ = stamp;
  merging_ = merges;
  was_ever_off_ |= !merges;
}

std::string MergeChecker::judged(storage::NodeId node, std::string_view orphans) const {
  std::vector<storage::RecordView> records;
  while (!orphans.empty()) records.push_back(storage::take_record(orphans));
  std::set<Key> left_in_file;
  for (auto orphan = records.rbegin(); orphan != records.rend(); ++orphan) {
    std::string error = judged(node, *orphan, left_in_file);
    if (!error.empty()) return error;
  }
  return {};
}

std::string MergeChecker::judged(storage::NodeId node, const storage::RecordView& orphan,
                                 std::set<Key>& left_in_file) const {
  if (orphan.header.kind != storage::RecordKind::kEffects) return {};
  Stamp stamp = orphan.header.stamp;
  std::set<Key> changed;
  bool stays = false, beaten = false;
  Effect effect;
  for (std::string_view rest = orphan.payload; !rest.empty();) {
    if (!storage::decode_effect(rest, effect)) return "an orphan that does not decode";
    if (effect.kind == EffectKind::kMerge) stamp = effect.stamp;
    if (effect.kind == EffectKind::kMerge || effect.kind == EffectKind::kForgetTombstones) continue;
    if (effect.evicted) continue;
    stays |= effect.kind != EffectKind::kSet && effect.kind != EffectKind::kDelete;
    stays |= effect.kind == EffectKind::kSet && effect.database == storage::kSystemDatabase;
    // Writing a JSON document or Bloom filter depends on what was there, except by RESTORE.
    stays |=
        !storage::is_built_in(effect.type) && effect.event != storage::CollectionEvent::kRestore;
    // A whole database is noted as its empty key, which no client of the simulation uses.
    for (const int database : databases_of(effect)) changed.emplace(database, "");
    for (const Key& key : keys_of(effect)) {
      stays |= left_in_file.contains(key) || left_in_file.contains(Key(key.first, ""));
      beaten |= last_change(key) >= stamp;
      changed.insert(key);
    }
  }
  if (stays) {
    left_in_file.merge(changed);
    return {};  // another node's file may end before the record that keeps this one back
                // merged
  }
  if (changed.empty() || beaten || merged_.contains(stamp) || stamp <= since_) return {};
  if (stamp.hlc <= forgotten_without_[node.value()]) return {};
  return base::concat(
      "the orphan of ", text(stamp), " at lsn ", orphan.header.lsn.value(),
      " was judged and not merged, though nothing is newer: ", changed.begin()->second);
}

}  // namespace kvorum::simulation
