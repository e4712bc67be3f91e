#include "tools/print.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/log/record_output.h"

namespace kvorum::tools {
namespace {

std::string printed_record(const storage::RecordOutput& output, bool json) {
  storage::RecordHeader header;
  header.source = {.stream = 5, .sequence = 9};
  std::string bytes;
  storage::begin_record(bytes);
  storage::seal_record({}, header, bytes, &output);
  std::string_view rest = bytes;
  testing::internal::CaptureStdout();
  make_printer(json)->record(storage::take_record(rest));
  return testing::internal::GetCapturedStdout();
}

TEST(PrintTest, ARecordShowsItsRepliesAndMessages) {
  std::string replies, messages;
  storage::append_reply({2, "+A"}, replies);
  storage::append_reply({0, ":1"}, replies);
  storage::append_message({"cnews", "x"}, messages);
  storage::append_message({"sshard", "y"}, messages);
  EXPECT_THAT(printed_record({replies, messages}, false),
              testing::EndsWith(R"(forwarded 5/9 reply 7 "+A" reply 9 ":1")"
                                R"( publish "news" "x" spublish "shard" "y")"
                                "\n"));
  EXPECT_THAT(printed_record({replies, messages}, true),
              testing::EndsWith(R"("stream":5,"sequence":9,)"
                                R"("replies":[{"sequence":7,"reply":"+A"},)"
                                R"({"sequence":9,"reply":":1"}],)"
                                R"("messages":[{"publish":"news","text":"x"},)"
                                R"({"spublish":"shard","text":"y"}]})"
                                "\n"));
}

TEST(PrintTest, RepliesAndMessagesThatAreCutShortAreLeftOut) {
  std::string replies, messages;
  storage::append_reply({300, "+OK\r\n"}, replies);
  storage::append_message({"cnews", "xyz"}, messages);
  while (!messages.empty()) {
    if (!replies.empty()) replies.pop_back();
    messages.pop_back();
    EXPECT_THAT(printed_record({replies, messages}, false), testing::EndsWith("forwarded 5/9\n"));
  }
}

}  // namespace
}  // namespace kvorum::tools
