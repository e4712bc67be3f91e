// Tests of the models themselves: what they have to accept, and the nearest thing to refuse.
#include "tests/simulation/command_model.h"

#include <gtest/gtest.h>

#include <iterator>
#include <sstream>
#include <string>
#include <vector>

#include "storage/types/stream/stream_rows.h"
#include "tests/support/collection_model.h"

namespace kvorum::simulation {
namespace {

class CommandModelTest : public testing::Test {
 protected:
  // By the first model of that name, at a time between 1000 and 2000.
  bool accepts(const KindModel& kind, const std::string& command, std::string_view before,
               std::string_view after, const std::string& answer) const {
    std::istringstream line(command);
    const std::vector<std::string> words(std::istream_iterator<std::string>{line}, {});
    const CommandModel* model = kind.commands.data();
    while (!model->pattern.starts_with(words[0] + " ")) ++model;
    return model->accepts({words, {before, ""}, {after, ""}, &answer, 1000, 2000, cannot_log_});
  }
  static std::string field(int64_t expiry_ms, const char* value = "1") {
    return storage::print_rows(storage::ValueType::kHash, {{"f", value, 0, expiry_ms}});
  }
  template <typename... Parts>
  static std::string stream_with_entry(storage::StreamId id, const Parts&... parts) {
    const std::string_view words[] = {"f", "v"};
    std::string rows;
    storage::append_stream_row(storage::StreamHead{id, {}, 1}, rows);
    storage::append_stream_row(storage::NewStreamEntry{id, words}, rows);
    (storage::append_stream_row(parts, rows), ...);
    return rows;
  }

  bool cannot_log_ = false;
};

TEST_F(CommandModelTest, NoFieldGoesEarly) {
  const auto may_go = [](const std::string& rows) {
    return kExpiringHashModel.accepts_unasked({.before = {rows, ""}, .latest_ms = 2000});
  };
  EXPECT_TRUE(may_go(field(2000)));
  EXPECT_FALSE(may_go(field(2001)));
  EXPECT_FALSE(may_go(field(0)));
  EXPECT_TRUE(accepts(kExpiringHashModel, "HINCRBY k f 5", field(2000), field(0, "5"), "5"));
  EXPECT_FALSE(accepts(kExpiringHashModel, "HINCRBY k f 5", field(2001), field(0, "5"), "5"));
}

TEST_F(CommandModelTest, NoFieldIsShownLate) {
  EXPECT_TRUE(accepts(kExpiringHashModel, "HLEN k", field(1001), field(1001), "1"));
  EXPECT_FALSE(accepts(kExpiringHashModel, "HLEN k", field(1000), field(1000), "1"));
}

TEST_F(CommandModelTest, OnlyANodeWithoutALeaderHidesAFieldThatTheLogHas) {
  EXPECT_FALSE(accepts(kExpiringHashModel, "HLEN k", field(1500), field(1500), "0"));
  cannot_log_ = true;
  EXPECT_TRUE(accepts(kExpiringHashModel, "HLEN k", field(1500), field(1500), "0"));
  EXPECT_FALSE(accepts(kExpiringHashModel, "HLEN k", field(2001), field(2001), "0"));
}

TEST_F(CommandModelTest, ExpiriesAndNewIdsCountFromAPossibleTime) {
  for (const int64_t ms : {999, 1000, 2000, 2001}) {
    const bool possible = ms == 1000 || ms == 2000;
    EXPECT_EQ(
        accepts(kExpiringHashModel, "HPEXPIRE k 50 FIELDS 1 f", field(0), field(ms + 50), "1"),
        possible);
    const std::string stream = stream_with_entry({static_cast<uint64_t>(ms), 0});
    EXPECT_EQ(accepts(kStreamModel, "XADD k * f v", "", stream, std::to_string(ms) + "-0"),
              possible);
  }
}

TEST_F(CommandModelTest, AGroupDeliversAnEntryOnceAndKeepsItPending) {
  const storage::StreamId id{7, 1};
  const storage::StreamGroup moved{"g", id};
  const std::string unread = stream_with_entry(id, storage::StreamGroup{"g"});
  const std::string read = stream_with_entry(id, moved, storage::StreamPending{"g", id, "c", 0, 1});
  const std::string command = "XREADGROUP GROUP g c COUNT 1 STREAMS k >";
  EXPECT_TRUE(accepts(kStreamModel, command, unread, read, "k 7-1 f v"));
  EXPECT_FALSE(accepts(kStreamModel, command, read, read, "k 7-1 f v"));
  EXPECT_FALSE(accepts(kStreamModel, command, unread, unread, kNil));
  EXPECT_FALSE(accepts(kStreamModel, command, unread, stream_with_entry(id, moved), "k 7-1 f v"));
  EXPECT_FALSE(kStreamModel.accepts_unasked({.before = {unread, ""}, .after = {read, ""}}));
}

}  // namespace
}  // namespace kvorum::simulation
