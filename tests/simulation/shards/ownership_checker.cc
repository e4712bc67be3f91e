#include "tests/simulation/shards/ownership_checker.h"

#include <algorithm>
#include <utility>

#include "tests/simulation/regions/record_book.h"

namespace kvorum::simulation {

namespace {

// Without what belongs to a cluster and not to the key.
storage::ModelDatabase keys_in(const storage::ModelDatabase& all, const storage::SlotSet& slots) {
  storage::ModelDatabase found;
  for (const auto& [key, entry] : all) {
    if (slots[storage::hash_slot(key)])
      found[key] = {entry.value,
                    entry.type,
                    entry.raw && entry.type != storage::ValueType::kString,
                    entry.expiry_ms,
                    {}};
  }
  return found;
}

}  // namespace

OwnershipChecker::OwnershipChecker(Federation& federation)
    : federation_(federation), sites_(federation.sites().size()) {
  for (Site& site : federation.sites()) site.after_commit = [this, &site] { look_at(site); };
  for (const char* name : {"slots released", "keys moved", "ready in vain"})
    federation.count(name, 0);
}

void OwnershipChecker::look_at(const Site& site) {
  World& world = federation_.world();
  Committed& now = sites_[site.index()];
  const storage::ModelDatabase& system = site.log().contents()[storage::kSystemDatabase];
  const auto stored = system.find(std::string(storage::kShardMapKey));
  if (stored == system.end() ||
      std::exchange(now.stamp, stored->second.stamp) == stored->second.stamp)
    return;
  const bool was_ready = now.map.arrival.has_value();
  now.map = storage::decode_shard_map(stored->second.value).value_or(now.map);
  if (now.map.stopped()) world.fail("shard ", site.name(), " has stopped");
  const storage::SlotSet before = std::exchange(now.owned, now.map.slots_of(now.map.self));
  if (was_ready && !now.map.arrival.has_value() && before == now.owned)
    federation_.count("ready in vain");
  for (const Committed& other : sites_) {
    if (&other != &now && (other.owned & now.owned).any())
      world.fail("two shards own ", storage::name_slots(other.owned & now.owned));
  }
  if (const storage::SlotSet gone = before & ~now.owned; gone.any()) {
    federation_.count("slots released");
    released_.merge(keys_in(site.log().contents()[0], gone));
  }
  if ((now.owned & ~before).any()) compare_arrived(site, now.owned & ~before);
}

void OwnershipChecker::compare_arrived(const Site& site, const storage::SlotSet& slots) {
  const storage::ModelDatabase arrived = keys_in(site.log().contents()[0], slots),
                               left = keys_in(released_, slots);
  if (arrived != left) {
    federation_.world().fail("shard ", site.name(), " gets other keys than were released: ",
                             first_difference(arrived, left));
  }
  federation_.count("keys moved", left.size());
  for (const auto& [key, entry] : left) released_.erase(key);
}

Site* OwnershipChecker::owner_of(size_t slot) const {
  for (Site& site : federation_.sites()) {
    if (sites_[site.index()].owned[slot]) return &site;
  }
  return nullptr;
}

bool OwnershipChecker::is_even() const {
  const size_t least = storage::kHashSlots / sites_.size();
  return std::ranges::all_of(
      sites_, [least](const Committed& each) { return each.owned.count() - least <= 1; });
}

bool OwnershipChecker::at_rest() const {
  storage::SlotSet all;
  for (const Site& site : federation_.sites()) {
    const Committed& each = sites_[site.index()];
    if (each.map.current_move() != nullptr || each.map.hides_keys) return false;
    if (!keys_in(site.log().contents()[0], ~each.owned).empty()) return false;
    all |= each.owned;
  }
  return all.all();
}

}  // namespace kvorum::simulation
