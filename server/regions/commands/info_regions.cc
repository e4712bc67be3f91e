// INFO regions.
#include "absl/strings/str_join.h"
#include "base/text.h"
#include "server/engine/stats/info_lines.h"
#include "server/regions/commands/figures.h"
#include "server/regions/commands/handlers.h"

namespace kvorum::server {

void write_regions_section(Node& node, InfoLines& lines) {
  const std::optional<RegionFigures> figures = region_figures(node);
  lines.add("region_enabled", figures.has_value() ? 1 : 0);
  if (!figures.has_value()) return;
  lines.add("region_name", figures->name);
  lines.add("region_id", figures->id);
  lines.add("region_state", figures->state);
  lines.add("region_primary", figures->primary);
  lines.add("region_homes", absl::StrJoin(figures->homes, ","));
  lines.add("region_shared", absl::StrJoin(figures->shared, ","));
  lines.add("region_count", 1 + figures->others.size());
  lines.add("region_backlog_bytes", figures->backlog_bytes);
  lines.add("region_backlog_room_bytes", figures->backlog_room_bytes);
  lines.add("region_backlog_room_seconds", figures->backlog_room_s);
  lines.add("region_merging", figures->merging ? 1 : 0);
  lines.add("region_history_bytes", figures->history_bytes);
  lines.add("region_bases", figures->bases);
  lines.add("region_conflicts", figures->conflicts);
  lines.add("region_records_received", figures->records_received);
  lines.add("region_checked_keys", figures->checked_keys);
  lines.add("region_differing_keys", figures->differing_keys);
  lines.add("region_alarms", figures->alarms.size());
  for (size_t i = 0; i < figures->others.size(); ++i) {
    const OtherRegionFigures& other = figures->others[i];
    lines.add(base::concat("region", i),
              base::concat("name=", other.name, ",id=", other.id, ",state=", other.state,
                           ",link=", other.link, ",silent_ms=", other.silent_ms,
                           ",lag_ms=", other.lag_ms, ",clock_ahead_ms=", other.clock_ahead_ms));
  }
}

}  // namespace kvorum::server
