// Positions on the earth as scores of a sorted set. The map is a grid of 2^26 columns and rows; a
// score has the bits of both numbers in turn, so every cell of a coarser grid is a range of scores.
// Constants and the order of floating-point operations are those that give Redis's replies to the
// last digit. Pure functions, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kvorum::storage {

inline constexpr double kMaxLongitude = 180;
inline constexpr double kMaxLatitude = 85.05112878;  // where a square Mercator map ends

// In degrees, within the limits above.
struct GeoPoint {
  double longitude = 0;
  double latitude = 0;
};

[[nodiscard]] bool is_on_map(GeoPoint point);
// For m, km, ft and mi, in any case.
[[nodiscard]] std::optional<double> meters_per_unit(std::string_view unit);

[[nodiscard]] uint64_t score_of_point(GeoPoint point);
// The middle of the score's cell. Any score gives a point: ZADD may have written it.
[[nodiscard]] GeoPoint point_of_score(double score);
// Eleven characters of the standard geohash, whose map reaches to the poles.
[[nodiscard]] std::string geohash_text(GeoPoint point);
// On a sphere.
[[nodiscard]] double distance_m(GeoPoint from, GeoPoint to);

// A circle, a box or a polygon. The width of a box is measured at the latitude of the point in
// question. The sides of a polygon are straight in degrees, so none crosses the date line.
struct GeoShape {
  GeoPoint center = {};
  bool box = false;
  double half_width = 0;  // of a circle, both are the radius
  double half_height = 0;
  double unit_m = 1;
  std::vector<GeoPoint> corners = {};  // of a polygon, which has no width or height

  [[nodiscard]] bool contains(GeoPoint point) const;
};
// Its center is the mean of the corners on the sphere, and may lie beyond kMaxLatitude.
[[nodiscard]] GeoShape polygon_of(std::vector<GeoPoint> corners);

// Tests many points against one shape. Most of those outside cost no trigonometry.
class ShapeFilter {
 public:
  explicit ShapeFilter(const GeoShape& shape);
  // The distance from the center, or nullopt if the shape does not contain the point.
  [[nodiscard]] std::optional<double> distance_inside_m(GeoPoint point) const;

 private:
  const GeoShape& shape_;
  const double east_, north_;  // a circle or box reaches at most so many degrees from its center
};

struct ScoreRange {
  double first = 0;
  double end = 0;  // not part of it
};
// A few disjoint ranges that hold every point of the shape, in the order in which Redis answers.
[[nodiscard]] std::vector<ScoreRange> ranges_covering(const GeoShape& shape);
// The ranges in which Redis looks. They miss points near the poles and the edges of the map.
[[nodiscard]] std::vector<ScoreRange> ranges_that_redis_searches(const GeoShape& shape);

}  // namespace kvorum::storage
