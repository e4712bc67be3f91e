// What an index costs. model_test.cc checks that it is right.
#include "storage/json/index.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "base/text.h"
#include "storage/json/matches.h"

namespace kvorum::json {
namespace {

class JsonIndex : public testing::Test {
 protected:
  static std::string long_document() {
    std::string text = R"({"blob":")" + std::string(100'000, 'x') + R"(","list":[0)";
    for (int i = 1; i < 20'000; ++i)
      text += base::concat(R"(,{"id":)", i, R"(,"text":"a short note"})");
    text += R"(],"map":{"first":0)";
    for (int i = 1; i < 20'000; ++i)
      text += base::concat(R"(,"user)", i, R"(":"a few words about this one")");
    return text + R"(},"last":1})";
  }
  std::string found(std::string_view in, std::string_view path) {
    const Matches matches = find_matches({in, &index_}, parse_path(path)->steps).value();
    return matches.empty() ? "" : std::string(matches[0].in(in));
  }

  const std::shared_ptr<IndexMemory> memory_ = std::make_shared<IndexMemory>();
  std::string text_ = long_document();
  Index index_{text_, memory_};
};

// Everything but the surroundings of the value is overwritten with what would mislead a scan.
TEST_F(JsonIndex, APlainPathReadsOnlyNearItsValue) {
  const std::pair<std::string, std::string> cases[] = {
      {"$.list[12345].id", "12345"},
      {"$.list[-1].id", "19999"},
      {"$.map.user7777", R"("a few words about this one")"},
      {"$.last", "1"}};
  for (const auto& [path, value] : cases) {
    ASSERT_EQ(found(text_, path), value);
    const size_t place = find_matches(text_, parse_path(path)->steps)->front().begin;
    std::string spoilt(text_.size(), '"');
    for (const size_t near :
         {size_t{0}, text_.find("\"list\""), text_.find("\"map\""), place, text_.size()}) {
      const size_t begin = near - std::min<size_t>(near, 1000);
      spoilt.replace(begin, 2000, text_, begin, 2000);
    }
    EXPECT_EQ(found(spoilt, path), value) << path;
  }
}

TEST_F(JsonIndex, TakesAFewPercentAndANameTableOnlyWithinTheLimit) {
  const size_t bytes = index_.memory_bytes();
  EXPECT_LT(bytes, text_.size() / 40);
  memory_->limit_bytes = 2 * bytes;
  EXPECT_NE(found(text_, "$.map.user19999"), "");
  EXPECT_EQ(index_.memory_bytes(), bytes);
  memory_->limit_bytes = SIZE_MAX;
  EXPECT_EQ(found(text_, "$.map.user20000"), "");
  EXPECT_GT(index_.memory_bytes(), bytes + 20'000);
  EXPECT_LT(index_.memory_bytes(), bytes + 8 * 20'000);
}

TEST_F(JsonIndex, InsertingAtOnePlaceMakesNoTinyBlocks) {
  const size_t bytes = index_.memory_bytes(), place = text_.find("[0") + 1;
  for (int i = 0; i < 5000; ++i) {
    const Index::Change change = {place, 0, 2};
    ASSERT_TRUE(index_.follow(text_.insert(place, "7,"), {&change, 1}));
  }
  EXPECT_EQ(found(text_, "$.list[5001].id"), "1");
  EXPECT_LT(index_.memory_bytes(), 2 * bytes);
}

}  // namespace
}  // namespace kvorum::json
