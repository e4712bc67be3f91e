#include "storage/values/member_sieve.h"

#include <algorithm>

#include "base/check.h"
#include "storage/values/digest.h"

namespace kvorum::storage {

[[gnu::flatten]] bool MemberSieve::next_batch(uint64_t most) {
  uint64_t lowest = UINT64_MAX, highest = 0;
  size_t count = 0;
  for (; count < std::min<uint64_t>(most, kBatch) && !next_.at_end(); next_.next()) {
    const std::string_view name = next_.row().name;
    const uint64_t hash = hash_key(name, seed_);
    members_[count++] = {name.data(), name.size(), hash};
    lowest = std::min(lowest, hash);
    highest = std::max(highest, hash);
    loop_.step_over(name.size());
  }
  lowest_hash_ = lowest;
  highest_hash_ = highest;
  count_ = count;
  return count > 0;
}

void MemberSieve::filter(const Elements& other, bool keeps_found) {
  if (scan_is_faster(other)) {
    find_by_scan(other);
  } else {
    for (size_t i = 0; i < count_; ++i) {
      found_[i] = !other.find(members_[i].name()).at_end();
      loop_.step_over(members_[i].size);
    }
  }
  size_t kept = 0;
  for (size_t i = 0; i < count_; ++i) {
    members_[kept] = members_[i];
    kept += found_[i] == keeps_found ? 1 : 0;
  }
  count_ = kept;
}

bool MemberSieve::scan_is_faster(const Elements& other) const {
  constexpr size_t kFewestMembers = 32;
  constexpr double kRowsReadPerSearch = 6;  // one search takes as long as scanning these
  if (count_ < kFewestMembers) return false;
  const double share = static_cast<double>(highest_hash_ - lowest_hash_) / 0x1p64;
  return share * static_cast<double>(other.size()) <
         kRowsReadPerSearch * static_cast<double>(count_);
}

void MemberSieve::find_by_scan(const Elements& other) {
  CHECK(other.seed() == seed_);
  // Open addressing. A slot has a member's index plus 1.
  constexpr size_t kSlots = 16 * kBatch;
  std::array<uint16_t, kSlots> slots{};
  size_t longest = 0;
  for (size_t i = 0; i < count_; ++i) {
    longest = std::max(longest, members_[i].size);
    uint64_t at = members_[i].hash;
    while (slots[at % kSlots] != 0) ++at;
    slots[at % kSlots] = static_cast<uint16_t>(i + 1);
  }
  found_.fill(false);
  const auto mark = [&](const Member& candidate) {
    for (uint64_t at = candidate.hash; slots[at % kSlots] != 0; ++at) {
      const size_t i = slots[at % kSlots] - 1;
      if (members_[i].hash != candidate.hash || members_[i].name() != candidate.name()) continue;
      found_[i] = true;
      return;
    }
  };
  const auto scan = [&](std::string_view leaf) __attribute__((flatten)) {
    for (const char* at = leaf.begin(); at < leaf.end();) {
      // Whether a row is in the batch cannot be predicted, so candidates are picked without a
      // branch.
      std::array<Member, 64> candidates;
      size_t count = 0;
      for (Row row; at < leaf.end() && count < candidates.size();) {
        at = load_row(at, RowTail::kNothing, row);
        if (row.name.size() > longest) continue;  // it may have megabytes to hash
        const uint64_t hash = hash_key(row.name, seed_);
        candidates[count] = {row.name.data(), row.name.size(), hash};
        count += slots[hash % kSlots] != 0 ? 1 : 0;
      }
      std::for_each_n(candidates.begin(), count, mark);
    }
    loop_.step_over(leaf.size());
  };
  other.visit_leaves_between(lowest_hash_, highest_hash_, scan);
}

}  // namespace kvorum::storage
