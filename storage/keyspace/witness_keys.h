// The part of the keyspace that a witness has in memory: users, options, scripts and the map of
// shards. It has everything else only on disk (docs/internals/witness.md).
#pragma once

#include <string_view>

#include "storage/disk/types.h"

namespace kvorum::storage {

class Keyspace;

// The keys of kSystemDatabase that hold request ids begin with one of these.
inline constexpr std::string_view kRequestOfDefaultUser = "request:";
inline constexpr std::string_view kRequestOfNamedUser = "request ";

// The key of kSystemDatabase with the ids of the witnesses, in decimal, with a space between.
inline constexpr std::string_view kWitnessesKey = "witnesses";

[[nodiscard]] bool witness_keeps(int table, std::string_view key);

// Like Keyspace::apply_committed(), for the effects on those keys.
void apply_at_witness(Keyspace& keyspace, std::string_view payload, Stamp stamp);

}  // namespace kvorum::storage
