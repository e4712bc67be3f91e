#include "server/shell/http/sample_region.h"

#include <cstdint>
#include <string>

namespace kvorum::server {

namespace {

double seconds_of_ms(int64_t ms) { return static_cast<double>(ms) / 1e3; }

void sample_other_region(const OtherRegionFigures& other, bool leads, Sample& out) {
  // With the id, as a region may join under the name of one whose removal is not complete.
  const MetricLabels labels = {{"other", other.name}, {"id", std::to_string(other.id)}};
  MetricLabels with_state = labels;
  with_state.emplace_back("state", other.state);
  out.add("kvorum_region_other_info", 1, "Another region, as this node knows it.", with_state);
  if (!leads || other.state == "removed") return;
  const bool up = other.link == "up";
  out.add("kvorum_region_link_up", up, "1 if there is a link to the other region.", labels);
  out.add("kvorum_region_reachable", up || other.link == "relayed",
          "1 if its records arrive, over a link or through other regions.", labels);
  out.add("kvorum_region_silence_seconds", seconds_of_ms(other.silent_ms),
          "Since its last record arrived; it sends one each second.", labels);
  out.add("kvorum_region_lag_seconds", seconds_of_ms(other.lag_ms),
          "The age of this region's oldest write that the other is not known to have.", labels);
  if (!up) return;
  out.add("kvorum_region_clock_offset_seconds", seconds_of_ms(other.clock_ahead_ms),
          "How far its time of day is ahead of this region's.", labels);
  out.add("kvorum_region_sent_bytes_total", other.sent_bytes, "Bytes sent over the present link.",
          labels);
  out.add("kvorum_region_received_bytes_total", other.received_bytes,
          "Bytes received over the present link.", labels);
}

}  // namespace

void sample_region(const RegionFigures& region, bool leads, Sample& out) {
  out.add("kvorum_region_info", 1, "The region that this node belongs to.",
          {{"name", region.name},
           {"id", std::to_string(region.id)},
           {"state", region.state},
           {"primary", region.primary}});
  for (const OtherRegionFigures& other : region.others) sample_other_region(other, leads, out);
  out.add("kvorum_region_backlog_bytes", region.backlog_bytes, "Log kept for other regions.");
  out.add("kvorum_region_bases", region.bases, "Earlier values of shared keys that are kept.");
  out.add("kvorum_region_conflicts_total", region.conflicts, "Conflicts in all regions.");
  out.add("kvorum_region_alarms", region.alarms.size(), "Alarms about regions that are raised.");
  if (!leads || region.state != "member") return;
  out.add("kvorum_region_backlog_room_bytes", region.backlog_room_bytes,
          "By how much the backlog may still grow.");
  if (region.backlog_room_s >= 0) {
    out.add("kvorum_region_backlog_room_seconds", region.backlog_room_s,
            "How long that room lasts; missing while the backlog does not grow.");
  }
  out.add("kvorum_region_merging", region.merging,
          "1 while changes have arrived that clients do not see yet.");
  out.add("kvorum_region_history_bytes", region.history_bytes,
          "Memory for recent changes of shared keys.");
  out.add("kvorum_region_records_received_total", region.records_received,
          "Records of other regions, since this node began to lead.");
  out.add("kvorum_region_checked_keys_total", region.checked_keys,
          "Keys compared with other regions, since this node began to lead.");
  out.add("kvorum_region_differing_keys_total", region.differing_keys,
          "Of those, the keys that differed.");
}

}  // namespace kvorum::server
