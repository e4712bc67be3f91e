// Replies compared with those recorded from redis-server 7.0.15, byte for byte but for the words of
// COMMAND DOCS: golden/*.txt, in the format that golden/record describes. Every section is a test
// of its own. Files of commands that came later say which version has answered.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "resp/reply_reader.h"
#include "tests/unit/node/golden_file.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using golden::Exchange;
using golden::Section;

std::string escape(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '\r') {
      text += "\\r";
    } else if (c == '\n') {
      text += "\\n";
    } else if (c == '\t') {
      text += "\\t";
    } else if (c == '\\') {
      text += "\\\\";
    } else if (byte >= 0x20 && byte < 0x7f) {
      text += c;
    } else {
      text += {'\\', 'x', kDigits[byte >> 4], kDigits[byte & 15]};
    }
  }
  return text;
}

// The structure that golden/record writes for "S>": names and values, without those that only Redis
// has.
std::string structure(const resp::Reply& reply) {
  using Type = resp::Reply::Type;
  if (reply.type == Type::kInteger) return std::to_string(reply.integer);
  const bool map = reply.type == Type::kMap;
  if (!map && reply.type != Type::kArray && reply.type != Type::kSet) {
    return reply.text.empty() ? "\"\"" : reply.text;
  }
  const auto& elements = reply.elements;
  std::string text;
  for (size_t i = 0; i < elements.size(); i += map ? 2 : 1) {
    if (i > 0) text += ' ';
    if (map) text += elements[i].text + '=';
    if (map && elements[i].text == "summary") {
      EXPECT_FALSE(elements[i + 1].text.empty());
      text += '*';
    } else {
      text += structure(elements[map ? i + 1 : i]);
    }
  }
  return '(' + text + ')';
}

class Golden : public NodeFixture, public testing::WithParamInterface<Section> {
 protected:
  // The keyspace events that the listener has got, as golden/record writes them.
  std::string take_events(Session& listener) {
    constexpr std::string_view kChannel = "__keyevent@";
    resp::ReplyReader reader;
    reader.feed(take(listener));
    std::string events;
    resp::Reply message;
    while (reader.next(message) == resp::ReplyReader::Result::kReply) {
      const std::string& channel = message.elements.at(2).text;  // __keyevent@0__:set
      const size_t end = channel.find("__:");
      if (!events.empty()) events += ' ';
      events += channel.substr(kChannel.size(), end - kChannel.size()) + channel.substr(end + 2) +
                ':' + message.elements.at(3).text;
    }
    return events.empty() ? "(none)" : events;
  }
};

TEST_P(Golden, RepliesAreThoseOfRedis) {
  Session& resp2 = connect();
  Session& resp3 = connect();
  Session& observed = connect();
  Session& listener = connect();
  resp3.protocol = resp::Protocol::kResp3;
  if (GetParam().file.ends_with("events")) {
    set_option("notify-keyspace-events", "EAnm");
    run(listener, {"PSUBSCRIBE", "__keyevent@*"});
  }
  for (const Exchange& exchange : GetParam().exchanges()) {
    SCOPED_TRACE(GetParam().file + ".txt:" + std::to_string(exchange.line));
    if (exchange.prefix == "E") {
      run(observed, exchange.arguments);
      EXPECT_EQ(escape(take_events(listener)), exchange.reply);
      continue;
    }
    if (exchange.prefix == "S") {
      resp::ReplyReader reader;
      reader.feed(run(resp3, exchange.arguments));
      resp::Reply reply;
      ASSERT_EQ(reader.next(reply), resp::ReplyReader::Result::kReply);
      EXPECT_EQ(structure(reply), exchange.reply);
      continue;
    }
    take(listener);
    EXPECT_EQ(escape(run(exchange.prefix == "3" ? resp3 : resp2, exchange.arguments)),
              exchange.reply);
  }
}

INSTANTIATE_TEST_SUITE_P(Section, Golden, testing::ValuesIn(golden::read_sections()),
                         [](const auto& section) {
                           return section.param.file + "_" + section.param.name;
                         });

}  // namespace
}  // namespace kvorum::server
