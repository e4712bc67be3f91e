#include "tests/simulation/regions/conflict_model.h"

#include <algorithm>
#include <tuple>

#include "base/text.h"

namespace kvorum::simulation {

namespace {

using storage::ChangeKind;
using storage::SharedChange;

ConflictPlace whole_key_of(const SharedChange& change) {
  return {change.effect.database, std::string(change.effect.key), std::nullopt};
}

// The key and the elements that it changes. Expiry and eviction count as no region's changes.
std::vector<ConflictPlace> places_changed_by(const SharedChange& change) {
  if (storage::frees_key(change.kind) || change.effect.evicted) {
    return {};
  }
  std::vector<ConflictPlace> places = {whole_key_of(change)};
  for (const std::string& name : elements_of(change)) {
    places.push_back(whole_key_of(change));
    places.back().element = name;
  }
  return places;
}

bool overwrites_place(const SharedChange& change, const ConflictPlace& place) {
  if (place.element.has_value()) return change.kind == ChangeKind::kElements;
  return change.kind == ChangeKind::kOverwrite || change.kind == ChangeKind::kKeepExpiry;
}

bool record_changes(const MadeRecord& record, const ConflictPlace& place, bool by_overwriting) {
  bool found = false;
  record.for_each_change([&](const SharedChange& change) {
    const std::vector<ConflictPlace> places = places_changed_by(change);
    found |= std::find(places.begin(), places.end(), place) != places.end() &&
             (!by_overwriting || overwrites_place(change, place));
  });
  return found;
}

// Nothing but that element of the key, or the whole key without its expiry.
SharedValue part_at(const ConflictPlace& place, const SharedKeys& keys) {
  SharedValue part;
  const auto found = keys.find(place.key);
  if (found == keys.end()) return part;
  const SharedValue& value = found->second;
  if (!place.element.has_value()) {
    part = value;
    part.expiry_ms = 1;  // so that an empty string differs from no key
  } else if (const auto field = value.fields.find(*place.element); field != value.fields.end()) {
    part.fields.insert(*field);
  } else if (const auto score = value.scores.find(*place.element); score != value.scores.end()) {
    part.scores.insert(*score);
  }
  return part;
}

}  // namespace

bool ConflictPlace::operator<(const ConflictPlace& other) const {
  return std::tie(database, key, element) < std::tie(other.database, other.key, other.element);
}

bool ListedConflict::operator<(const ListedConflict& other) const {
  return std::tie(loser, winner, place) < std::tie(other.loser, other.winner, other.place);
}

std::string describe(const ListedConflict& conflict) {
  return base::concat("the conflict of database ", conflict.place.database, " key ",
                      conflict.place.key, " element ",
                      conflict.place.element.value_or("nil").substr(0, 24), ", lost by ",
                      describe(conflict.loser), " to ", describe(conflict.winner));
}

void ConflictModel::made(const MadeRecord& record) {
  record.for_each_change([&](const SharedChange& change) {
    for (const ConflictPlace& place : places_changed_by(change)) {
      Memory& memory = memory_[place];
      memory.change = record.stamp;
      if (overwrites_place(change, place)) memory.overwrite = record.stamp;
    }
  });
}

void ConflictModel::arrived(const std::vector<const MadeRecord*>& batch,
                            const storage::ModelContents& shown, bool merging) {
  // What these keys show in the middle of a batch is the product's choice.
  std::set<ConflictPlace> changed;
  for (const MadeRecord* record : batch) {
    record->for_each_change([&](const SharedChange& change) {
      const bool known = changed.insert(whole_key_of(change)).second && !merging;
      for (const ConflictPlace& place : places_changed_by(change)) {
        if (!overwrites_place(change, place) || !memory_.contains(place)) continue;
        overwritten(place, *record, known ? differs(change, place, shown) : Differs::kPerhaps);
      }
    });
  }
}

ConflictModel::Differs ConflictModel::differs(const SharedChange& winner,
                                              const ConflictPlace& place,
                                              const storage::ModelContents& shown) {
  SharedKeys keys;
  const storage::ModelDatabase& database = shown[static_cast<size_t>(place.database)];
  if (const auto found = database.find(place.key); found != database.end()) {
    const bool other_type = place.element.has_value() && found->second.type != winner.effect.type;
    // It may be hidden as due.
    if (found->second.expiry_ms != 0 || other_type) return Differs::kPerhaps;
    keys[place.key] = shared_value_of(found->second);
  }
  const SharedValue before = part_at(place, keys);
  apply_shared_change(winner, /*time_ms=*/0, keys);
  if (part_at(place, keys) != before) return Differs::kYes;
  // Equal registers may have different bytes.
  return before.sketch || winner.effect.expiry_ms != 0 ? Differs::kPerhaps : Differs::kNo;
}

void ConflictModel::overwritten(const ConflictPlace& place, const MadeRecord& winner,
                                Differs value) {
  const Memory memory = memory_.at(place);
  const auto key = memory_.find({place.database, place.key, std::nullopt});
  if (memory.overwrite > winner.stamp) return;
  if (key != memory_.end() && key->second.overwrite > winner.stamp) return;
  memory_.erase(place);
  if (winner.seen[memory.change.region] >= memory.change.hlc) return;
  const ListedConflict conflict{place, memory.change, winner.stamp};
  (value == Differs::kNo ? same_value_ : possible_).insert(conflict);
  if (value == Differs::kYes) required_.insert(conflict);
}

std::string ConflictModel::objection(const ListedConflict& conflict) const {
  const auto loser = book_.records.find(conflict.loser);
  if (loser == book_.records.end() ||
      !record_changes(loser->second, conflict.place, /*by_overwriting=*/false)) {
    return "the loser has made no such change";
  }
  if (conflict.winner == storage::RegionStamp{}) {
    return objection_to_refusal(conflict, loser->second);
  }
  const auto winner = book_.records.find(conflict.winner);
  if (winner == book_.records.end() ||
      !record_changes(winner->second, conflict.place, /*by_overwriting=*/true)) {
    return "the winner has not overwritten it";
  }
  if (winner->second.seen[conflict.loser.region] >= conflict.loser.hlc) {
    return "the winner had seen the change";
  }
  if (possible_.contains(conflict)) return {};
  return same_value_.contains(conflict)
             ? "the loser showed the same value"
             : "the loser had overwritten it later, or had lost it before";
}

// The change was accepted where it was made, so an earlier one must have arrived afterwards.
std::string ConflictModel::objection_to_refusal(const ListedConflict& conflict,
                                                const MadeRecord& loser) const {
  ConflictPlace key = conflict.place;
  key.element.reset();
  bool found = false;
  for (const auto& [stamp, record] : book_.records) {
    if (found || stamp >= loser.stamp) break;
    if (stamp.region == loser.stamp.region || stamp.hlc <= loser.seen[stamp.region]) continue;
    record.for_each_change([&](const SharedChange& each) { found |= whole_key_of(each) == key; });
  }
  return found ? "" : "no earlier change of the key was unknown to it";
}

}  // namespace kvorum::simulation
