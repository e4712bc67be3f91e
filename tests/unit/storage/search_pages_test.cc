// Searches over several pages of documents, which pause wherever they can while keys change,
// against a model that looks at every key.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/text.h"
#include "storage/keyspace/keyspace.h"
#include "storage/search/aggregate/pipeline.h"
#include "storage/search/request.h"
#include "storage/search/search.h"
#include "storage/values/collection.h"
#include "tests/support/random.h"

namespace kvorum::search {
namespace {

struct Product {
  std::vector<std::string> name, late;  // `late` is the tenth text field, and has a large weight
  std::string kind;
  std::optional<int64_t> price;
  uint64_t stamp = 0;
};

struct ProductQuery {
  std::string text;
  std::function<bool(const Product&)> matches;
};

class SearchPagesTest : public testing::TestWithParam<uint64_t> {
 protected:
  static constexpr uint64_t kKeys = 9000;
  using Keys = std::vector<std::string>;

  SearchPagesTest() {
    for (uint64_t i = 0; i < kKeys; ++i) write(base::concat("k", i));
  }

  static Definition make_definition() {
    return *parse_definition(
        "i", base::split("SCHEMA name TEXT NOSTEM a TEXT b TEXT c TEXT d TEXT e TEXT f TEXT g TEXT "
                         "h TEXT late TEXT WEIGHT 200 NOSTEM kind TAG SORTABLE price NUMERIC",
                         " "));
  }
  // Few are common, and most are rare.
  std::string word() {
    return base::concat("w", random_.below(random_.below(30) * random_.below(30) + 2));
  }
  std::string kind() { return base::concat("kindred", random_.below(random_.one_in(2) ? 4 : 400)); }

  void apply(const storage::Effect& effect) {
    if (const storage::Entry* old = keyspace_.find(0, effect.key)) index_.value_changes(*old);
    storage::Inverse inverse;
    keyspace_.apply(effect, {storage::Hlc{stamp_}, storage::NodeId{1}}, inverse);
  }
  void remove(const std::string& key) {
    apply({.kind = storage::EffectKind::kDelete, .key = key});
    products_.erase(key);
  }
  void write(const std::string& key) {
    remove(key);
    Product& product = products_[key];
    product.stamp = stamp_ += random_.below(2);  // some keys are equally old
    std::string change;
    storage::begin_put(change);
    const auto put = [&](std::string_view field, std::string_view value) {
      storage::append_row({field, value}, storage::RowTail::kValue, change);
    };
    for (auto [field, words] : {std::pair("name", &product.name), {"late", &product.late}}) {
      std::string text;
      for (uint64_t i = random_.below(5); i > 0; --i) text += words->emplace_back(word()) + " ";
      put(field, text);
    }
    if (!random_.one_in(9)) put("kind", product.kind = kind());
    if (!random_.one_in(9))
      put("price", std::to_string(product.price.emplace(random_.between(-200, 200))));
    apply({.kind = storage::EffectKind::kChange,
           .type = storage::ValueType::kHash,
           .key = key,
           .value = change});
    index_.update(key, keyspace_.find(0, key), maker_);
  }
  void change_keys() {
    for (int i = 0; i < 10; ++i) {
      const std::string key = base::concat("k", random_.below(kKeys));
      if (!random_.one_in(3)) {
        write(key);
        continue;
      }
      remove(key);
      index_.update(key, nullptr, maker_);
    }
  }

