// Commands that find the members in a circle, a box or a polygon.
#include <algorithm>
#include <compare>
#include <vector>

#include "base/long_work.h"
#include "server/commands/collections.h"
#include "server/commands/geo/handlers.h"
#include "server/commands/geo/points.h"
#include "server/commands/geo/query.h"
#include "server/commands/partial_sort.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::ValueType;

namespace {

struct GeoMatch {
  std::string_view name;
  double score;
  double distance_m;
  size_t found_as;  // decides between equal distances
};
using GeoMatches = std::vector<GeoMatch>;

GeoMatches find_in_shape(const storage::Elements& members, const GeoQuery& query, bool replays,
                         KeyAccess& keys) {
  GeoMatches matches;
  const storage::ShapeFilter filter(query.shape);
  base::LongLoop loop;
  for (const storage::ScoreRange range :
       replays ? ranges_that_redis_searches(query.shape) : ranges_covering(query.shape)) {
    for (auto place = members.lower_bound(range.first, {}); !place.at_end(); place.next()) {
      const storage::Row row = place.row();
      if (row.score >= range.end) break;
      loop.step(1 + query.shape.corners.size() / 64);
      const std::optional<double> distance =
          filter.distance_inside_m(storage::point_of_score(row.score));
      if (!distance.has_value()) continue;
      if (!keys.append(matches, GeoMatch{row.name, row.score, *distance, matches.size()}))
        return {};
      if (query.any && matches.size() == query.count) return matches;
    }
  }
  return matches;
}

void sort_by_distance(GeoMatches& matches, const GeoQuery& query) {
  const bool nearest_first = query.order == GeoQuery::Order::kNearestFirst;
  base::LongLoop loop;
  const auto before = [&](const GeoMatch& a, const GeoMatch& b) {
    loop.step();
    if (a.distance_m == b.distance_m) return a.found_as < b.found_as;
    return (a.distance_m < b.distance_m) == nearest_first;
  };
  if (query.count < matches.size()) {
    const auto end = matches.begin() + static_cast<ptrdiff_t>(query.count);
    std::nth_element(matches.begin(), end, matches.end(), before);
    matches.erase(end, matches.end());
  }
  std::sort(matches.begin(), matches.end(), before);
}

// If COUNT ends among members at the same distance, this keeps the same ones as Redis.
void sort_replayed_by_distance(GeoMatches& matches, const GeoQuery& query) {
  const double sign = query.order == GeoQuery::Order::kNearestFirst ? 1 : -1;
  const size_t count = std::min<size_t>(query.count, matches.size());
  base::LongLoop loop;
  sort_as_redis_does(matches, 0, count, [&](const GeoMatch& a, const GeoMatch& b) {
    loop.step();
    return std::weak_order(sign * a.distance_m, sign * b.distance_m);
  });
  matches.resize(count);
}

void reply_geo_matches(CommandContext& context, const GeoMatches& matches, const GeoQuery& query) {
  context.reply.array(matches.size());
  base::LongLoop loop;
  for (const GeoMatch& match : matches) {
    if (query.details() > 0) context.reply.array(1 + query.details());
    context.reply.bulk(match.name);
    if (query.with_distance) reply_distance(context, match.distance_m / query.shape.unit_m);
    if (query.with_score) context.reply.integer(static_cast<int64_t>(match.score));
    if (query.with_point) reply_point(context, storage::point_of_score(match.score));
    loop.step();
  }
}

void search_shape(CommandContext& context, GeoSyntax syntax) {
  const bool search_store = syntax == GeoSyntax::kSearchStore;
  const storage::Entry* entry =
      context.keys.lookup(context.arguments[search_store ? 2 : 1], Lookup::kRead);
  if (refuse_other_type(context, entry, ValueType::kSortedSet)) return;
  GeoQuery query;
  if (!read_geo_query(context, syntax, entry, query)) return;
  const bool replays = context.node.clock().replays();
  GeoMatches matches = find_in_shape(elements_of(context, entry, ValueType::kSortedSet), query,
                                     replays, context.keys);
  if (context.keys.refused()) return;
  if (query.order != GeoQuery::Order::kAsFound) {
    replays ? sort_replayed_by_distance(matches, query) : sort_by_distance(matches, query);
  }
  if (!query.destination) return reply_geo_matches(context, matches, query);

  NewCollection result(context, ValueType::kSortedSet);
  base::LongLoop loop;
  for (const GeoMatch& match : matches) {
    const double score = query.store_distance ? match.distance_m / query.shape.unit_m : match.score;
    result.add({.name = match.name, .score = score});
    loop.step();
  }
  result.store(*query.destination,
               search_store ? CollectionEvent::kGeoSearchStore : CollectionEvent::kGeoRadiusStore);
  context.reply.integer(static_cast<int64_t>(result.size()));
}

}  // namespace

// GEORADIUS key longitude latitude radius unit [WITHCOORD] [WITHDIST] [WITHHASH]
//   [COUNT count [ANY]] [ASC | DESC] [STORE key] [STOREDIST key]
void georadius_command(CommandContext& context) { search_shape(context, GeoSyntax::kRadius); }

// GEORADIUSBYMEMBER key member radius unit, and the options of GEORADIUS
void georadiusbymember_command(CommandContext& context) {
  search_shape(context, GeoSyntax::kRadiusByMember);
}

// GEOSEARCH key (FROMMEMBER member | FROMLONLAT longitude latitude)
//   (BYRADIUS radius unit | BYBOX width height unit) [ASC | DESC] [COUNT count [ANY]]
//   [WITHCOORD] [WITHDIST] [WITHHASH]
// BYPOLYGON count longitude latitude [longitude latitude ...] takes the place of FROM… and BY….
void geosearch_command(CommandContext& context) { search_shape(context, GeoSyntax::kSearch); }

// GEOSEARCHSTORE destination source, the options of GEOSEARCH but WITH…, [STOREDIST]
void geosearchstore_command(CommandContext& context) {
  search_shape(context, GeoSyntax::kSearchStore);
}

}  // namespace kvorum::server
