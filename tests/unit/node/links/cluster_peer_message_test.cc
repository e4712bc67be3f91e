#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstring>
#include <random>
#include <string>
#include <vector>

#include "base/text.h"
#include "resp/parser.h"
#include "resp/reply_reader.h"
#include "server/cluster/wire/packed_commands.h"
#include "server/cluster/wire/packed_messages.h"
#include "server/cluster/wire/peer_fields.h"
#include "server/cluster/wire/peer_message.h"

namespace kvorum::server::peer {
namespace {

using replication::MessageKind;
using storage::Lsn;
using storage::NodeId;
using storage::Position;
using storage::Term;
using testing::HasSubstr;

constexpr storage::Incarnation kIncarnation = {0xab, 1, 2,  3,  4,  5,  6,  7,
                                               8,    9, 10, 11, 12, 13, 14, 15};
constexpr storage::InstanceId kInstance = {0xcd, 0xef};

// The bytes of an array of bulk strings, from words with blanks between them.
std::string array(std::string_view words) {
  std::vector<std::string> all(1);
  for (const char byte : words) {
    if (byte == ' ') {
      all.emplace_back();
    } else {
      all.back() += byte;
    }
  }
  std::string bytes = base::concat("*", all.size(), "\r\n");
  for (const std::string& word : all) {
    bytes += base::concat("$", word.size(), "\r\n", word, "\r\n");
  }
  return bytes;
}

// The arguments of one message, as a session's parser gives them.
class Parsed {
 public:
  explicit Parsed(std::string_view bytes) {
    const std::span<char> room = parser_.reserve(bytes.size());
    EXPECT_GE(room.size(), bytes.size());
    std::memcpy(room.data(), bytes.data(), bytes.size());
    parser_.commit(bytes.size());
    EXPECT_EQ(parser_.next(), resp::Parser::Result::kCommand);
    EXPECT_EQ(parser_.buffered_bytes(), 0u);
  }
  resp::Arguments arguments() const { return parser_.arguments(); }

