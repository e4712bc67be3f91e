// The tree against a plain model: random changes, copies held meanwhile, rows of every size.
#include "storage/values/tree.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/values/dropped_trees.h"
#include "tests/support/random.h"

namespace kvorum::storage {
namespace {

using simulation::Random;

constexpr uint64_t kTreeSeed = 7;

std::string row(RowTail tail, const Row& row) {
  std::string bytes;
  append_row(row, tail, bytes);
  return bytes;
}

std::string text(Random& random, size_t largest) {
  // Mostly short, sometimes beyond every limit.
  const size_t size = random.below(20) == 0 ? random.below(largest) : random.below(24);
  return std::string(size, static_cast<char>('a' + random.below(26))) +
         std::to_string(random.below(3000));
}

using Fields = std::map<std::string, std::string>;

Fields fields_of(const Tree& tree) {
  Fields fields;
  for (auto place = tree.begin(); !place.at_end(); place.next()) {
    EXPECT_TRUE(fields.emplace(place.row().name, place.row().value).second);
  }
  return fields;
}

class TreeTest : public testing::TestWithParam<uint64_t> {};

TEST_P(TreeTest, ByHashHoldsWhatAMapHolds) {
  Random random(GetParam());
  const size_t names = size_t{1} << (4 + random.below(8));
  const size_t largest = random.below(2) == 0 ? 100 : 5000;
  Tree tree(Elements::Order::kHash, RowTail::kValue, kTreeSeed);
  Fields model;
  std::vector<std::pair<Tree, Fields>> held;
  for (int i = 0; i < 6000; ++i) {
    const std::string name = "field" + std::to_string(random.below(names));
    const std::string value = text(random, largest);
    const bool growing = i % 3000 < 2000;
    const auto place = tree.find(name);
    const auto known = model.find(name);
    ASSERT_EQ(place.at_end(), known == model.end());
    if (!place.at_end()) {
      ASSERT_EQ(place.row().value, known->second);
    }
    if (random.below(10) < (growing ? 8u : 1u)) {
      const std::string bytes = row(RowTail::kValue, {.name = name, .value = value});
      place.at_end() ? tree.insert(bytes) : tree.replace(place, bytes);
      model[name] = value;
    } else if (!place.at_end()) {
      tree.erase(place);
      model.erase(known);
    }
    ASSERT_EQ(tree.size(), model.size());
    if (random.below(500) == 0) held.emplace_back(tree, model);
  }
  EXPECT_EQ(fields_of(tree), model);
  for (const auto& [old, fields] : held) EXPECT_EQ(fields_of(old), fields);
  while (!model.empty()) {
    tree.erase(tree.find(model.begin()->first));
    model.erase(model.begin());
  }
  EXPECT_EQ(tree.size(), 0u);
  EXPECT_EQ(tree.memory_bytes(), 0u);
  EXPECT_TRUE(tree.begin().at_end());
}

TEST_P(TreeTest, ByScoreIsSortedAndKnowsRanks) {
  Random random(GetParam());
  const size_t scores = size_t{1} << random.below(12);
  Tree tree(Elements::Order::kScore, RowTail::kScore, kTreeSeed);
  std::set<std::pair<double, std::string>> model;
  for (int i = 0; i < 5000; ++i) {
    const double score = static_cast<double>(random.below(scores)) - 3;
    const std::string name = text(random, 3000);
    const auto place = tree.lower_bound(score, name);
    const auto known = model.lower_bound({score, name});
    ASSERT_EQ(place.at_end(), known == model.end());
    const bool there = known != model.end() && *known == std::pair(score, name);
    if (!place.at_end()) {
      ASSERT_EQ(place.row().name, known->second);
      ASSERT_EQ(place.row().score, known->first);
    }
    if (random.below(64) == 0) {
      const auto rank = static_cast<uint64_t>(std::distance(model.begin(), known));
      ASSERT_EQ(tree.rank_of(place), rank);
      const auto same = tree.at_rank(rank);
      ASSERT_EQ(same.at_end(), place.at_end());
      if (!same.at_end()) {
        ASSERT_EQ(same.row().name, place.row().name);
      }
    }
    if (there || (i > 3000 && known != model.end() && random.below(4) != 0)) {
      tree.erase(place);
      model.erase(known);
    } else {
      tree.insert(row(RowTail::kScore, {.name = name, .score = score}));
      model.emplace(score, name);
    }
  }
  auto place = tree.begin();
  std::vector<std::string> names;
  for (const auto& [score, name] : model) {
    ASSERT_FALSE(place.at_end());
    ASSERT_EQ(place.row().name, name);
    place.next();
    names.push_back(name);
  }
  EXPECT_TRUE(place.at_end());
  for (int i = 0; i < 50; ++i) {
    const uint64_t end = random.below(names.size() + 1);
    const uint64_t count = i == 0 ? end : random.below(end + 1);
    uint64_t next = end;
    tree.visit_backwards(end, count, [&](const Row& row) { EXPECT_EQ(row.name, names[--next]); });
    EXPECT_EQ(next, end - count);
  }
}

TEST_P(TreeTest, ByPlaceIsASequence) {
  Random random(GetParam());
  Tree tree(Elements::Order::kPlace, RowTail::kNothing, kTreeSeed);
  std::vector<std::string> model;
  const size_t end = random.below(3);  // where it mostly grows
  for (int i = 0; i < 5000; ++i) {
    const size_t at = random.below(8) == 0 || end == 2 ? random.below(model.size() + 1)
                      : end == 0                       ? 0
                                                       : model.size();
    const std::string name = text(random, 4000);
    if (i % 2000 > 1500 && at < model.size()) {
      tree.erase(tree.at_rank(at));
      model.erase(model.begin() + static_cast<ptrdiff_t>(at));
    } else {
      tree.insert(tree.at_rank(at), row(RowTail::kNothing, {.name = name}));
      model.insert(model.begin() + static_cast<ptrdiff_t>(at), name);
    }
  }
  auto place = tree.begin();
  for (const std::string& name : model) {
    ASSERT_FALSE(place.at_end());
    ASSERT_EQ(place.row().name, name);
    place.next();
  }
  EXPECT_TRUE(place.at_end());
}

// What stays throughout is seen exactly once, whatever else comes and goes.
TEST_P(TreeTest, AScanSeesWhatStaysOnce) {
  Random random(GetParam());
  Tree tree(Elements::Order::kHash, RowTail::kNothing, kTreeSeed);
  const auto stays = [](int i) { return "stays" + std::to_string(i); };
  const auto comes = [](uint64_t i) { return "comes" + std::to_string(i); };
  for (int i = 0; i < 500; ++i) tree.insert(row(RowTail::kNothing, {.name = stays(i)}));
  std::multiset<std::string> seen;
  uint64_t cursor = 0;
  do {
    cursor = tree.scan(cursor, 1 + random.below(20), [&](const Row& row) {
      if (row.name.starts_with("stays")) seen.emplace(row.name);
    });
    ASSERT_LT(cursor, uint64_t{1} << 53);
    for (int i = 0; i < 50; ++i) {
      const std::string name = comes(random.below(2000));
      const auto place = tree.find(name);
      place.at_end() ? tree.insert(row(RowTail::kNothing, {.name = name})) : tree.erase(place);
    }
  } while (cursor != 0);
  EXPECT_EQ(seen.size(), 500u);
  for (int i = 0; i < 500; ++i) EXPECT_EQ(seen.count(stays(i)), 1u) << i;
}

INSTANTIATE_TEST_SUITE_P(Seeds, TreeTest, testing::Range<uint64_t>(0, 24));

// Leaves whose rows have one size are searched in another way. Here they gain and lose that.
class EvenRowsTest : public testing::TestWithParam<size_t> {
 protected:
  // Names differ at their front, in their middle or at their end.
  std::string random_name() {
    std::string name(GetParam() + (random_.below(150) == 0 ? 1 : 0), 'n');
    for (const size_t at : {size_t{0}, name.size() / 2, name.size() - 1}) {
      name[at] = static_cast<char>(0x7c + random_.below(9));
    }
    return name;
  }

