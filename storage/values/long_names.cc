#include "storage/values/long_names.h"

#include <algorithm>
#include <bit>
#include <string>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/values/digest.h"
#include "storage/values/tree.h"

namespace kvorum::storage::long_names {

namespace {

// Encoded in the name of a row. The hash is big-endian, so that rows sort by it.
struct Locator {
  uint64_t hash;
  double score;
  std::string_view prefix;
};

Locator locator_at(const Elements::Place& place) {
  const std::string_view name = place.row().name;
  return {std::byteswap(load_little_endian<uint64_t>(name.data())),
          std::bit_cast<double>(load_little_endian<uint64_t>(name.data() + sizeof(uint64_t))),
          name.substr(2 * sizeof(uint64_t))};
}

Elements::Place first_from(const Elements& locators, uint64_t hash) {
  char name[sizeof(hash)];
  store_little_endian(name, std::byteswap(hash));
  return locators.lower_bound({name, sizeof(name)});
}

// Calls visit(place, locator) for each locator that matches this name: rarely more than one.
template <typename Visit>
void visit_candidates(const Elements& locators, std::string_view name, Visit visit) {
  const uint64_t hash = hash_key(name, locators.seed());
  for (auto place = first_from(locators, hash); !place.at_end(); place.next()) {
    const Locator locator = locator_at(place);
    if (locator.hash != hash) return;
    if (name.starts_with(locator.prefix)) visit(place, locator);
  }
}

}  // namespace

Tree make(uint64_t seed) { return {Elements::Order::kName, RowTail::kNothing, seed}; }

void add(Tree& locators, const Row& member, const Row* previous) {
  std::string name, row;
  append_little_endian(std::byteswap(hash_key(member.name, locators.seed())), name);
  append_little_endian(std::bit_cast<uint64_t>(member.score), name);
  if (previous != nullptr && previous->score == member.score) {
    const auto differing = std::ranges::mismatch(member.name, previous->name).in1;
    CHECK(differing != member.name.end()) << "members are not in order";
    base::append_long(name, {member.name.begin(), differing + 1});
  }
  append_row({.name = name}, RowTail::kNothing, row);
  locators.insert(row);
}

void remove(Tree& locators, const Row& member) {
  Elements::Place own;
  visit_candidates(locators, member.name, [&](const Elements::Place& place, const Locator& each) {
    // If hashes collide, a shorter prefix belongs to an earlier member.
    const bool longer = own.at_end() || each.prefix.size() > locator_at(own).prefix.size();
    if (each.score == member.score && longer) own = place;
  });
  CHECK(!own.at_end()) << "a long member has no locator";
  locators.erase(own);
}

void note_insertion(Tree& locators, const Elements& members, const Row& member) {
  Elements::Place place = members.lower_bound(member.score, {});
  const bool is_first = place.row().name == member.name;  // of those with its score
  if (!is_first) place = members.lower_bound(member.score, member.name);

  Elements::Place next = place;
  next.next();
  if (!next.at_end() && next.row().score == member.score && is_long(next.row().name)) {
    remove(locators, next.row());
    add(locators, next.row(), &member);
  }
  if (!is_long(member.name)) return;
  if (is_first) return add(locators, member, nullptr);
  const Row previous = members.at_rank(members.rank_of(place) - 1).row();
  add(locators, member, &previous);
}

Elements::Place find(const Elements& locators, const Elements& members, std::string_view name) {
  Elements::Place found;
  visit_candidates(locators, name, [&](const Elements::Place&, const Locator& each) {
    const Elements::Place member = members.lower_bound(each.score, each.prefix);
    if (member.row().name == name) found = member;
  });
  return found;
}

void visit_from(const Elements& locators, const Elements& members, uint64_t least_hash,
                absl::FunctionRef<bool(uint64_t hash, const Row&)> visit) {
  base::LongLoop loop;
  for (auto place = first_from(locators, least_hash); !place.at_end(); place.next(), loop.step()) {
    const Locator each = locator_at(place);
    if (!visit(each.hash, members.lower_bound(each.score, each.prefix).row())) return;
  }
}

}  // namespace kvorum::storage::long_names
