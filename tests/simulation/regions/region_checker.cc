#include "tests/simulation/regions/region_checker.h"

#include <algorithm>
#include <utility>

namespace kvorum::simulation {

namespace {

using storage::EffectKind;
using storage::Hlc;
using storage::ItemKind;

constexpr int64_t kComparisonIntervalUs = 150'000;

// Of the clients' databases.
std::vector<size_t> databases_written_by(const storage::Effect& effect) {
  std::vector<size_t> databases;
  const bool two = effect.kind == EffectKind::kMove || effect.kind == EffectKind::kCopy ||
                   effect.kind == EffectKind::kSwapDatabases;
  for (int each = 0; each < storage::kLowDatabases; ++each) {
    if (effect.database == each || effect.database == storage::kAllDatabases ||
        (two && effect.other_database == each)) {
      databases.push_back(static_cast<size_t>(each));
    }
  }
  return databases;
}

void note_evicted_values(const storage::ModelContents& shown, MadeRecord& record) {
  record.for_each_change([&](const storage::SharedChange& change) {
    const storage::Effect& effect = change.effect;
    const bool evicts = effect.evicted || (storage::frees_key(change.kind) &&
                                           change.kind != storage::ChangeKind::kDeleteIfDue);
    const std::string key(effect.key);
    if (evicts)
      record.evicted[{effect.database, key}] = shared_value_of(shown[effect.database].at(key));
  });
}

}  // namespace

RegionChecker::RegionChecker(World& world, RecordBook& book, std::string name)
    : world_(world), book_(book), name_(std::move(name)), conflicts_(book) {}

void RegionChecker::committed(const storage::RecordView& record) {
  lsn_ = record.header.lsn;
  if (record.header.kind != storage::RecordKind::kEffects) return;
  std::vector<storage::Effect> effects;
  for (std::string_view rest = record.payload; !rest.empty();) {
    if (!storage::decode_effect(rest, effects.emplace_back())) return fail("it does not decode");
  }
  State next = state_after(effects);
  if (judges_ && next.table.self != storage::kNoRegion) read_note(record, next);
  for (const storage::Effect& effect : effects) {
    storage::apply_to_model(effect, record.header.stamp, contents_);
  }
  const bool merged = merging() && !next.merging();
  if (merging() != next.merging()) {
    world_.print("region ", name_, merged ? " ends" : " begins", " a merge at lsn ", lsn_.value());
  }
  long_merges_ += merged;
  state_ = std::move(next);
  if (!judges_ || !member()) return;
  check_progress();
  if (merged || world_.now_us() >= next_comparison_us_) check_contents();
}

RegionChecker::State RegionChecker::state_after(const std::vector<storage::Effect>& effects) {
  State next = state_;
  const auto take = [this](const storage::Effect& effect, auto decode, auto& value) {
    if (effect.kind == EffectKind::kDelete) {
      value = {};
    } else if (auto decoded = decode(effect.value)) {
      value = *std::move(decoded);
    } else {
      fail("the value of ", effect.key, " cannot be read");
    }
  };
  for (const storage::Effect& effect : effects) {
    if (effect.database != storage::kSystemDatabase) continue;
    if (effect.key == storage::kRegionTableKey) {
      take(effect, storage::decode_region_table, next.table);
    } else if (effect.key == storage::kRegionProgressKey) {
      take(effect, storage::decode_region_progress, next.progress);
    }
  }
  return next;
}

void RegionChecker::read_note(const storage::RecordView& record, const State& next) {
  const storage::RegionId self = next.table.self;
  if (!notes_.has_value()) {
    world_.print("region ", name_, " has the id ", self.value());
    notes_.emplace(self, Hlc{0});
    if (self == storage::RegionId{1}) book_.before_creation = contents_;
  }
  has_.raise(next.table.copied);
  std::vector<const MadeRecord*> batch;
  const bool whole = notes_->read(record, [&](const storage::RegionRecord& each) {
    if (each.origin == self) return made(each);
    if (const MadeRecord* known = arrived(each, record.header.stamp.hlc)) batch.push_back(known);
  });
  if (!whole) fail("its note is malformed");
  conflicts_.arrived(batch, contents_, merging() || !member());
}

void RegionChecker::made(const storage::RegionRecord& record) {
  const storage::RegionStamp stamp{record.stamp, record.origin};
  if (record.previous != has_[record.origin]) return fail("it logs its own record a second time");
  if (!has_.covers(record.seen)) return fail("its vector names records that it lacks");
  for (const auto& [region, newest] : has_) {
    if (newest >= record.stamp) fail("its stamp is not above ", describe({newest, region}));
  }
  MadeRecord& kept = book_.records[stamp] = {
      stamp, record.previous, record.time_ms, record.seen, has_, std::string(record.items)};
  note_evicted_values(contents_, kept);
  print(" commits ", kept);
  kept.for_each_item([this](const storage::Item& item) { check_rights(item); });
  check_chain(kept);
  conflicts_.made(kept);
  has_.raise(record.origin, record.stamp);
}

const MadeRecord* RegionChecker::arrived(const storage::RegionRecord& record, Hlc logged_at) {
  const storage::RegionStamp stamp{record.stamp, record.origin};
  const auto refuse = [&](std::string_view why) {
    fail("it logs ", describe(stamp), ", ", why);
    return nullptr;
  };
  const auto found = book_.records.find(stamp);
  if (found == book_.records.end()) return refuse("which its origin has not committed");
  const MadeRecord& known = found->second;
  if (known.previous != record.previous || known.time_ms != record.time_ms ||
      known.seen != record.seen || known.items != record.items) {
    return refuse("but not as its origin has made it");
  }
  const Hlc newest = logged_[record.origin];
  if (record.stamp <= newest) return refuse("which it has already");
  // A joiner's first records may be those that its copy included.
  if (record.previous != newest && record.previous > has_[record.origin]) {
    return refuse("but not the record before it");
  }
  logged_.raise(record.origin, record.stamp);
  print(" logs ", known);
  if (logged_at <= record.stamp) return refuse("in a record whose stamp is not above it");
  if (record.stamp <= has_[record.origin]) return &known;
  if (!has_.covers(record.seen)) return refuse("before its causes");
  const storage::Region* origin = table().find(record.origin);
  if (origin != nullptr && origin->gone) return refuse("though the removal was complete");
  if (stable_.has_value() && record.stamp <= stable_->until()) {
    return refuse("which is older than the newest record of every region");
  }
  check_chain(known);
  has_.raise(record.origin, record.stamp);
  return &known;
}

void RegionChecker::check_rights(const storage::Item& item) {
  if (item.kind != ItemKind::kEffect && item.kind != ItemKind::kChange) return;
  const storage::RegionId wanted =
      item.kind == ItemKind::kEffect ? table().self : storage::kNoRegion;
  for (const size_t database : databases_written_by(item.change.effect)) {
    if (!member()) fail("it writes to database ", database, " though it is no member");
    if (table().homes[database] == wanted) continue;
    fail("it sends ", item.kind == ItemKind::kEffect ? "an effect" : "a change", " of database ",
         database, ", whose home is ", table().homes[database].value());
  }
}

void RegionChecker::check_chain(const MadeRecord& record) {
  record.for_each_item([&](const storage::Item& item) {
    if (item.kind != ItemKind::kEffect) return;
    for (const size_t database : databases_written_by(item.change.effect)) {
      const storage::RegionStamp before = std::exchange(newest_home_write_[database], record.stamp);
      if (before == record.stamp || record.had[before.region] >= before.hlc) continue;
      fail(describe(before), " and ", describe(record.stamp), " write database ", database,
           " without knowing of each other");
    }
  });
}

void RegionChecker::check_progress() {
  for (const storage::Region& region : table().regions) {
    if (region.id == table().self || region.gone) continue;
    const Hlc named = std::max(state_.progress.logged[region.id], table().copied[region.id]);
    if (named == has_[region.id]) continue;
    fail("its progress names ", describe({state_.progress.logged[region.id], region.id}),
         ", and its log ends with ", describe({has_[region.id], region.id}));
  }
}

void RegionChecker::check_contents() {
  if (!judges_ || !member() || merging()) return;
  next_comparison_us_ = world_.now_us() + kComparisonIntervalUs;
  ++comparisons_;
  Hlc stable = Hlc::max();
  for (const storage::Region& region : table().regions) {
    if (!region.gone) stable = std::min(stable, has_[region.id]);
  }
  if (!stable_.has_value()) stable_.emplace(book_);
  stable_->advance(has_, stable);
  Replay whole = *stable_;
  whole.advance(has_, Hlc::max());
  const std::string difference = whole.difference(contents_);
  if (!difference.empty()) fail("it does not show the replay of its records: ", difference);
}

void RegionChecker::print(std::string_view verb, const MadeRecord& record) const {
  if (!world_.trace.printing()) return;
  std::string line =
      base::concat("region ", name_, " at lsn ", lsn_.value(), verb, describe(record.stamp));
  if (record.stamp.region == table().self) {
    line += base::concat(" time ", record.time_ms, " seen");
    for (const auto& [region, stamp] : record.seen) line += " " + describe({stamp, region});
  }
  record.for_each_item([&line](const storage::Item& item) {
    const storage::Effect& effect = item.change.effect;
    if (item.kind == ItemKind::kChange) {
      line += base::concat(" [change ", static_cast<int>(item.change.kind), " of ");
    } else if (item.kind == ItemKind::kEffect) {
      line += base::concat(" [effect ", static_cast<int>(effect.kind), " of ");
    } else {
      line += base::concat(" [item ", static_cast<int>(item.kind), "]");
      return;
    }
    const bool of_clients = effect.database != storage::kSystemDatabase;
    line += base::concat(static_cast<int>(effect.database), "/", of_clients ? effect.key : "", "]");
  });
  world_.print(line);
}

}  // namespace kvorum::simulation
