#include "tests/simulation/regions/agreement.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

namespace kvorum::simulation {

namespace {

// Empty records of some seconds, and the segments that they lie in.
uint64_t backlog_at_rest_bytes(const RegionPlan& plan) {
  return 128 * plan.world.sector_bytes + 2 * plan.world.segment_bytes;
}

std::vector<Site*> remaining_sites(Federation& federation) {
  std::vector<Site*> sites;
  for (Site& site : federation.sites()) {
    if (site.started() && !site.leaves) sites.push_back(&site);
  }
  return sites;
}

std::string unrest_in_figures(const server::RegionFigures& figures, const RegionPlan& plan) {
  if (figures.state != "member") return "is " + figures.state;
  if (figures.differing_keys != 0) return "has found keys that differ";
  if (!figures.alarms.empty()) return "has the alarm: " + figures.alarms.front();
  for (const server::OtherRegionFigures& other : figures.others) {
    if (other.state != "member") return base::concat("says that ", other.name, " is ", other.state);
    if (other.link == "down") return "has no way to " + other.name;
  }
  if (figures.merging) return "is merging";
  if (figures.bases != 0) return base::concat("has ", figures.bases, " bases");
  if (figures.history_bytes != 0)
    return base::concat("has ", figures.history_bytes, " B of history");
  if (figures.backlog_bytes <= backlog_at_rest_bytes(plan)) return {};
  return base::concat("has a backlog of ", figures.backlog_bytes, " bytes");
}

std::string unrest_in_contents(const Site& site, const Site& first, int64_t now_ms) {
  const storage::ModelContents& contents = site.log().contents();
  for (size_t database = 0; database < storage::kLowDatabases; ++database) {
    const std::string text = first_difference(contents[database], first.log().contents()[database]);
    if (!text.empty()) {
      return base::concat("differs from ", first.name(), ": in database ", database, " ", text);
    }
    for (const auto& [key, entry] : contents[database]) {
      if (entry.expiry_ms == 0 || entry.expiry_ms > now_ms) continue;
      return base::concat("has not freed the due key ", key, " of database ", database);
    }
  }
  for (size_t table = storage::kFirstBaseTable; table < storage::kEndOfTables; ++table) {
    if (!contents[table].empty()) return "has bases in its tables";
  }
  if (site.log().table().homes != first.log().table().homes) return "knows other homes";
  return {};
}

// Why the regions are not at rest; empty: they are.
std::string unrest_of(Federation& federation) {
  const std::vector<Site*> sites = remaining_sites(federation);
  for (const Site* site : sites) {
    const auto figures = site->figures();
    std::string text = "has no leader, or is no region";
    if (figures.has_value()) text = unrest_in_figures(*figures, federation.plan());
    if (text.empty() && figures->others.size() + 1 != sites.size()) {
      text = base::concat("knows ", figures->others.size(), " other regions");
    }
    if (text.empty()) text = unrest_in_contents(*site, *sites[0], federation.world().unix_ms());
    if (text.empty() && !site->nodes_are_checked()) text = "has a node that does not catch up";
    if (!text.empty()) return base::concat("region ", site->name(), " ", text);
  }
  return {};
}

// Changes with every record that is not empty.
size_t item_bytes_of(const RecordBook& book) {
  size_t bytes = 0;
  for (const auto& each : book.records) bytes += each.second.items.size();
  return bytes;
}

const resp::Reply& conflict_field(const resp::Reply& map, std::string_view name) {
  static const resp::Reply kMissing;
  for (size_t i = 0; i + 1 < map.elements.size(); i += 2) {
    if (map.elements[i].text == name) return map.elements[i + 1];
  }
  return kMissing;
}

// "milliseconds-counter"
storage::Hlc hlc_in(const std::string& text) {
  const auto ms = base::parse_integer<uint64_t>(text.substr(0, text.find('-')));
  const auto counter = base::parse_integer<uint64_t>(text.substr(text.find('-') + 1));
  return storage::Hlc{ms.value_or(0) << storage::kHlcLogicBits | counter.value_or(0)};
}

ListedConflict read_conflict(Federation& federation, const resp::Reply& map) {
  const auto stamp = [&](std::string_view name, std::string_view number) {
    for (const Site& site : federation.sites()) {
      if (site.name() != conflict_field(map, name).text) continue;
      return storage::RegionStamp{hlc_in(conflict_field(map, number).text),
                                  site.log().table().self};
    }
    return storage::RegionStamp{};
  };
  ListedConflict conflict;
  conflict.place.database = static_cast<int>(conflict_field(map, "database").integer);
  conflict.place.key = conflict_field(map, "key").text;
  const resp::Reply& element = conflict_field(map, "element");
  if (element.type != resp::Reply::Type::kNull) conflict.place.element = element.text;
  conflict.loser = stamp("region", "stamp");
  conflict.winner = stamp("winner", "winner-stamp");
  const bool refused = conflict.winner == storage::RegionStamp{};
  const char* const if_accepted = conflict.winner < conflict.loser ? "rebased" : "overwritten";
  if (conflict_field(map, "reason").text != (refused ? "refused" : if_accepted)) {
    federation.world().fail(describe(conflict), " has the wrong reason");
  }
  return conflict;
}

struct RegionAnswers {
  std::string digest;
  std::multiset<ListedConflict> conflicts;
  uint64_t counted_conflicts = 0;
};

RegionAnswers answers_of(Federation& federation, Site& site) {
  const auto ask = [&](std::string_view command) {
    const std::optional<resp::Reply> reply = federation.insist(site, words_of(command));
    const resp::Reply* got = reply.has_value() ? &*reply : nullptr;
    if (fate_of(got) == Fate::kDone) return *reply;
    federation.world().fail("region ", site.name(), " answers ", command, " with ",
                            reply_text(got));
    return resp::Reply();
  };
  RegionAnswers answers;
  answers.digest = ask("REGION DIGEST").text;
  const resp::Reply conflicts = ask("REGION CONFLICTS COUNT 100000");
  for (const resp::Reply& map : conflicts.elements) {
    answers.conflicts.insert(read_conflict(federation, map));
  }
  answers.counted_conflicts = site.figures().value_or(server::RegionFigures()).conflicts;
  return answers;
}

void judge_conflicts(Federation& federation, const std::multiset<ListedConflict>& listed) {
  World& world = federation.world();
  for (const ListedConflict& conflict : listed) {
    const bool refused = conflict.winner == storage::RegionStamp{};
    const Site* loser = federation.find(conflict.loser.region);
    const std::string objection =
        loser == nullptr ? "no such region" : loser->log().conflicts().objection(conflict);
    if (!objection.empty()) world.fail(describe(conflict), " is none: ", objection);
    if (!refused && listed.count(conflict) > 1) world.fail(describe(conflict), " is listed twice");
    federation.count(refused ? "conflict: refused" : "conflict: overwritten");
  }
  for (const Site* site : remaining_sites(federation)) {
    for (const ListedConflict& conflict : site->log().conflicts().required()) {
      if (!listed.contains(conflict)) world.fail(describe(conflict), " is not listed");
      federation.count("conflict: required");
    }
  }
}

void judge_answers(Federation& federation, const std::vector<RegionAnswers>& all) {
  World& world = federation.world();
  // Large values push older conflicts out of the list, in each region's own order.
  const bool whole_lists = federation.plan().huge_values == 0;
  for (const RegionAnswers& answers : all) {
    if (answers.digest != all[0].digest || answers.digest.size() != 16) {
      world.fail("equal regions have the digests ", all[0].digest, " and ", answers.digest);
    }
    if (answers.counted_conflicts != all[0].counted_conflicts) {
      world.fail("regions count ", all[0].counted_conflicts, " and ", answers.counted_conflicts,
                 " conflicts");
    }
    if (answers.conflicts.size() != answers.counted_conflicts) {
      if (!whole_lists) return;
      world.fail("a region lists ", answers.conflicts.size(), " of its ", answers.counted_conflicts,
                 " conflicts");
    }
    if (answers.conflicts != all[0].conflicts) world.fail("regions list different conflicts");
  }
  judge_conflicts(federation, all[0].conflicts);
}

}  // namespace

void demand_agreement(Federation& federation) {
  World& world = federation.world();
  const int64_t end_us = world.now_us() + federation.plan().world.heal_us;
  const std::vector<Site*> sites = remaining_sites(federation);
  for (Site* site : sites) site->distrust_nodes();
  while (!world.verdict.failed()) {
    const auto at_rest = [&] { return unrest_of(federation).empty(); };
    if (!federation.run_until(at_rest, end_us - world.now_us(), /*poll_us=*/200'000)) {
      return world.fail("healed, and still ", unrest_of(federation));
    }
    const size_t before = item_bytes_of(federation.book());
    std::vector<RegionAnswers> answers;
    answers.reserve(sites.size());
    for (Site* site : sites) answers.push_back(answers_of(federation, *site));
    // A key or a field has expired between the questions.
    if (item_bytes_of(federation.book()) != before) continue;
    for (Site* site : sites) site->log().check_contents();
    return judge_answers(federation, answers);
  }
}

}  // namespace kvorum::simulation
