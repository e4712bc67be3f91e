// Forwarded commands as bytes, the fields around them, and the memory that they wait in.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/cluster/forwarding/command_pool.h"
#include "server/cluster/wire/packed_commands.h"
#include "server/cluster/wire/peer_fields.h"

namespace kvorum::server {
namespace {

using testing::ElementsAre;

class PackedBatchTest : public testing::Test {
 protected:
  void add(const peer::Words& commands, peer::PackedCommand command = {}) {
    const std::string words = peer::pack_words(commands);
    command.words = words;
    command.settings.transaction = commands.size() != 1;
    peer::append_command(command, bytes_);
  }
  std::vector<std::string_view> keys_ahead(size_t room) {
    std::vector<std::string_view> keys(room);
    ahead_ = peer::look_ahead(bytes_, keys);
    keys.resize(ahead_.keys);
    return keys;
  }

  std::string bytes_;
  peer::KeysAhead ahead_;
};

TEST_F(PackedBatchTest, WordsOfAnyLengthReadBack) {
  for (const size_t size : {0, 1, 120, 127, 128, 4085, 4086, 4087, 4088, 16'384}) {
    const peer::Words words = {{"SET", "key", std::string(size, 'v')}};
    bytes_.clear();
    add(words);
    EXPECT_EQ(peer::count_commands(bytes_), 1u) << size;
    EXPECT_EQ(peer::count_commands(bytes_.substr(0, bytes_.size() - 1)), 0u) << size;
    std::string_view rest = bytes_;
    peer::PackedCommand command;
    ASSERT_TRUE(peer::take_command(rest, command)) << size;
    EXPECT_EQ(peer::unpack_words(command.words), words) << size;
  }
}

TEST_F(PackedBatchTest, ACommandKeepsNoOptionalFieldOfTheOneBefore) {
  peer::PackedCommand command;
  command.serial = 300;
  command.waited_us = 5;
  command.description = command.script = command.attachment = "text";
  add({{"GET", "a"}}, command);
  add({{"GET", "b"}});
  std::string_view rest = bytes_;
  command = {};
  const auto optional_fields = [&] {
    return base::concat(command.serial, " ", command.waited_us, " ", command.description,
                        command.script, command.attachment);
  };
  ASSERT_TRUE(peer::take_command(rest, command));
  EXPECT_EQ(optional_fields(), "300 5 texttexttext");
  ASSERT_TRUE(peer::take_command(rest, command));
  EXPECT_EQ(optional_fields(), "0 0 ");
}

TEST_F(PackedBatchTest, TheRequestForAStreamsLastIdsIsBit32768) {
  add({{"XREAD"}});
  const std::string plain = std::exchange(bytes_, {});
  ASSERT_EQ(plain[0], 0);
  peer::PackedCommand command;
  command.returns_last_ids = true;
  add({{"XREAD"}}, command);
  EXPECT_EQ(bytes_, "\x80\x80\x02" + plain.substr(1));
  std::string_view rest = bytes_;
  command = {};
  ASSERT_TRUE(peer::take_command(rest, command));
  EXPECT_TRUE(command.returns_last_ids);
}

TEST_F(PackedBatchTest, LookingAheadFindsKeysInsideTransactionsToo) {
  add({{"SET", "a", "1"}});
  add({{"DBSIZE"}});
  add({});
  add({{"INCR", "b"}, {"INCR", "c"}});
  add({{"GET", "d"}});
  EXPECT_THAT(keys_ahead(16), ElementsAre("a", "b", "c", "d"));
  EXPECT_EQ(ahead_.commands, 5u);
  EXPECT_THAT(keys_ahead(4), ElementsAre("a", "b"));
  EXPECT_EQ(ahead_.commands, 4u);
  EXPECT_THAT(keys_ahead(1), ElementsAre("a"));
  EXPECT_EQ(ahead_.commands, 1u);
}

TEST_F(PackedBatchTest, LookingAheadLeavesOutLongArguments) {
  add({{"EVAL", std::string(2000, ' '), "0"}});
  add({{"GET", "a"}});
  EXPECT_THAT(keys_ahead(16), ElementsAre("a"));
  EXPECT_EQ(ahead_.commands, 2u);
}

TEST_F(PackedBatchTest, LookingAheadEndsAtAnotherDatabase) {
  peer::PackedCommand in_third;
  in_third.settings.database = 3;
  add({{"GET", "a"}}, in_third);
  add({{"GET", "b"}});
  EXPECT_THAT(keys_ahead(16), ElementsAre("a"));
  EXPECT_EQ(ahead_.commands, 1u);
  EXPECT_EQ(ahead_.database, 3);
}

TEST(PeerFieldsTest, NumbersOfAnyLengthAreBulkStrings) {
  EXPECT_EQ(peer::FieldWriter("W", 5)
                .number(0)
                .number(999'999'999)
                .number(1'000'000'000)
                .number(UINT64_MAX)
                .signed_number(INT64_MIN)
                .take(),
            "*7\r\n$8\r\nREPLCONF\r\n$1\r\nW\r\n$1\r\n0\r\n$9\r\n999999999\r\n$10\r\n1000000000\r\n"
            "$20\r\n18446744073709551615\r\n$20\r\n-9223372036854775808\r\n");
}

TEST(CommandPoolTest, ACommandThatIsUsedAgainKeepsOnlyTheRoomForItsWords) {
  CommandPool pool;
  std::unique_ptr<ForwardedCommand> command = pool.take();
  command->words.assign(100, 'w');
  command->answer = command->following = "+OK\r\n";
  command->state = ForwardedCommand::State::kAnswered;
  command->losses = 2;
  command->more().pushes = "push";
  pool.give_back(std::move(command));
  command = pool.take();
  EXPECT_GE(command->words.capacity(), 100u);
  EXPECT_EQ(command->words + command->answer + command->following, "");
  EXPECT_EQ(command->state, ForwardedCommand::State::kWaiting);
  EXPECT_EQ(command->losses, 0);
  EXPECT_EQ(command->extras, nullptr);
}

TEST(CommandPoolTest, ItKeepsNeitherLongWordsNorAnyNumberOfCommands) {
  CommandPool pool;
  const auto give_back = [&](size_t word_bytes) {
    auto command = std::make_unique<ForwardedCommand>();
    command->words.assign(word_bytes, 'w');
    pool.give_back(std::move(command));
  };
  give_back(CommandPool::kMaxSpareWordBytes + 1);
  EXPECT_LT(pool.take()->words.capacity(), 100u);
  for (size_t i = 0; i < CommandPool::kMaxSpare + 10; ++i) give_back(100);
  size_t kept = 0;
  while (pool.take()->words.capacity() >= 100) ++kept;
  EXPECT_EQ(kept, CommandPool::kMaxSpare);
}

}  // namespace
}  // namespace kvorum::server
