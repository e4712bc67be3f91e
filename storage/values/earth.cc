#include "storage/values/earth.h"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <set>
#include <string_view>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"

namespace kvorum::storage {
namespace {

constexpr int kFinestGridBits = 26;
constexpr double kEarthRadiusM = 6372797.560856;
constexpr double kHalfEquatorM = 20037726.37;
constexpr double kRadiansPerDegree = std::numbers::pi / 180;
constexpr double kRoundingDegrees = 1e-7;

// The degrees from -limit to limit, cut into 2^bits parts. `limit` itself lies in one more part
// behind the last.
struct GridAxis {
  double limit;
  int bits;

  int64_t parts() const { return int64_t{1} << bits; }
  int64_t part_of(double degrees) const {
    return static_cast<int64_t>(
        std::floor((degrees + limit) / (2 * limit) * static_cast<double>(parts())));
  }
  double begin_of(int64_t part) const {
    return -limit + static_cast<double>(part) / static_cast<double>(parts()) * (2 * limit);
  }
  double middle_of(int64_t part) const {
    return std::min((begin_of(part) + begin_of(part + 1)) / 2, limit);
  }
  int64_t wrapped(int64_t part) const { return part & (parts() - 1); }
  int64_t neighbor(double degrees, int direction) const {
    return direction == 0 ? part_of(degrees) : wrapped(part_of(degrees) + direction);
  }
  // Whether the part of `degrees` and its two neighbors reach from `low` to `high`.
  bool neighbors_reach(double degrees, double low, double high) const {
    return begin_of(neighbor(degrees, 1) + 1) >= high && begin_of(neighbor(degrees, -1)) <= low;
  }
};

// In degrees. They may lie beyond the map.
struct GeoBounds {
  double west, east, south, north;
};

GeoBounds bounds_around(GeoPoint center, double east, double north) {
  return {center.longitude - east, center.longitude + east, center.latitude - north,
          center.latitude + north};
}

GeoBounds bounds_of_corners(const std::vector<GeoPoint>& corners) {
  GeoBounds bounds = bounds_around(corners.front(), 0, 0);
  for (const GeoPoint corner : corners) {
    bounds = {std::min(bounds.west, corner.longitude), std::max(bounds.east, corner.longitude),
              std::min(bounds.south, corner.latitude), std::max(bounds.north, corner.latitude)};
  }
  return bounds;
}

// The inverse of even_bits().
uint64_t spread_bits(int64_t part) {
  uint64_t bits = static_cast<uint64_t>(part) & ((uint64_t{2} << kFinestGridBits) - 1);
  bits = (bits | bits << 16) & 0x0000ffff0000ffff;
  bits = (bits | bits << 8) & 0x00ff00ff00ff00ff;
  bits = (bits | bits << 4) & 0x0f0f0f0f0f0f0f0f;
  bits = (bits | bits << 2) & 0x3333333333333333;
  return (bits | bits << 1) & 0x5555555555555555;
}

uint64_t grid_cell(int64_t column, int64_t row) {
  return spread_bits(column) << 1 | spread_bits(row);
}

uint64_t finest_cell(GeoPoint point, double max_latitude) {
  return grid_cell(GridAxis{kMaxLongitude, kFinestGridBits}.part_of(point.longitude),
                   GridAxis{max_latitude, kFinestGridBits}.part_of(point.latitude));
}

// Bits 0, 2, 4 … side by side.
int64_t even_bits(uint64_t bits) {
  bits &= 0x5555555555555555;
  bits = (bits | bits >> 1) & 0x3333333333333333;
  bits = (bits | bits >> 2) & 0x0f0f0f0f0f0f0f0f;
  bits = (bits | bits >> 4) & 0x00ff00ff00ff00ff;
  bits = (bits | bits >> 8) & 0x0000ffff0000ffff;
  return static_cast<uint32_t>(bits | bits >> 16);
}

double latitude_reach(const GeoShape& shape) {
  return shape.half_height * shape.unit_m / kEarthRadiusM / kRadiansPerDegree;
}

// No point of the shape is more degrees east or west of its center. This is the haversine formula
// solved for the longitude, at the shape's latitude that is nearest to a pole.
double longitude_reach(const GeoShape& shape) {
  const double latitude =
      std::min(std::abs(shape.center.latitude) + latitude_reach(shape), kMaxLatitude);
  const double angle = std::min(shape.half_width * shape.unit_m / kEarthRadiusM, std::numbers::pi);
  const double sine = std::sin(angle / 2) / std::cos(latitude * kRadiansPerDegree);
  // Near 1, asin magnifies rounding errors.
  return sine > 0.999 ? kMaxLongitude : 2 * std::asin(sine) / kRadiansPerDegree;
}

// The grid whose cells are about as large as a shape. Any other would find the same points, but
// only this one finds them in Redis's order.
int grid_bits_around(GeoPoint center, double radius_m, const GeoBounds& bounds) {
  const double latitude = std::abs(center.latitude);
  const int coarser = 1 + (latitude > 66) + (latitude > 80);
  int bits = 1;
  while (bits < kFinestGridBits && std::ldexp(radius_m, bits + coarser) < kHalfEquatorM) ++bits;
  const bool fits =
      GridAxis{kMaxLatitude, bits}.neighbors_reach(center.latitude, bounds.south, bounds.north) &&
      GridAxis{kMaxLongitude, bits}.neighbors_reach(center.longitude, bounds.west, bounds.east);
  return fits ? bits : std::max(bits - 1, 1);
}

// As Redis estimates them.
GeoBounds estimated_bounds(const GeoShape& shape) {
  const double north = latitude_reach(shape);
  const double east = shape.half_width * shape.unit_m / kEarthRadiusM /
                      std::cos((std::abs(shape.center.latitude) + north) * kRadiansPerDegree) /
                      kRadiansPerDegree;
  return bounds_around(shape.center, east, north);
}

int grid_bits_for(const GeoShape& shape) {
  const double width = shape.half_width;
  const double height = shape.half_height;
  const double radius_m =
      (shape.box ? std::sqrt(width * width + height * height) : width) * shape.unit_m;
  return grid_bits_around(shape.center, radius_m, estimated_bounds(shape));
}

int grid_bits_for_polygon(GeoPoint center, const GeoBounds& bounds) {
  double radius_m = 0;
  for (const double longitude : {bounds.west, bounds.east}) {
    for (const double latitude : {bounds.south, bounds.north}) {
      radius_m = std::max(radius_m, distance_m(center, {longitude, latitude}));
    }
  }
  // The ends of a strip around the earth are near each other, yet it would touch millions of cells.
  constexpr double kMostColumns = 8;
  const double share = (bounds.east - bounds.west) / (2 * kMaxLongitude);
  int bits = grid_bits_around(center, radius_m, bounds);
  while (std::ldexp(share, bits) > kMostColumns) --bits;
  return bits;
}

// A point is inside if a line from it to the east crosses an odd number of sides.
bool polygon_contains(const std::vector<GeoPoint>& corners, GeoPoint point) {
  bool inside = false;
  GeoPoint from = corners.back();
  for (const GeoPoint to : corners) {
    if ((from.latitude > point.latitude) != (to.latitude > point.latitude)) {
      const double crossing = to.longitude + (from.longitude - to.longitude) *
                                                 (point.latitude - to.latitude) /
                                                 (from.latitude - to.latitude);
      inside ^= point.longitude < crossing;
    }
    from = to;
  }
  return inside;
}

std::set<uint64_t> cells_touching(const GeoBounds& bounds, GridAxis columns, GridAxis rows) {
  const int64_t first_row = rows.part_of(std::max(bounds.south - kRoundingDegrees, -kMaxLatitude));
  const int64_t last_row = rows.part_of(std::min(bounds.north + kRoundingDegrees, kMaxLatitude));
  const int64_t first = columns.part_of(bounds.west - kRoundingDegrees);
  const int64_t last = columns.part_of(bounds.east + kRoundingDegrees);
  std::set<uint64_t> cells;
  for (int64_t row = first_row; row <= last_row; ++row) {
    for (int64_t column = first; column <= last; ++column) {
      cells.insert(grid_cell(columns.wrapped(column), row));
    }
    // Points at exactly 180° have a column of their own.
    if (first < 0 || last >= columns.parts()) cells.insert(grid_cell(columns.parts(), row));
  }
  return cells;
}

// The center's cell and its neighbors, in Redis's order.
constexpr std::pair<int, int> kEastAndNorth[] = {{0, 0}, {0, 1},  {0, -1}, {1, 0},  {-1, 0},
                                                 {1, 1}, {-1, 1}, {1, -1}, {-1, -1}};

ScoreRange range_of_cell(uint64_t cell, int bits) {
  const int shift = 2 * (kFinestGridBits - bits);
  return {static_cast<double>(cell << shift), static_cast<double>((cell + 1) << shift)};
}

}  // namespace

bool is_on_map(GeoPoint point) {
  return std::abs(point.longitude) <= kMaxLongitude && std::abs(point.latitude) <= kMaxLatitude;
}

std::optional<double> meters_per_unit(std::string_view unit) {
  constexpr std::pair<std::string_view, double> kMeters[] = {
      {"m", 1}, {"km", 1000}, {"ft", 0.3048}, {"mi", 1609.34}};
  for (const auto& [name, meters] : kMeters) {
    if (base::equal_ignoring_case(unit, name)) return meters;
  }
  return std::nullopt;
}

uint64_t score_of_point(GeoPoint point) { return finest_cell(point, kMaxLatitude); }

GeoPoint point_of_score(double score) {
  // Scores outside of 64 bits get what the conversion gives in Redis on x86-64.
  uint64_t cell = 0;
  if (score < 0) {
    cell = static_cast<uint64_t>(static_cast<int64_t>(std::max(score, -0x1p63)));
  } else if (score < 0x1p64) {
    cell = static_cast<uint64_t>(score);
  }
  return {GridAxis{kMaxLongitude, kFinestGridBits}.middle_of(even_bits(cell >> 1)),
          GridAxis{kMaxLatitude, kFinestGridBits}.middle_of(even_bits(cell))};
}

std::string geohash_text(GeoPoint point) {
  constexpr std::string_view kBase32 = "0123456789bcdefghjkmnpqrstuvwxyz";
  const uint64_t cell = finest_cell(point, 90);
  std::string text;
  for (int shift = 2 * kFinestGridBits - 5; shift >= 0; shift -= 5) {
    text += kBase32[cell >> shift & 31];
  }
  return text + '0';
}

double distance_m(GeoPoint from, GeoPoint to) {
  const double first = from.latitude * kRadiansPerDegree;
  const double second = to.latitude * kRadiansPerDegree;
  const double east =
      std::sin((to.longitude * kRadiansPerDegree - from.longitude * kRadiansPerDegree) / 2);
  if (east == 0) return kEarthRadiusM * std::abs(second - first);
  const double north = std::sin((second - first) / 2);
  const double haversine = north * north + std::cos(first) * std::cos(second) * east * east;
  return 2 * kEarthRadiusM * std::asin(std::sqrt(std::min(haversine, 1.0)));
}

GeoShape polygon_of(std::vector<GeoPoint> corners) {
  double x = 0, y = 0, z = 0;
  base::LongLoop loop;
  for (const GeoPoint corner : corners) {
    const double longitude = corner.longitude * kRadiansPerDegree;
    const double latitude = corner.latitude * kRadiansPerDegree;
    x += std::cos(latitude) * std::cos(longitude);
    y += std::cos(latitude) * std::sin(longitude);
    z += std::sin(latitude);
    loop.step();
  }
  return {.center = {std::atan2(y, x) / kRadiansPerDegree,
                     std::atan2(z, std::sqrt(x * x + y * y)) / kRadiansPerDegree},
          .corners = std::move(corners)};
}

bool GeoShape::contains(GeoPoint point) const {
  if (!corners.empty()) return polygon_contains(corners, point);
  if (!box) return distance_m(center, point) <= half_width * unit_m;
  const GeoPoint corner = {center.longitude, point.latitude};
  return distance_m(center, corner) <= half_height * unit_m &&
         distance_m(point, corner) <= half_width * unit_m;
}

ShapeFilter::ShapeFilter(const GeoShape& shape)
    : shape_(shape),
      east_(longitude_reach(shape) + kRoundingDegrees),
      north_(latitude_reach(shape) + kRoundingDegrees) {}

std::optional<double> ShapeFilter::distance_inside_m(GeoPoint point) const {
  if (shape_.corners.empty()) {
    const double east = std::abs(point.longitude - shape_.center.longitude);
    if (std::min(east, 2 * kMaxLongitude - east) > east_) return std::nullopt;
    if (std::abs(point.latitude - shape_.center.latitude) > north_) return std::nullopt;
  }
  const bool circle = shape_.corners.empty() && !shape_.box;
  if (!circle && !shape_.contains(point)) return std::nullopt;
  const double distance = distance_m(shape_.center, point);
  if (circle && distance > shape_.half_width * shape_.unit_m) return std::nullopt;
  return distance;
}

std::vector<ScoreRange> ranges_covering(const GeoShape& shape) {
  const bool polygon = !shape.corners.empty();
  const GeoBounds bounds =
      polygon ? bounds_of_corners(shape.corners)
              : bounds_around(shape.center, longitude_reach(shape), latitude_reach(shape));
  const int bits = polygon ? grid_bits_for_polygon(shape.center, bounds) : grid_bits_for(shape);
  const GridAxis columns = {kMaxLongitude, bits};
  const GridAxis rows = {kMaxLatitude, bits};
  std::vector<ScoreRange> ranges;
  // Redis looks at the center's cell and its neighbors. Near the poles that is not always enough.
  std::set<uint64_t> cells = cells_touching(bounds, columns, rows);
  for (const auto& [east, north] : kEastAndNorth) {
    const uint64_t cell = grid_cell(columns.neighbor(shape.center.longitude, east),
                                    rows.neighbor(shape.center.latitude, north));
    if (cells.erase(cell) != 0) ranges.push_back(range_of_cell(cell, bits));
  }
  for (const uint64_t cell : cells) ranges.push_back(range_of_cell(cell, bits));
  return ranges;
}

std::vector<ScoreRange> ranges_that_redis_searches(const GeoShape& shape) {
  const bool polygon = !shape.corners.empty();
  const GeoBounds bounds = polygon ? bounds_of_corners(shape.corners) : estimated_bounds(shape);
  const int bits = polygon ? grid_bits_for_polygon(shape.center, bounds) : grid_bits_for(shape);
  const GridAxis columns = {kMaxLongitude, bits};
  const GridAxis rows = {kMaxLatitude, bits};
  // It skips a neighbor if the center's own cell reaches beyond the bounds on that side.
  const auto skips = [bits](GridAxis axis, double degrees, int direction, double low, double high) {
    const int64_t part = axis.part_of(degrees);
    return bits >= 2 && ((direction < 0 && axis.begin_of(part) < low) ||
                         (direction > 0 && axis.begin_of(part + 1) > high));
  };
  const auto [longitude, latitude] = shape.center;
  std::vector<ScoreRange> ranges;
  std::set<uint64_t> seen;
  for (const auto& [east, north] : kEastAndNorth) {
    if (skips(columns, longitude, east, bounds.west, bounds.east) ||
        skips(rows, latitude, north, bounds.south, bounds.north)) {
      continue;
    }
    const uint64_t cell =
        grid_cell(columns.neighbor(longitude, east), rows.neighbor(latitude, north));
    if (seen.insert(cell).second) ranges.push_back(range_of_cell(cell, bits));
  }
  return ranges;
}

}  // namespace kvorum::storage
