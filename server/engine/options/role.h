// What a node does in its cluster, beyond keeping the log and voting. Code that treats a witness
// differently asks for the ability that it lacks. docs/internals/witness.md. Pure, any thread.
#pragma once

namespace kvorum::server {

struct NodeRole {
  // It applies records to the clients' keys, and needs memory for them and their indexes. Otherwise
  // its keyspace has only the system database.
  bool holds_data;
  // It answers for keys itself, and executes writes when it is elected. Otherwise it forwards
  // commands, and once elected only brings a data node up to date.
  bool serves_keys;
  // It writes its own snapshots. Otherwise it fetches them from the leader, and keeps them as
  // files.
  bool takes_snapshots;
};

inline constexpr NodeRole kDataNodeRole{
    .holds_data = true, .serves_keys = true, .takes_snapshots = true};
inline constexpr NodeRole kWitnessRole{
    .holds_data = false, .serves_keys = false, .takes_snapshots = false};

}  // namespace kvorum::server
