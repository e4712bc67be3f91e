// Random queries on randomly changing keys, against a model that looks at every key.
#include <functional>
#include <map>

#include "storage/search/scoring.h"
#include "storage/values/earth.h"
#include "tests/support/random.h"
#include "tests/unit/node/search/search_fixture.h"

namespace kvorum::server {
namespace {

struct ModelKey {
  std::vector<std::string> title, body, tags;
  std::optional<int64_t> number;
  std::optional<storage::GeoPoint> place;
  bool broken = false;  // it has a text in place of its number
  int64_t written = 0;
};

struct ModelQuery {
  std::string text;
  std::function<bool(const ModelKey&)> matches;
};

constexpr const char* kModelWords[] = {"walk", "walks", "walking", "wall",  "tall",
                                       "talk", "red",   "redder",  "bread", "oak"};

std::string joined(const std::vector<std::string>& parts, std::string_view between) {
  std::string text;
  for (const std::string& part : parts) text += base::concat(text.empty() ? "" : between, part);
  return text;
}

size_t edit_distance(std::string_view a, std::string_view b) {
  if (a.empty() || b.empty()) return a.size() + b.size();
  if (a[0] == b[0]) return edit_distance(a.substr(1), b.substr(1));
  return 1 + std::min({edit_distance(a.substr(1), b), edit_distance(a, b.substr(1)),
                       edit_distance(a.substr(1), b.substr(1))});
}

// The parameter is the seed. Odd ones use documents.
class SearchModel : public SearchFixture, public testing::WithParamInterface<uint64_t> {
 protected:
  bool of_documents() const { return GetParam() % 2 == 1; }

  void create() {
    const std::string from = of_documents() ? "$." : "";
    check(base::concat("FT.CREATE i ON ", of_documents() ? "JSON" : "HASH", " PREFIX 1 k SCHEMA ",
                       from, "title AS title TEXT ", from, "body AS body TEXT NOSTEM ", from,
                       "t AS t TAG SEPARATOR , INDEXMISSING ", from, "n AS n NUMERIC ", from,
                       "g AS g GEO -> +OK"));
  }

  std::string word() { return random_.pick(kModelWords); }
  // Few are common, and most are rare.
  std::string tag() { return base::concat("tag", random_.below(random_.one_in(2) ? 3 : 300)); }
  storage::GeoPoint point() {
    return {static_cast<double>(random_.between(-180, 180)),
            static_cast<double>(random_.between(-85, 85))};
  }

  ModelKey draw_key() {
    ModelKey key;
    for (uint64_t i = random_.below(4); i > 0; --i) key.title.push_back(word());
    for (uint64_t i = random_.below(7); i > 0; --i) key.body.push_back(word());
    for (uint64_t i = random_.below(4); i > 0; --i) key.tags.push_back(tag());
    if (!random_.one_in(5)) key.number = random_.between(-50, 50);
    if (random_.one_in(2)) key.place = point();
    key.broken = !key.number && random_.one_in(4);
    return key;
  }

  void write(const std::string& name, ModelKey key) {
    std::map<std::string, std::string> fields = {{"title", joined(key.title, " ")},
                                                 {"body", joined(key.body, ", the ")}};
    if (!key.tags.empty()) fields["t"] = joined(key.tags, " , ");
    if (key.number || key.broken) fields["n"] = key.number ? std::to_string(*key.number) : "x";
    if (key.place) {
      fields["g"] = base::concat(std::to_string(key.place->longitude), ",",
                                 std::to_string(key.place->latitude));
    }
    Words hash = {"HSET", name}, members;
    for (const auto& [field, value] : fields) {
      hash.insert(hash.end(), {field, value});
      const std::string_view quote = field == "n" && key.number ? "" : "\"";
      members.push_back(base::concat("\"", field, "\":", quote, value, quote));
    }
    // Without a tick between these two, the index sees one change.
    execute(*client, {"DEL", name});
    run(of_documents() ? Words{"JSON.SET", name, "$", "{" + joined(members, ",") + "}"} : hash);
    key.written = ++writes_;
    keys_[name] = std::move(key);
  }

  void change_a_key() {
    const std::string name = base::concat("k", random_.below(500));
    const auto old = keys_.find(name);
    if (old == keys_.end() || random_.one_in(3)) return write(name, draw_key());
    ModelKey key = old->second;
    if (random_.one_in(3)) {
      run({"DEL", name});
      keys_.erase(old);
    } else if (random_.one_in(4)) {
      const std::string other = base::concat("k", 500 + random_.below(20));
      run({"RENAME", name, other});
      keys_.erase(old);
      key.written = ++writes_;
      keys_[other] = key;
    } else {
      random_.one_in(2) ? key.body.push_back(word()) : void(key.number = random_.between(-50, 50));
      write(name, key);
    }
  }

