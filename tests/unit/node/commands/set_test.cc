// Set commands: what recorded replies cannot show. Those are in golden/set.txt.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "resp/reply_reader.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using Members = std::set<std::string>;

class SetCommands : public NodeFixture {
 protected:
  std::vector<std::string> list(const std::vector<std::string>& words) {
    resp::ReplyReader reader;
    reader.feed(run(words));
    resp::Reply reply;
    EXPECT_EQ(reader.next(reply), resp::ReplyReader::Result::kReply);
    std::vector<std::string> texts;
    for (const resp::Reply& element : reply.elements) texts.push_back(element.text);
    return texts;
  }
  // Each member once, or the test fails.
  Members members(const std::vector<std::string>& words) {
    const std::vector<std::string> found = list(words);
    Members unique(found.begin(), found.end());
    EXPECT_EQ(unique.size(), found.size());
    return unique;
  }
  // The numbers from `first` on, `count` of them, `step` apart.
  Members add_numbers(const std::string& key, int first, int count, int step = 1) {
    Members added;
    std::vector<std::string> words = {"SADD", key};
    for (int i = 0; i < count; ++i) words.push_back("member:" + std::to_string(first + i * step));
    added.insert(words.begin() + 2, words.end());
    EXPECT_EQ(run(words), ":" + std::to_string(count) + "\r\n");
    return added;
  }
};

TEST_F(SetCommands, LargeSetsAreCombinedAsSmallOnes) {
  const Members all = add_numbers("all", 0, 6000);
  const Members even = add_numbers("even", 0, 3000, 2);
  const Members thirds = add_numbers("thirds", 0, 3000, 3);  // beyond the end of `all`, too
  const Members few = add_numbers("few", 5990, 20);
  const std::map<std::string, const Members*> sets = {
      {"all", &all}, {"even", &even}, {"thirds", &thirds}, {"few", &few}};
  const std::vector<std::vector<std::string>> choices = {
      {"all", "even"},          {"even", "all"},   {"few", "thirds"}, {"thirds", "few", "even"},
      {"all", "few", "thirds"}, {"all", "absent"}, {"few", "few"},    {"all", "few", "few", "few"}};
  for (const std::vector<std::string>& keys : choices) {
    Members in_all = *sets.at(keys[0]), in_any = in_all, only_first = in_all;
    for (size_t i = 1; i < keys.size(); ++i) {
      const Members other = keys[i] == "absent" ? Members() : *sets.at(keys[i]);
      std::erase_if(in_all, [&](const std::string& each) { return !other.contains(each); });
      std::erase_if(only_first, [&](const std::string& each) { return other.contains(each); });
      in_any.insert(other.begin(), other.end());
    }
    const auto with_keys = [&keys](std::vector<std::string> words) {
      words.insert(words.end(), keys.begin(), keys.end());
      return words;
    };
    SCOPED_TRACE(testing::PrintToString(keys));
    EXPECT_EQ(members(with_keys({"SINTER"})), in_all);
    EXPECT_EQ(members(with_keys({"SUNION"})), in_any);
    EXPECT_EQ(members(with_keys({"SDIFF"})), only_first);
    run(with_keys({"SUNIONSTORE", "result"}));
    EXPECT_EQ(members({"SMEMBERS", "result"}), in_any);
  }
}

TEST_F(SetCommands, PoppedMembersAreStillGoneAfterRestart) {
  Members left = add_numbers("key", 0, 1000);
  for (const char* count : {"1", "10", "700"}) {
    for (const std::string& popped : members({"SPOP", "key", count})) left.erase(popped);
  }
  EXPECT_EQ(left.size(), 289u);
  restart();
  EXPECT_EQ(members({"SMEMBERS", "key"}), left);
}

TEST_F(SetCommands, RandomMembersAreEvenlyDistributed) {
  add_numbers("key", 0, 10);
  std::map<std::string, int> drawn;
  for (const std::string& member : list({"SRANDMEMBER", "key", "-10000"})) ++drawn[member];
  for (int i = 0; i < 2500; ++i) {
    for (const std::string& member : members({"SRANDMEMBER", "key", "4"})) ++drawn[member];
  }
  ASSERT_EQ(drawn.size(), 10u);
  for (const auto& [member, times] : drawn) EXPECT_NEAR(times, 2000, 250) << member;
}

TEST_F(SetCommands, ScanReturnsWhatStaysWhileTheSetShrinks) {
  const Members staying = add_numbers("key", 0, 500);
  add_numbers("key", 1000, 4000);
  Members found;
  std::string cursor = "0";
  int removed = 1000;
  do {
    resp::ReplyReader reader;
    reader.feed(run({"SSCAN", "key", cursor, "COUNT", "100"}));
    resp::Reply reply;
    ASSERT_EQ(reader.next(reply), resp::ReplyReader::Result::kReply);
    cursor = reply.elements.at(0).text;
    for (const resp::Reply& member : reply.elements.at(1).elements) found.insert(member.text);
    std::vector<std::string> words = {"SREM", "key"};
    for (int end = removed + 300; removed < end; ++removed) {
      words.push_back("member:" + std::to_string(removed));
    }
    run(words);
  } while (cursor != "0");
  EXPECT_TRUE(std::includes(found.begin(), found.end(), staying.begin(), staying.end()));
}

}  // namespace
}  // namespace kvorum::server
