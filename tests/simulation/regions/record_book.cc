#include "tests/simulation/regions/record_book.h"

#include <algorithm>

#include "base/check.h"
#include "base/text.h"

namespace kvorum::simulation {

namespace {

bool same_contents(const SharedValue& one, const SharedValue& other) { return one == other; }

bool same_contents(const storage::ModelEntry& one, const storage::ModelEntry& other) {
  return one.type == other.type && one.value == other.value && one.expiry_ms == other.expiry_ms;
}

std::string contents_text(const SharedValue& value) { return describe(value); }

std::string contents_text(const storage::ModelEntry& entry) {
  if (entry.type != storage::ValueType::kStream) return describe(shared_value_of(entry));
  return base::concat("a stream of ", entry.value.size(), " bytes");
}

template <class Keys>
std::string differing_key(const Keys& found, const Keys& expected) {
  const auto text = [](const Keys& keys, const std::string& key) {
    return keys.contains(key) ? contents_text(keys.at(key)) : "missing";
  };
  const auto [one, other] =
      std::mismatch(found.begin(), found.end(), expected.begin(), expected.end(),
                    [](const auto& a, const auto& b) {
                      return a.first == b.first && same_contents(a.second, b.second);
                    });
  if (one == found.end() && other == expected.end()) return {};
  const bool in_found =
      other == expected.end() || (one != found.end() && one->first < other->first);
  const std::string& key = in_found ? one->first : other->first;
  return base::concat("key ", key, " is ", text(found, key), " instead of ", text(expected, key));
}

}  // namespace

void MadeRecord::for_each_item(absl::FunctionRef<void(const storage::Item&)> visit) const {
  for (std::string_view rest = items; !rest.empty();) {
    storage::Item item;
    CHECK(storage::take_item(rest, item));
    visit(item);
  }
}

void MadeRecord::for_each_change(
    absl::FunctionRef<void(const storage::SharedChange&)> visit) const {
  for_each_item([&](const storage::Item& item) {
    if (item.kind == storage::ItemKind::kChange) visit(item.change);
  });
}

const MadeRecord* RecordBook::find(storage::RegionId region, std::string_view bytes) const {
  for (auto each = records.rbegin(); each != records.rend(); ++each) {
    const MadeRecord& record = each->second;
    if (record.stamp.region == region && record.items.find(bytes) != std::string::npos) {
      return &record;
    }
  }
  return nullptr;
}

std::string describe(storage::RegionStamp stamp) {
  return base::concat(stamp.region.value(), ":", stamp.hlc.value());
}

void Replay::advance(const storage::VersionVector& vector, storage::Hlc until) {
  auto each = book_->records.upper_bound({until_, storage::RegionId::max()});
  for (; each != book_->records.end() && each->first.hlc <= until; ++each) {
    const MadeRecord& record = each->second;
    if (record.stamp.hlc > vector[record.stamp.region]) continue;
    record.for_each_item([&](const storage::Item& item) { apply(item, record); });
  }
  until_ = std::max(until_, until);
}

void Replay::apply(const storage::Item& item, const MadeRecord& record) {
  const storage::Effect& effect = item.change.effect;
  if (item.kind == storage::ItemKind::kEffect) {
    if (effect.database != storage::kSystemDatabase) storage::apply_to_model(effect, {}, homes_);
  } else if (item.kind == storage::ItemKind::kChange) {
    std::optional<SharedKeys>& keys = shared_.at(effect.database);
    if (!keys.has_value()) keys = shared_keys_of(homes_[effect.database]);
    const std::string key(effect.key);
    const auto evicted = record.evicted.find({effect.database, key});
    if (evicted == record.evicted.end())
      return apply_shared_change(item.change, record.time_ms, *keys);
    // The promise, however the eviction is logged: it removes nothing that its region has not seen.
    if (keys->contains(key) && keys->at(key) == evicted->second) keys->erase(key);
  }
}

std::string Replay::difference(const storage::ModelContents& contents) const {
  for (size_t database = 0; database < shared_.size(); ++database) {
    const std::string text =
        shared_[database].has_value()
            ? differing_key(shared_keys_of(contents[database]), *shared_[database])
            : differing_key(contents[database], homes_[database]);
    if (!text.empty()) return base::concat("in database ", database, " ", text);
  }
  return {};
}

std::string first_difference(const storage::ModelDatabase& found,
                             const storage::ModelDatabase& expected) {
  return differing_key(found, expected);
}

}  // namespace kvorum::simulation