  // `fits(word, is_stemmed)`
  ModelQuery in_text(const std::string& text, std::function<bool(const std::string&, bool)> fits) {
    const uint64_t where = random_.below(3);
    const char* const fields[] = {"", "@title:", "@body:"};
    return {fields[where] + text, [=](const ModelKey& key) {
              const auto in_title = [&](const std::string& each) { return fits(each, true); };
              const auto in_body = [&](const std::string& each) { return fits(each, false); };
              return (where != 2 && std::ranges::any_of(key.title, in_title)) ||
                     (where != 1 && std::ranges::any_of(key.body, in_body));
            }};
  }

  ModelQuery draw_text() {
    const std::string one = word(), two = word(), part = one.substr(random_.below(2), 2);
    switch (random_.below(6)) {
      case 0:
        return in_text(part + "*", [=](const auto& each, bool) { return each.starts_with(part); });
      case 1:
        return in_text("*" + part + "*",
                       [=](const auto& each, bool) { return each.find(part) != each.npos; });
      case 2:
        return in_text("%" + one + "%",
                       [=](const auto& each, bool) { return edit_distance(each, one) <= 1; });
      case 3:
        return {base::concat("\"", one, " ", two, "\""), [=](const ModelKey& key) {
                  const Words phrase = {one, two};
                  Words text = key.title;
                  text.insert(text.end(), key.body.begin(), key.body.end());
                  return std::search(text.begin(), text.end(), phrase.begin(), phrase.end()) !=
                         text.end();
                }};
      default:
        return in_text(one, [=](const std::string& each, bool is_stemmed) {
          return each == one || (is_stemmed && each.starts_with("walk") && one.starts_with("walk"));
        });
    }
  }

