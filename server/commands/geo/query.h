// The arguments of the commands that search a circle, a box or a polygon. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "server/engine/command/command.h"
#include "storage/keyspace/entry.h"
#include "storage/values/earth.h"

namespace kvorum::server {

enum class GeoSyntax : uint8_t { kRadius, kRadiusByMember, kSearch, kSearchStore };

struct GeoQuery {
  enum class Order : uint8_t { kAsFound, kNearestFirst, kFarthestFirst };

  storage::GeoShape shape;
  Order order = Order::kAsFound;
  uint64_t count = UINT64_MAX;
  bool any = false;  // the first `count` that are found will do
  bool with_distance = false;
  bool with_score = false;
  bool with_point = false;
  std::optional<std::string_view> destination;
  bool store_distance = false;

  // How many things are answered besides each name.
  [[nodiscard]] size_t details() const { return size_t{with_distance} + with_score + with_point; }
};

// `source`: the sorted set that is searched, or null. False if it has replied with an error.
[[nodiscard]] bool read_geo_query(CommandContext& context, GeoSyntax syntax,
                                  const storage::Entry* source, GeoQuery& query);

}  // namespace kvorum::server
