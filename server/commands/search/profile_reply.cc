#include "server/commands/search/profile_reply.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "base/long_work.h"
#include "base/text.h"
#include "server/commands/search/reply_map.h"
#include "server/engine/session/session.h"
#include "storage/search/errors.h"
#include "storage/search/explanation.h"

namespace kvorum::server {
namespace {

using search::Query;
using ProfiledPart = search::Profile::Part;

// Redis's names, in the order of Query::Kind.
constexpr std::string_view kIteratorTypes[] = {
    "EMPTY", "WILDCARD", "INTERSECT", "UNION",   "NOT",     "OPTIONAL", "TEXT",
    "TAG",   "NUMERIC",  "GEO",       "MISSING", "ID-LIST", "VECTOR"};

double in_milliseconds(int64_t us) { return static_cast<double>(us) / 1000; }

std::string subject_of(const Query& query) {
  using enum Query::Kind;
  if (query.kind == kNumber || query.kind == kCircle || query.kind == kMissing)
    return describe_condition(query);
  std::string terms;
  for (const search::TermPattern& term : query.terms) {
    if (terms.size() != search::excerpt(terms).size()) return terms + "|...";
    terms += base::concat(terms.empty() ? "" : "|", search::excerpt(describe(term)));
  }
  return terms;
}

void reply_part(resp::ReplyWriter& reply, const ProfiledPart& part, base::LongLoop& loop) {
  const Query& query = part.query;
  loop.step(16);
  ReplyMap map(reply);
  map.text("Type", kIteratorTypes[static_cast<size_t>(query.kind)]);
  if (const std::string subject = subject_of(query); !subject.empty()) map.text("Term", subject);
  map.real("Time", in_milliseconds(part.us));
  map.count("Counter", part.judged);
  map.count("Size", part.estimate);
  if (std::ranges::any_of(query.terms, &search::TermPattern::is_expanded))
    map.count("Expansions", part.expanded_terms);
  if (part.parts.empty()) return;
  const bool has_one = query.kind == Query::Kind::kNot || query.kind == Query::Kind::kOptional;
  map.add(has_one ? "Child iterator" : "Child iterators");
  if (!has_one) reply.array(part.parts.size());
  for (const ProfiledPart& each : part.parts) reply_part(reply, each, loop);
}

void reply_stage(resp::ReplyWriter& reply, std::string_view name, int64_t us, uint64_t count) {
  ReplyMap map(reply);
  map.text("Type", name);
  map.real("Time", in_milliseconds(us));
  map.count("Counter", count);
}

void add_tree(ReplyMap& map, const ProfiledPart& root) {
  resp::ReplyWriter& reply = map.add("Iterators profile");
  base::LongLoop loop;
  if (root.nearest == nullptr) return reply_part(reply, root, loop);
  ReplyMap nearest(reply);
  nearest.text("Type", "VECTOR");
  nearest.text("Term", base::concat("KNN ", root.nearest->count, " @", root.nearest->field->name));
  reply_part(nearest.add("Child iterator"), root, loop);
}

void add_total(ReplyMap& map, const ProfileTotals& totals) {
  map.real("Total profile time", in_milliseconds(totals.patterns_us + totals.search_us));
  map.text("Warning", "None");
}

void add_stages(ReplyMap& map, const search::Profile& profile, const ProfileTotals& totals) {
  ProfiledPart all{profile.queries().front().query};
  for (const ProfiledPart& each : profile.queries()) {
    all.us += each.us;
    all.judged += each.judged;
    all.expanded_terms += each.expanded_terms;
  }
  resp::ReplyWriter& reply = map.add("Result processors profile");
  reply.array(3);
  reply_stage(reply, "Patterns", totals.patterns_us, all.expanded_terms);
  reply_stage(reply, "Index", all.us, all.judged);
  reply_stage(reply, "Rows", std::max<int64_t>(totals.search_us - all.us, 0), totals.rows);
}

}  // namespace

void reply_profile_of_shard(resp::ReplyWriter& reply, const search::Profile& profile,
                            const ProfileTotals& totals) {
  ReplyMap map(reply);
  if (profile.queries().size() == 1) {
    add_total(map, totals);
    add_tree(map, profile.queries().front());
    return add_stages(map, profile, totals);
  }
  for (const ProfiledPart& root : profile.queries()) {
    ReplyMap side(map.add(&root == &profile.queries().front() ? "SEARCH" : "VSIM"));
    add_tree(side, root);
  }
}

// As in Redis, the totals of FT.HYBRID's two searches are those of the coordinator.
void reply_profile(resp::ReplyWriter& reply, const search::Profile& profile,
                   const ProfileTotals& totals) {
  ReplyMap map(reply);
  map.add("Shards").array(1);
  reply_profile_of_shard(reply, profile, totals);
  ReplyMap coordinator(map.add("Coordinator"));
  if (profile.queries().size() == 1) return;
  add_total(coordinator, totals);
  add_stages(coordinator, profile, totals);
}

void reply_merged_profile(CommandContext& context, std::span<const std::string_view> shards,
                          const ProfileTotals& totals) {
  ReplyMap map(context.reply);
  map.add("Shards").array(shards.size());
  for (const std::string_view each : shards) context.session.output.buffer() += each;
  ReplyMap coordinator(map.add("Coordinator"));
  add_total(coordinator, totals);
  coordinator.add("Result processors profile").array(1);
  reply_stage(context.reply, "Rows", totals.search_us, totals.rows);
}

}  // namespace kvorum::server