  ModelQuery draw_leaf() {
    const int64_t low = random_.between(-55, 55), high = low + random_.between(0, 40);
    const std::string one = tag(), prefix = tag();
    const storage::GeoPoint center = point();
    const int64_t km = random_.between(1, 15'000);
    switch (random_.below(8)) {
      case 0:
        return {base::concat("@n:[(", low, " ", high, "]"), [=](const ModelKey& key) {
                  return key.number && *key.number > low && *key.number <= high;
                }};
      case 1:
        return {"@t:{" + one + "}",
                [=](const ModelKey& key) { return std::ranges::count(key.tags, one) != 0; }};
      case 2:
        return {base::concat("@t:{", one, "|", prefix, "*}"), [=](const ModelKey& key) {
                  return std::ranges::any_of(key.tags, [&](const std::string& each) {
                    return each == one || each.starts_with(prefix);
                  });
                }};
      case 3:
        return {"ismissing(@t)", [](const ModelKey& key) { return key.tags.empty(); }};
      case 4:
        return {base::concat("@g:[", std::to_string(center.longitude), " ",
                             std::to_string(center.latitude), " ", km, " km]"),
                [=](const ModelKey& key) {
                  return key.place &&
                         distance_m(center, storage::point_of_score(
                                                static_cast<double>(score_of_point(*key.place)))) <=
                             1000 * static_cast<double>(km);
                }};
      default:
        return draw_text();
    }
  }

  ModelQuery draw_query(int depth) {
    if (depth == 0 || random_.one_in(4)) return draw_leaf();
    const ModelQuery a = draw_query(depth - 1), b = draw_query(depth - 1);
    switch (random_.below(6)) {
      case 0:
        return {"-(" + a.text + ")", [=](const ModelKey& key) { return !a.matches(key); }};
      case 1:
        return {base::concat("(", a.text, ") ~(", b.text, ")"), a.matches};
      case 2:
      case 3:
        return {base::concat("(", a.text, ") (", b.text, ")"),
                [=](const ModelKey& key) { return a.matches(key) && b.matches(key); }};
      default:
        return {base::concat("(", a.text, ")|(", b.text, ")"),
                [=](const ModelKey& key) { return a.matches(key) || b.matches(key); }};
    }
  }

  void compare(const ModelQuery& query) {
    Words names;
    for (const auto& [name, key] : keys_) {
      if (query.matches(key)) names.push_back(name);
    }
    ASSERT_EQ(find_set(query.text), joined(names, " ")) << query.text;
    std::ranges::sort(names, {}, [&](const std::string& name) {
      const ModelKey& key = keys_[name];
      return std::tuple(!key.number, -key.number.value_or(0), -key.written);
    });
    ASSERT_EQ(find(query.text, "DIALECT 2 SORTBY n DESC"), joined(names, " ")) << query.text;
    names.erase(names.begin(), names.begin() + std::min<ptrdiff_t>(std::ssize(names), 3));
    names.resize(std::min<size_t>(names.size(), 5));
    ASSERT_EQ(find(query.text, "DIALECT 2 SORTBY n DESC LIMIT 3 5"), joined(names, " "));
  }

  simulation::Random random_{GetParam()};
  std::map<std::string, ModelKey> keys_;
  int64_t writes_ = 0;
};

TEST_P(SearchModel, QueriesFindWhatAScanFinds) {
  run({"PING"});
  for (int i = 0; i < 400; ++i) change_a_key();
  create();
  for (int round = 0; round < 100 && !HasFatalFailure(); ++round) {
    for (int i = 0; i < 10; ++i) {
      change_a_key();
      if (random_.one_in(3)) tick();
    }
    compare(draw_query(3));
  }
}

TEST_P(SearchModel, AnIndexThatWasAlteredAmidChangesIsEqualToANewOne) {
  const std::string from = of_documents() ? "$." : "";
  check(base::concat("FT.CREATE i ON ", of_documents() ? "JSON" : "HASH", " PREFIX 1 k SCHEMA ",
                     from, "title AS title TEXT -> +OK"));
  for (int i = 0; i < 600; ++i) change_a_key();
  host.us_per_look = 1000;  // each slice of a build takes one step
  for (const char* field : {"body AS body TEXT NOSTEM", "t AS t TAG SEPARATOR , INDEXMISSING",
                            "n AS n NUMERIC", "g AS g GEO"}) {
    check(base::concat("FT.ALTER i SCHEMA ADD ", from, field, " -> +OK"));
    for (uint64_t i = 1 + random_.below(20); i > 0; --i, change_a_key()) {
      Words names;
      for (const auto& [name, key] : keys_) {
        if (std::ranges::contains(key.title, "oak")) names.push_back(name);
      }
      ASSERT_EQ(find_set("@title:oak"), joined(names, " "));
    }
  }
  std::map<std::string, std::string> replies;
  EXPECT_NE(find("@g:[0 0 9000 km]"), "");
  for (int i = 0; i < 30 && !HasFatalFailure(); ++i) {
    const ModelQuery query = draw_query(3);
    compare(query);
    replies[query.text] = find(query.text, "DIALECT 2 WITHSCORES");
  }
  const std::string rows = info("num_records"), failures = info("hash_indexing_failures");
  restart();
  for (const auto& [query, reply] : replies)
    ASSERT_EQ(find(query, "DIALECT 2 WITHSCORES"), reply) << query;
  EXPECT_EQ(info("num_records"), rows);
  EXPECT_EQ(info("hash_indexing_failures"), failures);
}

// So all nodes page alike, however each has come to its index.
TEST_P(SearchModel, ARebuiltIndexGivesTheSameScoresAndOrder) {
  create();
  for (int i = 0; i < 1000; ++i) change_a_key();
  std::map<std::string, std::string> replies;
  for (int i = 0; i < 50; ++i) {
    const std::string query = draw_query(3).text;
    replies[query] = find(query, "DIALECT 2 WITHSCORES");
  }
  const std::string rows = info("num_records"), terms = info("num_terms");
  restart();
  for (const auto& [query, reply] : replies)
    ASSERT_EQ(find(query, "DIALECT 2 WITHSCORES"), reply) << query;
  EXPECT_EQ(info("num_records"), rows);
  EXPECT_EQ(info("num_terms"), terms);
}

// A short page spares the work for matches that cannot enter it.
TEST_P(SearchModel, WithEachScorerAPageIsAPartOfAllMatches) {
  create();
  for (int i = 0; i < 500; ++i) change_a_key();
  for (const auto& [name, scoring] : search::kScorings) {
    const std::string options = base::concat("DIALECT 2 WITHSCORES SCORER ", name);
    for (int i = 0; i < 5; ++i) {
      const std::string query = base::concat("(", draw_text().text, ") (", draw_text().text, ")");
      EXPECT_THAT(find(query, options), testing::StartsWith(find(query, options + " LIMIT 0 3")))
          << name << " " << query;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, SearchModel, testing::Range<uint64_t>(0, 4));

}  // namespace
}  // namespace kvorum::server