  Random random_{GetParam()};
};

TEST_P(EvenRowsTest, NamesAreFound) {
  Tree tree(Elements::Order::kHash, RowTail::kValue, kTreeSeed);
  Fields model;
  for (int i = 0; i < 2000; ++i) {
    const std::string name = random_name();
    const auto place = tree.find(name);
    ASSERT_EQ(place.at_end(), !model.contains(name));
    if (!place.at_end() && random_.below(4) <= static_cast<uint64_t>(i / 1000 * 3)) {
      ASSERT_EQ(place.row().name, name);
      tree.erase(place);
      model.erase(name);
      continue;
    }
    // A longer name or an expiry leaves the size of the row as it is.
    const bool expires = random_.below(150) == 0;
    model[name] = std::string((expires ? 51 : 60) + GetParam() - name.size(), 'v');
    const std::string bytes = row(RowTail::kValue, {name, model[name], 0, expires ? 1 : 0});
    place.at_end() ? tree.insert(place, bytes) : tree.replace(place, bytes);
  }
  EXPECT_EQ(fields_of(tree), model);
}

TEST_P(EvenRowsTest, RanksAndBoundsAreRight) {
  for (const auto order : {Elements::Order::kScore, Elements::Order::kName}) {
    Tree tree(order, RowTail::kScore, kTreeSeed);
    std::vector<std::pair<double, std::string>> model;
    for (int i = 0; i < 1500; ++i) {
      const uint64_t score = order == Elements::Order::kScore ? random_.below(20) : 0;
      const std::pair wanted(static_cast<double>(score), random_name());
      const auto known = std::lower_bound(model.begin(), model.end(), wanted);
      const auto rank = static_cast<uint64_t>(known - model.begin());
      const auto place = tree.lower_bound(wanted.first, wanted.second);
      ASSERT_EQ(tree.rank_of(place), rank);
      ASSERT_EQ(tree.at_rank(rank).at_end(), known == model.end());
      if (known != model.end()) {
        ASSERT_EQ(place.row().name, known->second);
        ASSERT_EQ(tree.at_rank(rank).bytes().data(), place.bytes().data());
      }
      if (known != model.end() && (*known == wanted || i > 900)) {
        tree.erase(place);
        model.erase(known);
      } else {
        tree.insert(row(RowTail::kScore, {.name = wanted.second, .score = wanted.first}));
        model.insert(known, wanted);
      }
    }
  }
}

INSTANTIATE_TEST_SUITE_P(NameBytes, EvenRowsTest, testing::Values(1, 3, 4, 7, 8, 16, 17, 239));

TEST(TreeSearchTest, SeveralNamesAreFoundAsEachAlone) {
  Tree tree(Elements::Order::kHash, RowTail::kValue, kTreeSeed);
  std::vector<std::string> names;
  for (int i = 0; i < 2001; ++i) {  // in the end the tree has three levels
    const std::string& name = names.emplace_back(std::to_string(i));
    if (i % 3 != 0) tree.insert(row(RowTail::kValue, {name, std::string(60, 'v')}));
    if (i % 500 != 0) continue;
    const std::vector<std::string_view> asked(names.begin(), names.end());
    for (const size_t wanted : {asked.size(), asked.size() / 2 + 1}) {
      size_t visited = 0;
      tree.find_each(asked, [&](const Elements::Place& place) {
        EXPECT_EQ(place.at_end() ? "" : place.row().name, visited % 3 == 0 ? "" : asked[visited]);
        return ++visited < wanted;
      });
      EXPECT_EQ(visited, wanted);
    }
  }
}

// A tree that tells which of its nodes no other tree holds.
class InspectedTree : public Tree {
 public:
  explicit InspectedTree(const Tree& other) : Tree(other) {}