  ProductQuery draw_leaf() {
    const std::string one = word(), two = word(), tag = kind();
    const int64_t low = random_.between(-210, 200), high = low + random_.around(60);
    const auto any_word = [](const auto& fits) {
      return [=](const Product& each) {
        return std::ranges::any_of(each.name, fits) || std::ranges::any_of(each.late, fits);
      };
    };
    switch (random_.below(7)) {
      case 0:
        return {one, any_word([=](const std::string& each) { return each == one; })};
      case 1:
        return {one.substr(0, 2) + "*", any_word([=](const std::string& each) {
                  return each.starts_with(one.substr(0, 2));
                })};
      case 2:
        return {"@late:" + one,
                [=](const Product& each) { return std::ranges::contains(each.late, one); }};
      case 3:
        return {base::concat("@name:\"", one, " ", two, "\""), [=](const Product& each) {
                  return std::ranges::contains_subrange(each.name, Keys{one, two});
                }};
      case 4:
        return {"@kind:{" + tag + "*}",
                [=](const Product& each) { return each.kind.starts_with(tag); }};
      case 5:
        return {"@kind:{" + tag + "}", [=](const Product& each) { return each.kind == tag; }};
      default:
        return {base::concat("@price:[", low, " ", high, "]"), [=](const Product& each) {
                  return each.price && *each.price >= low && *each.price <= high;
                }};
    }
  }
  ProductQuery draw_query(int depth) {
    if (depth == 0 || random_.one_in(3)) return draw_leaf();
    const ProductQuery a = draw_query(depth - 1), b = draw_query(depth - 1);
    if (random_.one_in(4))
      return {"-(" + a.text + ")", [=](const Product& each) { return !a.matches(each); }};
    if (random_.one_in(2)) {
      return {base::concat("(", a.text, ") (", b.text, ")"),
              [=](const Product& each) { return a.matches(each) && b.matches(each); }};
    }
    return {base::concat("(", a.text, ")|(", b.text, ")"),
            [=](const Product& each) { return a.matches(each) || b.matches(each); }};
  }

  // In the order of place_of(Product), then of age and key.
  Keys matches_of(const ProductQuery& query, auto place_of) const {
    std::vector<std::tuple<decltype(place_of(Product())), uint64_t, std::string>> rows;
    for (const auto& [key, product] : products_) {
      if (query.matches(product)) rows.emplace_back(place_of(product), product.stamp, key);
    }
    std::ranges::sort(rows);
    Keys keys;
    for (const auto& row : rows) keys.push_back(std::get<2>(row));
    return keys;
  }
  static Keys page_of(Keys keys, size_t total) {
    keys.resize(std::min<size_t>(keys.size(), 25));
    keys.erase(keys.begin(), keys.begin() + std::min<ptrdiff_t>(std::ssize(keys), 5));
    keys.push_back(std::to_string(total));
    return keys;
  }

  static std::vector<std::string_view> arguments_of(const ProductQuery& query,
                                                    std::string_view options) {
    std::vector<std::string_view> arguments = {query.text};
    arguments.append_range(base::split(options, " "));
    return arguments;
  }
  // Calls `visit` for each item.
  void pull_all(auto& source, bool changes, auto visit) {
    budget_.set_slice_over(false);
    for (Pull pull = source.advance(); pull != Pull::kEnd; pull = source.advance()) {
      ASSERT_TRUE(budget_.status().ok());
      if (pull == Pull::kItem) visit();
      if (pull == Pull::kPause && changes) change_keys();
      if (pull == Pull::kPause) budget_.set_slice_over(false);
    }
  }
  // The keys, and then the total.
  Keys search(const ProductQuery& query, std::string_view options, bool changes = true) {
    const Request request = *parse_request(arguments_of(query, options), definition_);
    Search search(request, request.selection, {index_, keyspace_, budget_});
    Keys keys;
    if (changes) change_keys();
    pull_all(search, changes, [&] { keys.emplace_back(search.match().value.entry.key()); });
    keys.push_back(std::to_string(search.total()));
    return keys;
  }

