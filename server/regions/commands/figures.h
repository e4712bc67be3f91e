// What a node knows about its region and the others, for INFO, REGION LIST, the metrics and the
// status page. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kvorum::server {

class Node;

struct OtherRegionFigures {
  std::string name;
  uint16_t id = 0;
  // "member", "joining", or "removed" while the removal is not complete.
  std::string state;
  std::vector<int> homes;  // the clients' databases of which it is the home
  // Only the leader knows the fields below.
  // "up"; "relayed": its records come through other regions; "down"; "unknown" at a follower.
  std::string link;
  int64_t silent_ms = 0;       // since its last record arrived; they come each second at least
  int64_t lag_ms = 0;          // the age of this region's oldest write that it is not known to have
  int64_t clock_ahead_ms = 0;  // its clock minus ours; needs a direct link
  uint64_t sent_bytes = 0, received_bytes = 0;  // over the present link
};

struct RegionFigures {
  std::string name;
  uint16_t id = 0;
  // "joining", "member", "removed", "rolled-back" or "restored".
  std::string state;
  std::string primary;
  std::vector<int> homes, shared;  // the clients' databases
  std::vector<OtherRegionFigures> others;
  uint64_t backlog_bytes = 0;       // size of the log that is kept for other regions
  uint64_t backlog_room_bytes = 0;  // how much the backlog may still grow
  int64_t backlog_room_s = -1;      // how long that lasts; -1: the backlog does not grow
  bool merging = false;             // changes have arrived that clients do not see yet
  uint64_t history_bytes = 0;       // memory for recent changes of shared keys
  uint64_t bases = 0;               // earlier values of shared keys that are kept
  uint64_t conflicts = 0;           // in all regions, since REGION CREATE
  // Since this node began to lead:
  uint64_t records_received = 0, differing_keys = 0, checked_keys = 0;
  std::vector<std::string> alarms;  // one sentence each
};

// nullopt if this cluster is not a region.
[[nodiscard]] std::optional<RegionFigures> region_figures(Node& node);
// True if this cluster is configured as a region but is not one yet, and so refuses access to keys.
[[nodiscard]] bool waits_to_be_region(Node& node);

}  // namespace kvorum::server
