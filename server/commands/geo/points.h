// Points and distances in arguments and replies. Functions named read_… return false after they
// have replied with an error. Belongs to the loop.
#pragma once

#include <optional>
#include <string_view>

#include "server/engine/command/command.h"
#include "storage/keyspace/entry.h"
#include "storage/values/earth.h"

namespace kvorum::server {

using storage::GeoPoint;

// `words` begin with longitude and latitude.
[[nodiscard]] bool read_point(CommandContext& context, resp::Arguments words, GeoPoint& point);
// M, KM, FT or MI.
[[nodiscard]] bool read_distance_unit(CommandContext& context, std::string_view word,
                                      double& unit_m);
// `entry`: a sorted set, or null.
[[nodiscard]] std::optional<GeoPoint> point_of_member(const CommandContext& context,
                                                      const storage::Entry* entry,
                                                      std::string_view member);

void reply_point(CommandContext& context, GeoPoint point);
// With four decimals.
void reply_distance(CommandContext& context, double distance);

}  // namespace kvorum::server
