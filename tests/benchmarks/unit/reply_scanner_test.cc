#include "tests/benchmarks/reply_scanner.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace kvorum::load {
namespace {

constexpr std::string_view kReplies =
    "+OK\r\n:42\r\n$5\r\na\r\nbc\r\n$0\r\n\r\n$-1\r\n-ERR first\r\n-ERR second\r\n"
    "*3\r\n*2\r\n$10\r\n0123456789\r\n$-1\r\n:1\r\n$1\r\nx\r\n*0\r\n*-1\r\n";

void expect_counts_however_cut(std::string_view bytes, const ReplyCounts& expected) {
  for (size_t chunk = 1; chunk <= bytes.size(); ++chunk) {
    ReplyScanner scanner;
    ReplyCounts total;
    for (size_t at = 0; at < bytes.size(); at += chunk) {
      const ReplyCounts counts = scanner.feed(bytes.substr(at, chunk));
      total.replies += counts.replies;
      total.errors += counts.errors;
      total.nils += counts.nils;
    }
    EXPECT_FALSE(scanner.malformed());
    EXPECT_EQ(total.replies, expected.replies) << chunk;
    EXPECT_EQ(total.errors, expected.errors) << chunk;
    EXPECT_EQ(total.nils, expected.nils) << chunk;
    EXPECT_EQ(scanner.first_error(), expected.errors == 0 ? "" : "ERR first");
  }
}

TEST(ReplyScanner, CountsTheSameHoweverTheBytesAreCut) {
  expect_counts_however_cut(kReplies, {.replies = 10, .errors = 2, .nils = 4});
}

TEST(ReplyScanner, CountsResp3Replies) {
  expect_counts_however_cut(
      "%2\r\n$5\r\nproto\r\n:3\r\n+flags\r\n~2\r\n#t\r\n#f\r\n"
      "_\r\n,1.5\r\n(12345678901234567890\r\n=8\r\ntxt:a\r\nb\r\n%0\r\n",
      {.replies = 6, .nils = 2});
}

TEST(ReplyScanner, PushesCountNeitherAsRepliesNorAsNils) {
  const std::string one_key = ">2\r\n$10\r\ninvalidate\r\n*1\r\n$3\r\nkey\r\n";
  const std::string all_keys = ">2\r\n$10\r\ninvalidate\r\n_\r\n";
  expect_counts_however_cut(one_key + "$1\r\nv\r\n" + all_keys + one_key + "_\r\n" + all_keys,
                            {.replies = 2, .nils = 1});
}

TEST(ReplyScanner, AnUnfinishedReplyIsNotCounted) {
  ReplyScanner scanner;
  EXPECT_EQ(scanner.feed("$3\r\nabc\r").replies, 0U);
  EXPECT_EQ(scanner.feed("\n").replies, 1U);
}

TEST(ReplyScanner, WhatIsNoReplyIsMalformed) {
  for (const std::string_view bytes : {"HTTP/1.1\r\n", "$x\r\n", "$-2\r\n", "+OK\n", "%?\r\n"}) {
    ReplyScanner scanner;
    scanner.feed(bytes);
    EXPECT_TRUE(scanner.malformed()) << bytes;
  }
}

}  // namespace
}  // namespace kvorum::load
