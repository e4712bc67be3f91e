// The part of the keyspace that a witness has in memory: users, options, scripts and the map of
// shards. It has everything else only on disk (docs/internals/witness.md).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "storage/disk/types.h"

namespace kvorum::storage {

class Keyspace;

// The keys of kSystemDatabase that hold request ids begin with one of these.
inline constexpr std::string_view kRequestOfDefaultUser = "request:";
inline constexpr std::string_view kRequestOfNamedUser = "request ";

// The key of kSystemDatabase that lists the witnesses, each with its usable memory; 0: no limit.
inline constexpr std::string_view kWitnessesKey = "witnesses";
using WitnessList = std::map<NodeId, uint64_t>;
[[nodiscard]] WitnessList stored_witnesses(const Keyspace& keyspace);
[[nodiscard]] std::string encode(const WitnessList& list);

[[nodiscard]] bool witness_keeps(int table, std::string_view key);

// Like Keyspace::apply_committed(), for the effects on those keys.
void apply_at_witness(Keyspace& keyspace, std::string_view payload, Stamp stamp);

}  // namespace kvorum::storage
