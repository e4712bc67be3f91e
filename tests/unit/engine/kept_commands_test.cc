#include <gtest/gtest.h>

#include "server/engine/session/output_queue.h"

namespace kvorum::server {
namespace {

// A read and a write are cut off the log. Another leader then decides about the write.
OutputQueue read_and_write_after_cut(bool committed, bool offered) {
  const OutputQueue::Errors errors = {"-write ", "-read ", offered ? "-in doubt " : ""};
  OutputQueue output;
  for (const OutputKind kind : {OutputKind::kRead, OutputKind::kWrite}) {
    output.buffer() += "reply ";
    output.seal(Gate{.lsn = storage::Lsn{1}}, kind);
    output.command_buffer() += kind == OutputKind::kRead ? "GET" : "INCR";
    output.keep_command();
  }
  output.cut_above(storage::Lsn{0}, errors);
  EXPECT_FALSE(output.open({}) || output.must_repeat());
  output.settle([&](storage::Position) { return committed; }, errors);
  output.open({.commit = storage::Lsn{1}});
  return output;
}

TEST(KeptCommands, AreRepeatedIfNoneHasTakenEffect) {
  OutputQueue output = read_and_write_after_cut(/*committed=*/false, /*offered=*/false);
  ASSERT_TRUE(output.must_repeat());
  const auto repeated = output.take_repeated();
  ASSERT_EQ(repeated.size(), 2U);
  EXPECT_EQ(repeated[0].command + " " + repeated[1].command, "GET INCR");
  EXPECT_EQ(output.size() + output.kept_bytes(), 0U);
}

TEST(KeptCommands, AreNotRepeatedIfALaterWriteHasTakenEffectOrMay) {
  EXPECT_EQ(read_and_write_after_cut(/*committed=*/true, /*offered=*/false).sendable(),
            "-read reply ");
  EXPECT_EQ(read_and_write_after_cut(/*committed=*/false, /*offered=*/true).sendable(),
            "-read -in doubt ");
}

TEST(KeptCommands, AreNotRepeatedAfterTheirDeadline) {
  OutputQueue output = read_and_write_after_cut(/*committed=*/false, /*offered=*/false);
  output.expire(INT64_MAX, {"-late ", "-late "});
  EXPECT_TRUE(output.open({}));
  EXPECT_FALSE(output.must_repeat());
  EXPECT_EQ(output.sendable(), "-read -write ");
}

}  // namespace
}  // namespace kvorum::server