  simulation::Random random_{GetParam()};
  const Definition definition_ = make_definition();
  storage::Keyspace keyspace_{1};
  Index index_{definition_, keyspace_.hash_seed()};
  ExtractMaker maker_;
  QueryBudget budget_{[this](size_t) {
    budget_.set_slice_over(true);
    return absl::OkStatus();
  }};
  std::map<std::string, Product> products_;
  uint64_t stamp_ = 1;
};

TEST_P(SearchPagesTest, SortedPagesAreThoseOfAScanAtTheStart) {
  const auto by_price = [](const Product& each) {
    return std::pair(!each.price, each.price.value_or(0));
  };
  const auto by_kind = [](const Product& each) { return std::pair(each.kind.empty(), each.kind); };
  const auto lowest_price_last = [](const Product& each) { return each.price; };
  for (int round = 0; round < 40; ++round) {
    const ProductQuery query = draw_query(2);
    SCOPED_TRACE(query.text);
    Keys all = matches_of(query, by_price);
    ASSERT_EQ(search(query, "DIALECT 2 SORTBY price LIMIT 5 20"), page_of(all, all.size()));
    all = matches_of(query, by_kind);
    ASSERT_EQ(search(query, "DIALECT 2 SORTBY kind LIMIT 5 20"), page_of(all, all.size()));
    all = matches_of(query, lowest_price_last);
    std::ranges::reverse(all);
    ASSERT_EQ(search(query, "DIALECT 2 SORTBY price DESC LIMIT 5 20"), page_of(all, all.size()));
  }
}

TEST_P(SearchPagesTest, APageByScoreIsAPartOfAllMatchesAtTheStart) {
  for (int round = 0; round < 40; ++round) {
    const ProductQuery query = draw_query(2);
    const std::string options = base::concat("DIALECT 2 SCORER ", random_.pick(kScorings).first);
    Keys all = search(query, options + " LIMIT 0 100000", /*changes=*/false);
    all.pop_back();
    ASSERT_EQ(search(query, options + " LIMIT 5 20"), page_of(all, all.size()))
        << query.text << options;
  }
}

TEST_P(SearchPagesTest, AFacetCountsTheMatchesAtTheStart) {
  for (int round = 0; round < 20; ++round) {
    const ProductQuery query = draw_query(2);
    std::map<std::string, double> expected, found;
    for (const auto& [key, product] : products_) {
      if (query.matches(product)) ++expected[product.kind];
    }
    // With LOAD the tags come from the keys, and otherwise from the index.
    const std::string options = base::concat(round % 2 == 0 ? "LOAD 1 @kind " : "",
                                             "GROUPBY 1 @kind REDUCE COUNT 0 AS n DIALECT 2");
    const AggregatePlan plan = *parse_aggregate(arguments_of(query, options), definition_);
    Search search(plan.request, selection_for(plan), {index_, keyspace_, budget_});
    Pipeline pipeline(budget_, 1);
    pipeline.add_plan(plan, search);
    change_keys();
    pull_all(pipeline, /*changes=*/true, [&] {
      std::string group;
      pipeline.visit_row(plan.steps, [&](std::string_view name, const Value& value) {
        name == "kind" ? void(group = text_of(value)) : void(found[group] = value.number());
      });
    });
    ASSERT_EQ(found, expected) << query.text;
  }
}

TEST_P(SearchPagesTest, AFacetPullsOneMatchForEachGroupAndLosesNoneOfManyGroups) {
  // How many matches it pulls, and for how many they stand.
  const auto pull_for = [this](std::string_view options) {
    const ProductQuery all = {"*", nullptr};
    const AggregatePlan plan = *parse_aggregate(arguments_of(all, options), definition_);
    Search search(plan.request, selection_for(plan), {index_, keyspace_, budget_});
    std::pair<uint64_t, uint64_t> sums;
    pull_all(search, /*changes=*/false, [&] {
      ++sums.first;
      sums.second += search.match().count;
    });
    return sums;
  };
  std::set<std::string> kinds;
  for (const auto& [key, product] : products_) kinds.insert(product.kind);
  EXPECT_EQ(pull_for("GROUPBY 1 @kind REDUCE COUNT 0"), std::pair(uint64_t{kinds.size()}, kKeys));
  const auto [pulled, counted] = pull_for("GROUPBY 3 @kind @name @late REDUCE COUNT 0");
  EXPECT_GT(pulled, 8192u) << "more groups than AlikeMatches keeps";
  EXPECT_EQ(counted, kKeys);
}

INSTANTIATE_TEST_SUITE_P(Seeds, SearchPagesTest, testing::Values(1, 2));

}  // namespace
}  // namespace kvorum::search
