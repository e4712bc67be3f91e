#include "resp/commands_ahead.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "resp/request.h"
#include "tests/unit/resp/parse.h"

namespace kvorum::resp {
namespace {

// Gives the parser a piece as an I/O thread does.
void put_found(Parser& parser, std::string_view piece) {
  std::vector<Mark> marks;
  const size_t offset = find_commands(piece, marks);
  const std::span<char> room = parser.reserve(piece.size());
  ASSERT_EQ(piece.copy(room.data(), room.size()), piece.size());
  parser.commit(piece.size(), {offset, marks});
}

Parsed parse_found(std::string_view bytes, const Limits& limits, size_t piece, size_t keys_ahead) {
  Parser parser(limits);
  Parsed parsed;
  std::vector<std::string_view> keys(keys_ahead);
  for (size_t at = 0; at < bytes.size() && parsed.error.empty(); at += piece) {
    put_found(parser, bytes.substr(at, piece));
    parser.look_ahead(keys);
    take(parser, parsed);
  }
  return parsed;
}

TEST(CommandsAhead, APieceThatBeginsInsideACommandYieldsTheFollowingOnes) {
  const std::string get = encode_request({"GET", "key"});
  std::vector<Mark> marks;
  EXPECT_EQ(find_commands((get + get + get + "*2\r\n$3").substr(5), marks), get.size() - 5);
  ASSERT_EQ(marks.size(), 6U);
  EXPECT_EQ(marks[3].command.bytes, get.size());
  EXPECT_EQ(marks[5].argument.offset, get.find("key"));
}

TEST(CommandsAhead, TheParserTakesWhatWasFoundWithoutParsingIt) {
  std::string bytes = encode_request({"GET", "key"});
  std::vector<Mark> marks;
  ASSERT_EQ(find_commands(bytes, marks), 0U);
  bytes[1] = 'x';  // no count
  Parser parser;
  bytes.copy(parser.reserve(bytes.size()).data(), bytes.size());
  parser.commit(bytes.size(), {0, marks});
  Parsed parsed;
  take(parser, parsed);
  EXPECT_EQ(parsed, (Parsed{{{"GET", "key"}}, ""}));
}

TEST(CommandsAhead, NeitherCutsNorValuesThatLookLikeCommandsChangeTheResult) {
  const std::string get = encode_request({"GET", "key"});
  const std::string bytes =
      get + encode_request({"SET", "k", "\r\n" + get + get}) + get + "PING\r\n" + get + "*0\r\n" +
      get + encode_request({"DEL", "1", "2", "3", "4", "5", "6", "7", "8"}) + get + "*x\r\n" + get;
  for (const Limits& limits : {Limits{}, Limits{.max_arguments = 2}, Limits{.max_bulk_bytes = 9}}) {
    const Parsed expected = parse(bytes, limits);
    for (size_t piece = 1; piece <= bytes.size(); ++piece) {
      ASSERT_EQ(parse_found(bytes, limits, piece, piece % 4), expected) << piece;
    }
  }
}

TEST(CommandsAhead, LowerLimitsApplyToCommandsThatWereParsedAhead) {
  Parser parser;
  put_found(parser, encode_request({"RESET"}) + encode_request({"GET", "a long key"}));
  ASSERT_EQ(parser.next(), Parser::Result::kCommand);
  parser.set_limits({.max_bulk_bytes = 5});
  EXPECT_EQ(parser.next(), Parser::Result::kError);
}

}  // namespace
}  // namespace kvorum::resp
