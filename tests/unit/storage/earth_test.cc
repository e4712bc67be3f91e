// The ranges that a search looks at, against a test of every point. Replies are in golden/geo.txt.
#include "storage/values/earth.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <vector>

#include "tests/support/random.h"

namespace kvorum::storage {
namespace {

class GeoCoverTest : public testing::Test {
 protected:
  double up_to(double limit) {
    return limit * static_cast<double>(random_.between(-1'000'000, 1'000'000)) / 1e6;
  }

  GeoPoint near(GeoPoint point, double degrees) {
    const double longitude = std::remainder(point.longitude + up_to(10 * degrees), 360);
    return {random_.one_in(10) ? point.longitude : longitude,
            std::clamp(point.latitude + up_to(degrees), -kMaxLatitude, kMaxLatitude)};
  }

  // Shapes of about `size_m` near `place`: each point in one lies in exactly one of its ranges.
  void check_shapes(GeoPoint place, double size_m) {
    const double degrees = std::min(size_m / 100'000, 90.0);
    int inside = 0;
    for (int i = 0; i < 100; ++i) {
      GeoShape shape = {.center = near(place, degrees / 2), .box = random_.one_in(2)};
      shape.half_width = size_m + up_to(size_m);
      shape.half_height = shape.box ? size_m + up_to(size_m) : shape.half_width;
      const std::vector<ScoreRange> ranges = ranges_covering(shape);
      ASSERT_LE(ranges.size(), 36u);
      for (int j = 0; j < 200; ++j) {
        const auto score = static_cast<double>(score_of_point(near(place, 2 * degrees)));
        const GeoPoint point = point_of_score(score);
        ASSERT_EQ(ShapeFilter(shape).distance_inside_m(point).has_value(), shape.contains(point));
        if (!shape.contains(point)) continue;
        ++inside;
        const auto holds = [score](ScoreRange each) {
          return each.first <= score && score < each.end;
        };
        ASSERT_EQ(std::count_if(ranges.begin(), ranges.end(), holds), 1)
            << point.longitude << "," << point.latitude << " in " << shape.half_width << " by "
            << shape.half_height << " m at " << shape.center.longitude << ","
            << shape.center.latitude;
      }
    }
    EXPECT_GT(inside, 100);
  }

  simulation::Random random_{1};
};

TEST_F(GeoCoverTest, NoPointIsMissedNearThePoles) {
  for (const double latitude : {85.05, -85.05, 79.0, -66.0}) {
    for (const double size_m : {10.0, 5e4, 4e5, 1.2e6}) check_shapes({20, latitude}, size_m);
  }
}

TEST_F(GeoCoverTest, NoPointIsMissedInLargeShapes) {
  for (const double size_m : {2e6, 5e6, 2e7, 1e300}) check_shapes({-70, 40}, size_m);
}

TEST_F(GeoCoverTest, NoPointIsMissedAcross180Degrees) {
  for (const GeoPoint place : {GeoPoint{180, 0}, {-180, -50}, {180, kMaxLatitude}}) {
    for (const double size_m : {0.5, 1e3, 1e6}) check_shapes(place, size_m);
  }
}

TEST_F(GeoCoverTest, EachPointOfAPolygonLiesInOneRange) {
  int inside = 0;
  for (int i = 0; i < 400; ++i) {
    const GeoPoint place = {up_to(kMaxLongitude), up_to(kMaxLatitude)};
    const double degrees = std::ldexp(90, -(i % 20));
    const GeoShape shape = polygon_of(
        {near(place, degrees), near(place, degrees), near(place, degrees), near(place, degrees)});
    const std::vector<ScoreRange> ranges = ranges_covering(shape);
    for (int j = 0; j < 50; ++j) {
      const auto score = static_cast<double>(score_of_point(near(place, degrees)));
      if (!shape.contains(point_of_score(score))) continue;
      ++inside;
      const auto has_it = [&](ScoreRange range) {
        return range.first <= score && score < range.end;
      };
      ASSERT_EQ(std::count_if(ranges.begin(), ranges.end(), has_it), 1) << i;
    }
  }
  EXPECT_GT(inside, 1000);
}

TEST_F(GeoCoverTest, StripAroundTheEarthHasFewRanges) {
  const GeoShape strip = polygon_of({{-180, 0}, {180, 0}, {180, 1e-5}, {-180, 1e-5}});
  EXPECT_TRUE(strip.contains({20, 5e-6}));
  EXPECT_LT(ranges_covering(strip).size(), 40U);
}

}  // namespace
}  // namespace kvorum::storage
