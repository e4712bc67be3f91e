// Keyspace events that name the fields of a hash. The messages are those of redis-server 8.8.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "resp/reply_reader.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class FieldEventsTest : public NodeFixture {
 protected:
  void listen(const char* letters) {
    set_option("notify-keyspace-events", letters);
    listener_ = &connect();
    run(*listener_, {"PSUBSCRIBE", "__*"});
  }
  // Each as "channel message".
  std::vector<std::string> heard() {
    settle();
    resp::ReplyReader reader;
    reader.feed(take(*listener_));
    std::vector<std::string> messages;
    for (resp::Reply push; reader.next(push) == resp::ReplyReader::Result::kReply;) {
      messages.push_back(push.elements.at(2).text + " " + push.elements.at(3).text);
    }
    return messages;
  }
  // The messages of the command on the channel of the key "h", with a blank behind each.
  std::string events_of(const std::vector<std::string>& words) {
    run(words);
    const std::string channel = "__subkeyspace@0__:h ";
    std::string all;
    for (const std::string& each : heard()) {
      EXPECT_THAT(each, testing::StartsWith(channel));
      all += each.substr(channel.size()) + " ";
    }
    return all;
  }

 private:
  Session* listener_ = nullptr;
};

TEST_F(FieldEventsTest, EachLetterHasItsChannel) {
  listen("EhSTIV");
  run({"HSET", "h", "a", "1", "bb", "2"});
  EXPECT_THAT(
      heard(),
      ElementsAre("__keyevent@0__:hset h", "__subkeyspace@0__:h hset|1:a,2:bb",
                  "__subkeyevent@0__:hset 1:h|1:a,2:bb", "__subkeyspaceitem@0__:h\na hset",
                  "__subkeyspaceitem@0__:h\nbb hset", "__subkeyspaceevent@0__:hset|h 1:a,2:bb"));
}

TEST_F(FieldEventsTest, KeyWithLineEndHasNoChannelsForItsFields) {
  listen("hI");
  run({"HSET", "h\na", "b", "1"});
  EXPECT_THAT(heard(), IsEmpty());
}

TEST_F(FieldEventsTest, NeedTheClassOfHashes) {
  listen("sSTIV");
  run({"HSET", "h", "a", "1"});
  run({"SADD", "s", "a"});
  EXPECT_THAT(heard(), IsEmpty());
}

TEST_F(FieldEventsTest, NameOnlyTheFieldsThatChanged) {
  listen("hS");
  EXPECT_EQ(events_of({"HSETNX", "h", "a", "1"}), "hset|1:a ");
  EXPECT_EQ(events_of({"HINCRBY", "h", "c", "1"}), "hincrby|1:c ");
  EXPECT_EQ(events_of({"HDEL", "h", "c", "x", "c"}), "hdel|1:c ");
  EXPECT_EQ(events_of({"HEXPIRE", "h", "100", "FIELDS", "2", "a", "x"}), "hexpire|1:a ");
  EXPECT_EQ(events_of({"HPERSIST", "h", "FIELDS", "2", "a", "x"}), "hpersist|1:a ");
  EXPECT_EQ(events_of({"HSETEX", "h", "EX", "100", "FIELDS", "2", "q", "1", "r", "2"}),
            "hset|1:q,1:r hexpire|1:q,1:r ");
  EXPECT_EQ(events_of({"HSETEX", "h", "PXAT", "1", "FIELDS", "2", "q", "1", "r", "2"}),
            "hset|1:q,1:r hdel|1:q,1:r ");
  EXPECT_EQ(events_of({"HGETDEL", "h", "FIELDS", "2", "a", "x"}), "hdel|1:a ");
}

TEST_F(FieldEventsTest, ExpiredFieldsOfSmallAndLargeHashesAreNamed) {
  listen("hS");
  for (const std::string& value : {std::string("1"), std::string(2000, 'x')}) {
    events_of({"HSETEX", "h", "PX", "20", "FIELDS", "1", "a", value});
    events_of({"HSETEX", "h", "PX", "10", "FIELDS", "1", "bb", value});
    events_of({"HSETEX", "h", "PX", "50", "FIELDS", "1", "c", value});
    advance_ms(30);
    EXPECT_EQ(events_of({"HLEN", "h"}), "hexpired|2:bb,1:a ");
    advance_ms(30);
    EXPECT_EQ(events_of({"HLEN", "h"}), "hexpired|1:c ");
  }
}

TEST_F(FieldEventsTest, OptionKeepsAllLetters) {
  run({"CONFIG", "SET", "notify-keyspace-events", "VITSaconmAEK"});
  EXPECT_THAT(run({"CONFIG", "GET", "notify-keyspace-events"}),
              testing::EndsWith("\r\nAKEmnocaSTIV\r\n"));
}

}  // namespace
}  // namespace kvorum::server
