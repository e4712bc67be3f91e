// What a leader makes of damaged pages and counts from another shard.
#include <gtest/gtest.h>

#include "server/commands/search/pages.h"
#include "storage/search/counts.h"

namespace kvorum::server {
namespace {

class SinglePage final : public GatheredParts {
 public:
  explicit SinglePage(std::string_view bytes) : bytes_(bytes) {}

  bool is_complete() const override { return true; }
  absl::Status status() const override { return absl::OkStatus(); }
  bool is_abandoned() const override { return false; }
  uint64_t digest() const override { return 1; }
  size_t size() const override { return 1; }
  std::optional<Page> take_page(size_t) override { return Page{bytes_, /*is_last=*/true}; }

 private:
  std::string bytes_;
};

std::string page_with_rows(size_t count) {
  PageWriter page;
  for (size_t i = 0; i < count; ++i)
    page.add({search::Value::of_text("tea"), search::Value::of_number(1.5)});
  std::string bulk;
  resp::ReplyWriter reply(bulk, resp::Protocol::kResp2);
  page.reply(reply, {.total = count});
  const size_t begin = bulk.find('\n') + 1;
  return bulk.substr(begin, bulk.size() - begin - 2);
}

absl::StatusOr<size_t> count_rows_in(std::string_view page, size_t row_size = 2) {
  search::Definition definition;
  definition.prefixes = {""};
  definition.fields.emplace_back();
  search::Index index(definition, /*hash_seed=*/1);
  search::QueryBudget budget([](size_t) { return absl::OkStatus(); });
  PageReader reader(std::make_shared<SinglePage>(page), index, budget);
  size_t rows = 0;
  for (search::aggregate::Row row; reader.next(0, row_size, row) == search::Pull::kItem;) ++rows;
  if (!budget.status().ok()) return budget.status();
  return rows;
}

TEST(ShardPagesTest, APageThatEndsInItsHeadOrInARowIsAnError) {
  const std::string page = page_with_rows(1);
  EXPECT_EQ(count_rows_in(page).value_or(0), 1);
  for (size_t size = 0; size < page.size(); ++size) {
    const bool ends_before_row = size == page_with_rows(0).size();
    EXPECT_EQ(count_rows_in(page.substr(0, size)).status(),
              ends_before_row ? absl::OkStatus() : malformed_page())
        << size;
  }
}

TEST(ShardPagesTest, RowsOfAnotherWidthAreAnError) {
  for (const size_t row_size : {1U, 3U})
    EXPECT_EQ(count_rows_in(page_with_rows(2), row_size).status(), malformed_page());
}

TEST(ShardPagesTest, CountsAreSummedUnlessTheyAreCutOff) {
  search::Counts own, sums;
  own.overall(search::Counts::Of::kWord, "tea", 300);
  const std::string encoded = own.encode();
  EXPECT_TRUE(sums.add(encoded) && sums.add(encoded));
  EXPECT_EQ(sums.overall(search::Counts::Of::kWord, "tea", 300), 600);
  for (size_t size = 1; size < encoded.size(); ++size)
    EXPECT_FALSE(search::Counts().add(encoded.substr(0, size))) << size;
}

}  // namespace
}  // namespace kvorum::server
