// How the parts of a long message between nodes are put together again.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "server/cluster/wire/peer_message.h"

namespace kvorum::server::peer {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

std::vector<Part> parts_of(const std::string& bytes, size_t size) {
  std::vector<Part> parts;
  for (size_t at = 0; at < bytes.size(); at += size) {
    parts.push_back({at + size >= bytes.size(), bytes.substr(at, size)});
  }
  return parts;
}

TEST(PartAssemblerTest, PartsPutTogetherAreTheMessage) {
  const std::string bytes = encode(Message{Answer{1, std::string(1000, 'x')}});
  PartAssembler assembler;
  for (const size_t size : {size_t{1}, size_t{7}, size_t{100}, bytes.size()}) {
    for (const Part& part : parts_of(bytes, size)) {
      const absl::StatusOr<bool> whole = assembler.add(part);
      ASSERT_TRUE(whole.ok()) << whole.status();
      ASSERT_EQ(*whole, part.last);
    }
    const auto message = decode(storage::Incarnation{}, assembler.arguments());
    ASSERT_TRUE(message.ok()) << message.status();
    EXPECT_EQ(encode(*message), bytes);
    if (size == 7) assembler.release();  // the next message is decoded all the same
  }
}

TEST(PartAssemblerTest, PartsThatEndTooEarlyOrTooLateAreAnError) {
  const std::string bytes = encode(Message{Gone{1}});
  const auto error = [](const std::vector<Part>& parts) {
    PartAssembler assembler;
    for (const Part& part : parts) {
      if (const auto whole = assembler.add(part); !whole.ok()) {
        return std::string(whole.status().message());
      }
    }
    return std::string("none");
  };
  EXPECT_THAT(error({{true, bytes.substr(0, 20)}}), HasSubstr("expected the end of a message"));
  EXPECT_THAT(error({{false, bytes}}), HasSubstr("expected more parts, got its end"));
  EXPECT_THAT(error({{true, bytes + "*1"}}), StartsWith("REPLCONF PART: expected"));
  EXPECT_THAT(error({{true, bytes + bytes}}), StartsWith("REPLCONF PART: expected"));
  EXPECT_THAT(error({{true, "*x\r\n"}}), HasSubstr("Protocol error"));
  EXPECT_THAT(error({{true, ""}}), HasSubstr("expected the end of a message"));
}

TEST(PartAssemblerTest, AnAnnouncedLengthIsNotAllocated) {
  PartAssembler assembler;
  const absl::StatusOr<bool> whole =
      assembler.add({false, "*3\r\n$8\r\nREPLCONF\r\n$5\r\nBIRTH\r\n$2147483648\r\nabc"});
  ASSERT_TRUE(whole.ok()) << whole.status();
  EXPECT_FALSE(*whole);
  EXPECT_FALSE(PartAssembler().add({false, "*1\r\n$4294967296\r\n"}).ok());
}

}  // namespace
}  // namespace kvorum::server::peer
