// Reads the members of a set in batches, and filters each batch by other sets. Sets are stored in
// hash order, so a batch overlaps only a few tree leaves of another set. Scanning those once is
// faster than a lookup for each member.
//
// A view: valid until one of the sets changes. Any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "base/long_work.h"
#include "storage/values/elements.h"

namespace kvorum::storage {

class MemberSieve {
 public:
  // No initialisers, so that a batch costs nothing until it is filled.
  struct Member {
    const char* data;
    size_t size;
    uint64_t hash;

    [[nodiscard]] std::string_view name() const { return {data, size}; }
  };

  // REQUIRES: all sets have the same seed.
  MemberSieve(const Elements& set, base::LongLoop& loop)
      : next_(set.begin()), seed_(set.seed()), loop_(loop) {}

  // Replaces the batch by the next members, at most `most` of them. False: there are none.
  bool next_batch(uint64_t most = UINT64_MAX);
  void keep_members_of(const Elements& other) { filter(other, /*keeps_found=*/true); }
  void drop_members_of(const Elements& other) { filter(other, /*keeps_found=*/false); }
  // What is left of the batch, in the order of the set.
  [[nodiscard]] std::span<const Member> members() const { return {members_.data(), count_}; }

 private:
  static constexpr size_t kBatch = 512;  // with its table it fits into the first-level cache

  void filter(const Elements& other, bool keeps_found);
  [[nodiscard]] bool scan_is_faster(const Elements& other) const;
  void find_by_scan(const Elements& other);

  Elements::Place next_;
  const uint64_t seed_;
  base::LongLoop& loop_;
  size_t count_ = 0;
  uint64_t lowest_hash_ = 0, highest_hash_ = 0;  // of the batch
  std::array<Member, kBatch> members_;
  std::array<bool, kBatch> found_;
};

}  // namespace kvorum::storage