 private:
  resp::Parser parser_;
};

std::string error_of(std::vector<std::string_view> words) {
  words.insert(words.begin(), "REPLCONF");
  const absl::StatusOr<Message> message = decode(kIncarnation, words);
  return message.ok() ? "no error" : std::string(message.status().message());
}

replication::Message message_of(MessageKind kind) {
  replication::Message message;
  message.kind = kind;
  message.term = Term{7};
  message.wall_us = 1'700'000'000'000'000;
  return message;
}

replication::Message append_message() {
  replication::Message message = message_of(MessageKind::kAppend);
  message.position = {Term{6}, Lsn{41}};
  message.commit = Lsn{40};
  message.sent_us = -5;
  return message;
}

std::string two_records() {
  std::string bytes;
  storage::RecordHeader header;
  header.lsn = Lsn{42};
  header.term = Term{7};
  storage::encode_record(kIncarnation, header, "", bytes);
  header.lsn = Lsn{43};
  header.kind = storage::RecordKind::kEffects;
  storage::encode_record(kIncarnation, header, "some effects\r\n", bytes);
  return bytes;
}

Hello hello() {
  Hello hello;
  hello.version = 16;
  hello.cluster_id = "demo";
  hello.secret = "hunter2";
  hello.node = NodeId{3};
  hello.instance = kInstance;
  hello.incarnation = kIncarnation;
  hello.boot = 9;
  hello.noted = 2;
  hello.start = 7;
  return hello;
}

struct Golden {
  Message message;
  std::string words;
};

std::vector<Golden> replication_messages() {
  replication::Message vote = message_of(MessageKind::kVoteRequest);
  vote.position = {Term{6}, Lsn{41}};
  vote.sent_us = 99;
  vote.pre_vote = vote.everyone = true;
  replication::Message voted = message_of(MessageKind::kVoteReply);
  voted.position = {Term{5}, Lsn{30}};
  voted.sent_us = 99;
  voted.granted = true;
  voted.claim = {Term{6}, Lsn{33}};
  replication::Message ack = message_of(MessageKind::kAck);
  ack.position = {Term{6}, Lsn{41}};
  ack.sent_us = 123;
  replication::Message reject = ack;
  reject.kind = MessageKind::kReject;
  replication::Message countable = message_of(MessageKind::kCountable);
  countable.position = {Term{7}, Lsn{42}};
  countable.commit = Lsn{41};
  countable.countable = Lsn{43};
  countable.wall_us = 0;
  return {
      {countable, "REPLCONF COUNTABLE 7 7 42 41 43"},
      {vote, "REPLCONF VOTE 7 6 41 99 1 0 1 1700000000000000"},
      {voted, "REPLCONF VOTED 7 5 30 99 0 1 6 33 1700000000000000"},
      {ack, "REPLCONF ACK 7 6 41 123 1700000000000000"},
      {reject, "REPLCONF REJECT 7 6 41 123 1700000000000000"},
      {message_of(MessageKind::kTimeoutNow), "REPLCONF TIMEOUT-NOW 7 1700000000000000"},
  };
}

std::vector<Golden> other_messages() {
  Members members{Lsn{41}, {}};
  members.membership.members.push_back({.id = NodeId{3}, .address = "a:1", .instance = kInstance});
  return {
      {hello(),
       "REPLCONF HELLO 16 demo 3 cdef0000000000000000000000000000 "
       "ab0102030405060708090a0b0c0d0e0f 9 hunter2 0002000000000007"},
      {DirectoryVersion{2}, "REPLCONF VERSION 2"},
      {Birth{kIncarnation, 0xfeed, "record"},
       "REPLCONF BIRTH ab0102030405060708090a0b0c0d0e0f 000000000000feed record"},
      {members, "REPLCONF MEMBERS 41 " + replication::encode_membership(members.membership)},
      {SnapshotChunk{Term{7}, {Term{6}, Lsn{41}}, 100, 64, true, "chunk"},
       "REPLCONF SNAPSHOT 7 6 41 100 64 1 chunk"},
      {SnapshotAck{Term{7}, {Term{6}, Lsn{41}}, 69, true}, "REPLCONF SNAPSHOT-ACK 7 6 41 69 1"},
      {Sync{Lsn{41}}, "REPLCONF SYNC 41"},
      {Leaderless{{{0xab}, true, {Term{7}, Lsn{41}}, {Term{7}, Lsn{43}}, false, true}},
       "REPLCONF LEADERLESS ab000000000000000000000000000000 1 7 41 7 43 0 1"},
      {Files{5, "users", "options", "own", true}, "REPLCONF FILES 5 users options own 1 0"},
      {Files{5, "u", "o", "own", true, 160}, "REPLCONF FILES 5 u o own 1 0 160"},
      {Files{5, "u", "o", "own", true, 0, false, 0, "hash", true},
       "REPLCONF FILES 5 u o own 1 0 0 0 0 hash 1"},
      {Edits{true, 9, "old", "new"}, "REPLCONF EDITS 1 9 old new 0"},
      {Edited{9, {Term{7}, Lsn{43}}, "done"}, "REPLCONF EDITED 9 7 43 done"},
      {SnapshotWanted{Lsn{41}}, "REPLCONF SNAPSHOT-WANTED 41"},
      {LogWanted{Lsn{41}, Lsn{50}}, "REPLCONF LOG-WANTED 41 50"},
      {LogRecords{Lsn{41}, ""}, "REPLCONF LOG-RECORDS 41 "},
      {Relay{8, 2}, "REPLCONF RELAY 8 2 0 0 1 "},
      {Relay{8, Relay::kEnded, {Term{7}, Lsn{43}}}, "REPLCONF RELAY 8 0 7 43 0 "},
      {Gone{8}, "REPLCONF GONE 8"},
      {Alive{}, "REPLCONF GONE 0"},
      {Recall{8, 2}, "REPLCONF RECALL 8 2"},
      {Received{8, 2}, "REPLCONF RECEIVED 8 2"},
      {ReadIndex{Term{7}, 12}, "REPLCONF READ-INDEX 7 12"},
      {ReadIndexAck{Term{7}, 12, Lsn{43}, false}, "REPLCONF READ-INDEX-ACK 7 12 43 0"},
      {ReadIndexAck{Term{7}, 12, Lsn{43}, false, 0, 0, 0, Lsn{45}, {NodeId{1}, NodeId{3}}},
       "REPLCONF READ-INDEX-ACK 7 12 43 0 0 0 0 45 2 1 3"},
      {Count{{Term{7}, 12}}, "REPLCONF COUNT 7 12"},
      {Counted{{Term{7}, 12}, Lsn{44}}, "REPLCONF COUNTED 7 12 44"},
      {Subscribers{{{Subscription::kPattern, "n*", 3}, {Subscription::kShardChannel, "s", 0}}},
       "REPLCONF SUBSCRIBERS 2 1 n* 3 2 s 0"},
      {Used{{{0x64636261, 15, 'f', true}}}, "REPLCONF USED abcd\017f\001"},
      {DigestReport{Lsn{41}, 0xfeed}, "REPLCONF DIGEST 41 000000000000feed"},
      {Differs{Lsn{41}, UINT64_MAX}, "REPLCONF DIFFERS 41 ffffffffffffffff"},
      {OrphansAck{Term{7}, {Term{6}, Lsn{41}}, 3, 2, 1, true},
       "REPLCONF ORPHANS-ACK 7 6 41 3 2 1 1"},
      {Part{true, "piece"}, "REPLCONF PART 1 piece"},
  };
}

std::vector<Golden> standings() {
  return {
      {Standing{10, Term{7}, {storage::NodeId{3}}}, "REPLCONF STANDING 10 7 1 3 1"},
      {Standing{10, Term{7}, {}, true, Standing::Snapshot::kWaiting},
       "REPLCONF STANDING 10 7 0 1 1 0 0"},
      {Standing{10, Term{7}, {}, true, Standing::Snapshot::kWriting},
       "REPLCONF STANDING 10 7 0 1 0 1 0"},
      {Standing{10, Term{7}, {}, true, {}, Lsn{9}}, "REPLCONF STANDING 10 7 0 1 0 0 9"},
      {Standing{10, Term{7}, {}, true, {}, Lsn{0}, 77}, "REPLCONF STANDING 10 7 0 1 0 0 0 77"},
      {Standing{.priority = 10, .archives_from = Lsn{5}}, "REPLCONF STANDING 10 0 0 1 0 0 0 0 5"},
      {Standing{.priority = 10, .witness = true}, "REPLCONF STANDING 10 0 0 1 0 0 0 0 0 1"},
      {Standing{.priority = 10, .data_bytes = 900}, "REPLCONF STANDING 10 0 0 1 0 0 0 0 0 0 900"},
      {Standing{.priority = 10, .renamed = {"flushall", "keys"}},
       "REPLCONF STANDING 10 0 0 1 0 0 0 0 0 0 0 2 flushall keys"},
  };
}

std::vector<Golden> operators_messages() {
  return {
      {Request{5, true, {"SCRIPT", "KILL"}}, "REPLCONF REQUEST 5 1 2 SCRIPT KILL"},
      {Answer{5, "+OK"}, "REPLCONF ANSWER 5 +OK"},
      {Pause{5, 10, 11, ClientPause::Mode::kWrite, 900}, "REPLCONF PAUSE 5 10 11 1 900"},
      {Busy{Busy::With::kFunction, NodeId{3}}, "REPLCONF BUSY 2 3"},
  };
}

std::vector<Golden> packed_messages() {
  const std::string words = pack_words({{"GET", "k"}});
  PackedCommand command;
  command.settings = {.database = 15, .protocol = resp::Protocol::kResp3, .write_quorum = 1};
  command.serial = 5;
  command.words = words;
  Commands commands{8, 2, Term{7}, 1, "", 1};
  append_command(command, commands.bytes);
  Messages messages{9, "", 5, 9, 30, 4, 60};
  peer::append_message({"cn", "hi", {Term{7}, Lsn{43}}, 1, {2, 3, 4}}, messages.bytes);
  return {
      {commands, "REPLCONF COMMANDS 8 2 7 1 \102\017\001\005\007\002\003GET\001k"},
      {Replies{8, 2, {Term{7}, Lsn{43}}, false, "calls", "+OK"},
       "REPLCONF REPLIES 8 2 7 43 0 calls +OK"},
      {Replies{8, 2, {Term{7}, Lsn{43}}, false, "calls", "+OK", {Term{7}, Lsn{44}}},
       "REPLCONF REPLIES 8 2 7 43 0 calls +OK 7 44"},
      {messages, "REPLCONF MESSAGES 9 \007\053\001\002\003\004\002cn\002hi 5 9 30 4 60"},
      {MessagesAck{9}, "REPLCONF MESSAGES-ACK 9"},
  };
}

std::vector<Golden> golden() {
  std::vector<Golden> all = replication_messages();
  for (Golden& one : other_messages()) all.push_back(std::move(one));
  for (Golden& one : standings()) all.push_back(std::move(one));
  for (Golden& one : operators_messages()) all.push_back(std::move(one));
  for (Golden& one : packed_messages()) all.push_back(std::move(one));
  return all;
}

TEST(PeerMessageTest, EveryMessageHasTheBytesOfTheTable) {
  for (const Golden& one : golden()) EXPECT_EQ(encode(one.message), array(one.words)) << one.words;
}

TEST(PeerMessageTest, EveryMessageReadsBackAsItWas) {
  for (const Golden& one : golden()) {
    const Parsed parsed(array(one.words));
    const absl::StatusOr<Message> message = decode(kIncarnation, parsed.arguments());
    ASSERT_TRUE(message.ok()) << one.words << ": " << message.status();
    EXPECT_EQ(message->index(), one.message.index()) << one.words;
    EXPECT_EQ(encode(*message), encode(one.message)) << one.words;
  }
}

TEST(PeerMessageTest, MalformedCountsOfSubscribersAreRefused) {
  const std::string too_long(Subscribers::kMaxNameBytes + 1, 'x');
  EXPECT_EQ(error_of({"SUBSCRIBERS", "0"}), "no error");
  EXPECT_THAT(error_of({"SUBSCRIBERS", "513"}), testing::HasSubstr("counts:"));
  EXPECT_THAT(error_of({"SUBSCRIBERS", "1", "3", "c", "1"}), testing::HasSubstr("kind:"));
  EXPECT_THAT(error_of({"SUBSCRIBERS", "1", "0", too_long, "1"}), testing::HasSubstr("name:"));
  EXPECT_THAT(error_of({"SUBSCRIBERS", "1", "0", "c", "-1"}), testing::HasSubstr("subscribers:"));
}

TEST(PeerMessageTest, MalformedMessagesOfOperatorsAreRefused) {
  EXPECT_THAT(error_of({"REQUEST", "1", "0", "0"}), HasSubstr("words:"));
  EXPECT_THAT(error_of({"REQUEST", "1", "0", "65"}), HasSubstr("words:"));
  EXPECT_THAT(error_of({"REQUEST", "1", "0", "2", "SCRIPT"}), HasSubstr("word:"));
  EXPECT_THAT(error_of({"PAUSE", "0", "1", "2", "3", "4"}), HasSubstr("mode:"));
  EXPECT_THAT(error_of({"PAUSE", "0", "1", "2", "1", "-1"}), HasSubstr("time left:"));
  EXPECT_THAT(error_of({"PAUSE", "0", "9223372036854775807", "2", "1", "1"}), HasSubstr("ended:"));
  EXPECT_THAT(error_of({"BUSY", "3", "1"}), HasSubstr("with:"));
}

TEST(PeerMessageTest, MalformedPackedFieldsAreRefusedAndCommandsAreNotQuoted) {
  EXPECT_EQ(error_of({"COMMANDS", "8", "2", "7", "1", "\002\001\001\011\001\003secret"}),
            "REPLCONF COMMANDS: commands: expected one or more whole commands, got something else");
  EXPECT_THAT(error_of({"COMMANDS", "8", "2", "7", "3", "x"}), HasSubstr("oldest unanswered:"));
  EXPECT_THAT(error_of({"MESSAGES", "9", "\007\053\001"}), HasSubstr("messages:"));
}

TEST(PeerMessageTest, MalformedUsedKeysAreRefused) {
  const std::string most(kMaxUsedKeys * 7, '\1');
  EXPECT_EQ(error_of({"USED", most}), "no error");
  EXPECT_NE(error_of({"USED", most + most.substr(0, 7)}), "no error");
  EXPECT_NE(error_of({"USED", "abcd\017f"}), "no error");
}

TEST(PeerMessageTest, UsedKeysNameAnyDatabase) {
  const std::string_view words[] = {"REPLCONF", "USED", "abcd\377f\377"};
  const auto message = decode({}, words);
  ASSERT_TRUE(message.ok()) << message.status();
  const UsedKey& key = std::get<Used>(*message).keys.at(0);
  EXPECT_EQ(key.database, storage::kMaxDatabases - 1);
  EXPECT_TRUE(key.raised);
  EXPECT_TRUE(encode(*message).ends_with("abcd\377f\377\r\n"));
}

TEST(PeerMessageTest, AnAppendCarriesItsRecordsAsTheyAre) {
  const std::string records = two_records();
  const EncodedAppend append = encode_append(append_message(), records.size());
  EXPECT_EQ(append.head,
            "*9\r\n$8\r\nREPLCONF\r\n$6\r\nAPPEND\r\n$1\r\n7\r\n$1\r\n6\r\n$2\r\n41\r\n" +
                std::string("$2\r\n40\r\n$2\r\n-5\r\n$16\r\n1700000000000000\r\n$86\r\n"));
  EXPECT_EQ(append.tail, "\r\n");
  const Parsed parsed(append.head + records + append.tail);
  const absl::StatusOr<Message> decoded = decode(kIncarnation, parsed.arguments());
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  const auto& message = std::get<replication::Message>(*decoded);
  EXPECT_EQ(message.kind, MessageKind::kAppend);
  EXPECT_EQ(message.position, (Position{Term{6}, Lsn{41}}));
  EXPECT_EQ(message.commit, Lsn{40});
  EXPECT_EQ(message.sent_us, -5);
  ASSERT_EQ(message.records.size(), 2u);
  EXPECT_EQ(message.records[0].header.lsn, Lsn{42});
  EXPECT_EQ(message.records[1].payload, "some effects\r\n");
  EXPECT_EQ(message.records[1].bytes.data() + message.records[1].bytes.size(),
            parsed.arguments().back().data() + records.size());  // a view, not a copy
  EXPECT_EQ(encode(*decoded), append.head + records + append.tail);
}

TEST(PeerMessageTest, OrphansTravelAsTheyWereEncodedAndAreVerified) {
  for (const std::string& records : {std::string(), two_records()}) {
    const std::string bytes = encode(Orphans{Term{7}, 2, records});
    const Parsed parsed(bytes);
    const absl::StatusOr<Message> decoded = decode(kIncarnation, parsed.arguments());
    ASSERT_TRUE(decoded.ok()) << decoded.status();
    const auto& orphans = std::get<Orphans>(*decoded);
    EXPECT_EQ(orphans.term, Term{7});
    EXPECT_EQ(orphans.files_left, 2u);
    EXPECT_EQ(orphans.records, records);
  }
  std::string spoilt = two_records();
  spoilt.back() ^= 1;
  const std::string bytes = encode(Orphans{Term{7}, 2, spoilt});
  const Parsed parsed(bytes);
  EXPECT_THAT(std::string(decode(kIncarnation, parsed.arguments()).status().message()),
              HasSubstr("whole records of this cluster"));
}

TEST(PeerMessageTest, AHeartbeatIsAnAppendWithoutRecords) {
  const Parsed parsed(encode(Message{append_message()}));
  const absl::StatusOr<Message> decoded = decode(kIncarnation, parsed.arguments());
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_TRUE(std::get<replication::Message>(*decoded).records.empty());
}

TEST(PeerMessageTest, ARecordOfAnotherClusterOrADamagedOneIsRefused) {
  std::string records = two_records();
  const auto status_of = [&](const storage::Incarnation& incarnation) {
    const EncodedAppend append = encode_append(append_message(), records.size());
    return decode(incarnation, Parsed(append.head + records + append.tail).arguments()).status();
  };
  EXPECT_THAT(std::string(status_of({}).message()), HasSubstr("checksum is wrong at byte 0 of 86"));
  records[storage::kRecordHeaderBytes + 40] ^= 1;
  EXPECT_THAT(std::string(status_of(kIncarnation).message()),
              HasSubstr("checksum is wrong at byte 36 of 86"));
  records = two_records();
  records.pop_back();
  EXPECT_THAT(std::string(status_of(kIncarnation).message()), HasSubstr("a piece of one"));
}

TEST(PeerMessageTest, AHelloThatAsksForAChallengeHasNoSecret) {
  const std::string bytes = encode_without_secret(hello());
  EXPECT_EQ(bytes, array("REPLCONF HELLO 16 demo 3 cdef0000000000000000000000000000 "
                         "ab0102030405060708090a0b0c0d0e0f 9  0002000000000007"));
  const absl::StatusOr<Message> decoded = decode({}, Parsed(bytes).arguments());
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(std::get<Hello>(*decoded).secret, "");
  EXPECT_EQ(std::get<Hello>(*decoded).node, NodeId{3});
}

TEST(PeerMessageTest, HelloFieldsOfALaterVersionAreIgnored) {
  const std::string fields =
      " demo 3 cdef0000000000000000000000000000 ab0102030405060708090a0b0c0d0e0f 9 "
      "hunter2 0001000000000007";
  const uint32_t later = storage::newest_version() + 1;
  const absl::StatusOr<Message> decoded = decode(
      {},
      Parsed(array("REPLCONF HELLO " + std::to_string(later) + fields + " and more")).arguments());
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(std::get<Hello>(*decoded).version, later);
  EXPECT_EQ(std::get<Hello>(*decoded).node, NodeId{3});
  EXPECT_EQ(std::get<Hello>(*decoded).secret, "hunter2");
  EXPECT_EQ(error_of({"HELLO", "16", "demo", "3", std::string(32, '1'), std::string(32, '2'), "9",
                      "hunter2", "0001000000000007", "more"}),
            "REPLCONF HELLO: fields: expected 8, got 9");
}

TEST(PeerMessageTest, AWrongHelloFieldBeforeIgnoredOnesIsAnError) {
  const std::string id(32, '0');
  EXPECT_EQ(error_of({"HELLO", "99", "demo", "x", id, id, "9", "secret", "more"}),
            "REPLCONF HELLO: node id: expected a number from 0 to 65535, got 1 other bytes");
}

TEST(PeerMessageTest, ErrorsSayWhatWasExpectedAndWhatCame) {
  EXPECT_EQ(error_of({}), "expected REPLCONF and a word, got \"REPLCONF\"");
  EXPECT_EQ(error_of({"CAPA"}), "REPLCONF: expected a message between nodes, got \"CAPA\"");
  EXPECT_EQ(error_of({"GONE"}), "REPLCONF GONE: client: expected a field, got nothing");
  EXPECT_EQ(error_of({"gone", "x\r\n"}),
            "REPLCONF GONE: client: expected a number from 0 to 18446744073709551615, got "
            "\"x\\r\\n\"");
  EXPECT_EQ(error_of({"GONE", "1", "2"}), "REPLCONF GONE: fields: expected 1, got 2");
  EXPECT_EQ(error_of({"PART", "2", "x"}), "REPLCONF PART: last: expected 0 or 1, got \"2\"");
  EXPECT_EQ(error_of({"DIGEST", "1", "FEED"}),
            "REPLCONF DIGEST: digest: expected 16 hexadecimal digits, got \"FEED\"");
  EXPECT_EQ(error_of({"BUSY", "256", "1"}),
            "REPLCONF BUSY: with: expected a number from 0 to 2, got \"256\"");
  EXPECT_EQ(error_of({"SNAPSHOT", "1", "1", "1", "10", "8", "0", "abc"}),
            "REPLCONF SNAPSHOT: bytes: expected no more than 10 in all, got 3 from 8");
  const std::string long_word(1000, 'x');
  EXPECT_THAT(error_of({"GONE", long_word}), HasSubstr("x\" ... (1000 bytes)"));
  EXPECT_LT(error_of({"GONE", long_word}).size(), 250u);
}

// One above the highest term: a node that adopted it could never vote again.
TEST(PeerMessageTest, TermsAndLsnsAboveTheMaximumAreRefused) {
  const std::string most = std::to_string(storage::kMaxCount);
  EXPECT_EQ(error_of({"TIMEOUT-NOW", most, "0"}), "no error");
  EXPECT_EQ(error_of({"TIMEOUT-NOW", "18446744073709551615", "0"}),
            "REPLCONF TIMEOUT-NOW: term: expected a number from 0 to " + most +
                ", got \"18446744073709551615\"");
  EXPECT_THAT(error_of({"ACK", "1", "1", "18446744073709551615", "0", "0"}),
              HasSubstr("position: expected"));
}

TEST(PeerMessageTest, ErrorsAboutAHelloQuoteNoField) {
  EXPECT_EQ(error_of({"HELLO", "16", "demo", "hunter2"}),
            "REPLCONF HELLO: node id: expected a number from 0 to 65535, got 7 other bytes");
  EXPECT_EQ(error_of({"HELLO", "hunter2"}),
            "REPLCONF HELLO: version: expected a number from 0 to 4294967295, got 7 other bytes");
}

// So many of its last fields are left out if they are empty.
bool may_lack(const Message& message, size_t fields) {
  if (const auto* ack = std::get_if<ReadIndexAck>(&message))
    return ack->countable != Lsn{0} && (fields == 4 || fields == 6 || fields == 7);
  if (const auto* replies = std::get_if<Replies>(&message))
    return replies->after.lsn != Lsn{0} && fields == 2;
  if (const auto* files = std::get_if<Files>(&message))
    return files->has_users ? fields <= 5 : files->usable_memory != 0 && fields == 1;
  if (const auto* standing = std::get_if<Standing>(&message)) {
    if (const size_t names = standing->renamed.size(); names != 0)
      return (fields > names && fields <= names + 5) || fields == names + 8;
    // Each of the last four fields may be the end. The three before them come together.
    const size_t single = standing->data_bytes != 0           ? 4
                          : standing->witness                 ? 3
                          : standing->archives_from != Lsn{0} ? 2
                                                              : standing->declared != 0;
    if (single != 0) return fields <= single || fields == single + 3;
    return (standing->snapshot != Standing::Snapshot::kNone || standing->archive_hold != Lsn{0}) &&
           fields == 3;
  }
  return false;
}

TEST(PeerMessageTest, FewerOrMoreFieldsThanThereAreIsAnError) {
  for (const Golden& one : golden()) {
    const Parsed parsed(array(one.words));
    std::vector<std::string_view> words(parsed.arguments().begin(), parsed.arguments().end());
    for (size_t count = 0; count < words.size(); ++count) {
      if (may_lack(one.message, words.size() - count)) continue;
      EXPECT_FALSE(decode(kIncarnation, std::span(words).first(count)).ok()) << one.words;
    }
    words.push_back("more");
    EXPECT_FALSE(decode(kIncarnation, words).ok()) << one.words;
  }
}

TEST(PeerMessageTest, RandomFieldsNeverCrashTheDecoder) {
  std::mt19937_64 random(1);
  const std::string pool[] = {"",
                              "0",
                              "1",
                              "-1",
                              "99999999999999999999",
                              "x",
                              std::string(32, 'a'),
                              std::string(16, '0'),
                              two_records()};
  for (int round = 0; round < 2000; ++round) {
    for (const Golden& one : golden()) {
      const Parsed parsed(array(one.words));
      std::vector<std::string_view> words(parsed.arguments().begin(), parsed.arguments().end());
      words[2 + random() % (words.size() - 2)] = pool[random() % std::size(pool)];
      const absl::StatusOr<Message> message = decode(kIncarnation, words);
      if (message.ok()) {
        EXPECT_EQ(encode(*message).empty(), false);
      }
    }
  }
}

TEST(PeerMessageTest, PeerWordsAreNotThoseOfRedis) {
  for (const Golden& one : golden()) {
    const Parsed parsed(array(one.words));
    EXPECT_TRUE(is_peer_word(parsed.arguments()[1])) << one.words;
  }
  for (const char* word : {"LISTENING-PORT", "IP-ADDRESS", "CAPA", "GETACK", "RDB-ONLY", ""}) {
    EXPECT_FALSE(is_peer_word(word)) << word;
  }
  EXPECT_TRUE(is_peer_word("append"));
}

TEST(PeerFieldsTest, HexIsLowerCaseAndOfOneLength) {
  const auto id_in = [](std::string_view text) {
    const std::string_view words[] = {"REPLCONF", "HELLO", text};
    FieldReader fields(words);
    const Id id = fields.id("id");
    return fields.failed() ? std::nullopt : std::optional(id);
  };
  const auto digest_in = [](std::string_view text) {
    const std::string_view words[] = {"REPLCONF", "HELLO", text};
    FieldReader fields(words);
    const uint64_t digest = fields.digest("digest");
    return fields.failed() ? std::nullopt : std::optional(digest);
  };
  EXPECT_EQ(id_in("ab0102030405060708090a0b0c0d0e0f"), kIncarnation);
  EXPECT_FALSE(id_in("AB0102030405060708090a0b0c0d0e0f").has_value());
  EXPECT_FALSE(id_in("ab").has_value());
  EXPECT_EQ(digest_in("00000000deadbeef"), uint64_t{0xdeadbeef});
  EXPECT_FALSE(digest_in("deadbeef").has_value());
  EXPECT_FALSE(digest_in("-000000deadbeef0").has_value());
}

}  // namespace
}  // namespace kvorum::server::peer
