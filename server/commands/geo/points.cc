// Commands that set and read the positions of named members.
#include "server/commands/geo/points.h"

#include <cmath>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "base/long_work.h"
#include "server/commands/collections.h"
#include "server/commands/geo/handlers.h"
#include "server/commands/sorted_set/handlers.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

using storage::Entry;
using storage::ValueType;

namespace {

// GEOPOS and GEOHASH.
template <typename Reply>
void reply_for_each_point(CommandContext& context, Reply reply) {
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kRead);
  if (refuse_other_type(context, entry, ValueType::kSortedSet)) return;
  context.reply.array(context.arguments.size() - 2);
  base::LongLoop loop;
  for (const std::string_view member : context.arguments.subspan(2)) {
    reply(point_of_member(context, entry, member));
    loop.step();
  }
}

}  // namespace

bool read_point(CommandContext& context, resp::Arguments words, GeoPoint& point) {
  if (!read_double(context, words[0], point.longitude) ||
      !read_double(context, words[1], point.latitude)) {
    return false;
  }
  if (is_on_map(point)) return true;
  return fail_with(
      context, base::concat("ERR invalid longitude,latitude pair ", std::to_string(point.longitude),
                            ",", std::to_string(point.latitude)));
}

bool read_distance_unit(CommandContext& context, std::string_view word, double& unit_m) {
  if (const std::optional<double> meters = storage::meters_per_unit(word)) {
    unit_m = *meters;
    return true;
  }
  return fail_with(context, "ERR unsupported unit provided. please use M, KM, FT, MI");
}

std::optional<GeoPoint> point_of_member(const CommandContext& context, const Entry* entry,
                                        std::string_view member) {
  const auto place = elements_by_name(context, entry, ValueType::kSortedSet).find(member);
  return place.at_end() ? std::nullopt : std::optional(storage::point_of_score(place.row().score));
}

void reply_point(CommandContext& context, GeoPoint point) {
  context.reply.array(2);
  context.reply.printed_real(text_for_people(point.longitude));
  context.reply.printed_real(text_for_people(point.latitude));
}

void reply_distance(CommandContext& context, double distance) {
  constexpr int kScale = 10'000;
  const int64_t scaled = std::llrint(distance * kScale);
  const std::string decimals = std::to_string(kScale + scaled % kScale).substr(1);
  context.reply.bulk(base::concat(scaled / kScale, ".", decimals));
}

// GEOADD key [NX | XX] [CH] longitude latitude member [longitude latitude member ...]
// It is ZADD with a score in the place of each point.
void geoadd_command(CommandContext& context) {
  std::vector<std::string_view> words = {context.arguments[0], context.arguments[1]};
  resp::Arguments rest = context.arguments.subspan(2);
  bool only_new = false;
  bool only_present = false;
  for (; !rest.empty(); rest = rest.subspan(1)) {
    if (is_word(rest[0], "NX")) {
      only_new = true;
    } else if (is_word(rest[0], "XX")) {
      only_present = true;
    } else if (!is_word(rest[0], "CH")) {
      break;
    }
    words.push_back(rest[0]);
  }
  if (rest.size() % 3 != 0 || (only_new && only_present)) return context.reply.error(kSyntaxError);
  std::deque<std::string> scores;
  for (base::LongLoop loop; !rest.empty(); rest = rest.subspan(3), loop.step()) {
    GeoPoint point;
    if (!read_point(context, rest, point)) return;
    words.push_back(scores.emplace_back(std::to_string(score_of_point(point))));
    words.push_back(rest[2]);
  }
  CommandContext as_zadd = context;
  as_zadd.arguments = words;
  zadd_command(as_zadd);
}

// GEODIST key member1 member2 [M | KM | FT | MI]
void geodist_command(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  if (arguments.size() > 5) return context.reply.error(kSyntaxError);
  double unit_m = 1;
  if (arguments.size() == 5 && !read_distance_unit(context, arguments[4], unit_m)) return;
  const Entry* entry = context.keys.lookup(arguments[1], Lookup::kRead);
  if (refuse_other_type(context, entry, ValueType::kSortedSet)) return;
  const auto from = point_of_member(context, entry, arguments[2]);
  const auto to = point_of_member(context, entry, arguments[3]);
  if (!from || !to) return context.reply.null();
  reply_distance(context, distance_m(*from, *to) / unit_m);
}

// GEOHASH key [member ...]
void geohash_command(CommandContext& context) {
  reply_for_each_point(context, [&context](const std::optional<GeoPoint>& point) {
    point ? context.reply.bulk(geohash_text(*point)) : context.reply.null();
  });
}

// GEOPOS key [member ...]
void geopos_command(CommandContext& context) {
  reply_for_each_point(context, [&context](const std::optional<GeoPoint>& point) {
    point ? reply_point(context, *point) : context.reply.null_array();
  });
}

}  // namespace kvorum::server