  // How many on each level, the leaves first.
  std::vector<int> own_nodes() const {
    std::vector<int> counts(root_->level + 1u);
    count_own(*root_, counts);
    return counts;
  }

 private:
  static void count_own(TreeNode& node, std::vector<int>& counts) {
    if (node.shared()) return;
    ++counts[node.level];
    for (int i = 0; node.level > 0 && i < node.count; ++i) {
      count_own(*node.children()[i].node, counts);
    }
  }
};

TEST(TreeMemoryTest, AChangeOfASharedTreeClonesOnePath) {
  using testing::AnyOf;
  using testing::Each;
  constexpr uint64_t kRows = 100'000;
  const auto member = [](uint64_t i) {
    return row(RowTail::kScore,
               {.name = "member" + std::to_string(i), .score = static_cast<double>(i % 1000)});
  };
  using enum Elements::Order;
  for (const Elements::Order order : {kHash, kScore, kName, kPlace}) {
    Random random(kTreeSeed);
    const auto add = [&](Tree& to, uint64_t i) {
      if (order != kPlace) return to.insert(member(i));
      to.insert(to.at_rank(random.below(to.size() + 1)), member(i));
    };
    Tree tree(order, RowTail::kScore, kTreeSeed);
    for (uint64_t i = 0; i < kRows; ++i) add(tree, i);
    for (uint64_t i = 0; i < 1000; ++i) {
      InspectedTree shorter(tree);
      InspectedTree longer(tree);
      ASSERT_THAT(shorter.own_nodes(), testing::AllOf(Each(0), testing::SizeIs(testing::Ge(3))));
      shorter.erase(shorter.at_rank(random.below(kRows)));
      add(longer, kRows + i);
      ASSERT_THAT(shorter.own_nodes(), Each(AnyOf(0, 1)));
      ASSERT_THAT(longer.own_nodes(), Each(AnyOf(1, 2)));  // a full node is cut in two
    }
    EXPECT_EQ(tree.size(), kRows);
  }
}

TEST(TreeMemoryTest, AShortMemberTakesLessThanTwentyBytes) {
  Tree tree(Elements::Order::kHash, RowTail::kNothing, kTreeSeed);
  for (int i = 0; i < 100'000; ++i) {
    tree.insert(row(RowTail::kNothing, {.name = "member" + std::to_string(i)}));
  }
  EXPECT_LT(tree.memory_bytes(), 100'000u * 20);
}

TEST(TreeMemoryTest, AListThatGrowsAtAnEndWastesLittle) {
  const std::string element = row(RowTail::kNothing, {.name = "fourteen bytes"});
  for (const bool at_front : {false, true}) {
    Tree tree(Elements::Order::kPlace, RowTail::kNothing, kTreeSeed);
    while (tree.size() < 50'000) tree.insert(tree.at_rank(at_front ? 0 : tree.size()), element);
    EXPECT_LT(tree.memory_bytes(), tree.size() * element.size() * 11 / 10);
  }
}

TEST(TreeMemoryTest, ALargeTreeIsReleasedInSlices) {
  Tree tree(Elements::Order::kPlace, RowTail::kNothing, kTreeSeed);
  for (int i = 0; i < 50'000; ++i) {
    tree.insert(tree.at_rank(tree.size()), row(RowTail::kNothing, {.name = "element"}));
  }
  Tree copy(tree);
  EXPECT_FALSE(tree.release(10));  // the other one holds it all
  EXPECT_EQ(copy.size(), 50'000u);

  DroppedTrees dropped;
  const size_t bytes = copy.memory_bytes();
  dropped.add(copy);  // held still: a single reference goes
  EXPECT_FALSE(dropped.free(1));
  Tree last(copy);
  copy = Tree(Elements::Order::kPlace, RowTail::kNothing, kTreeSeed);
  dropped.add(std::move(last));
  EXPECT_EQ(dropped.memory_bytes(), bytes);
  int slices = 0;
  while (dropped.free(10)) ++slices;
  EXPECT_GT(slices, 30);
  EXPECT_EQ(dropped.memory_bytes(), 0u);
}

}  // namespace
}  // namespace kvorum::storage
