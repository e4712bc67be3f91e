// Finds the long members of a sorted set by name, without a second copy of them. For each there is
// a *locator*: the hash of its name, its score, and as much of its name as tells it from the member
// before it. That is nothing unless their scores are equal.
//
// Invariant: the first member that is not before a locator's (score, prefix) is the locator's own.
// Removing other members keeps that true. Adding one can break it only for the next member.
//
// `members` is always the set's tree by score. Thread: as Tree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/values/elements.h"

namespace kvorum::storage {

class Tree;

namespace long_names {

// Shorter names, such as UUIDs, are worth a copy: it saves the second search.
[[nodiscard]] inline bool is_long(std::string_view name) { return name.size() > 40; }

[[nodiscard]] Tree make(uint64_t seed);
// `previous`: the member before it, or null. REQUIRES: is_long().
void add(Tree& locators, const Row& member, const Row* previous);
void remove(Tree& locators, const Row& member);
// Call it when any member, long or not, has been inserted into `members`.
void note_insertion(Tree& locators, const Elements& members, const Row& member);

// The place in `members`, or an end.
[[nodiscard]] Elements::Place find(const Elements& locators, const Elements& members,
                                   std::string_view name);
// Visits members in the order of their hashes, from `least_hash` on, until `visit` returns false.
void visit_from(const Elements& locators, const Elements& members, uint64_t least_hash,
                absl::FunctionRef<bool(uint64_t hash, const Row&)> visit);

}  // namespace long_names

}  // namespace kvorum::storage
