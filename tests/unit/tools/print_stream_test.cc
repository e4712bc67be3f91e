#include <gtest/gtest.h>

#include "storage/types/stream/stream_change.h"
#include "tools/print.h"

namespace kvorum::tools {
namespace {

TEST(PrintStream, AChangeIsShownStepByStep) {
  namespace name = storage::stream_name;
  const std::string_view words[] = {"f", "v"};
  std::string change;
  append_put_step(storage::NewStreamEntry{{5, 1}, words}, change);
  append_put_step(storage::StreamPending{"g", {5, 1}, "c", 70, 2}, change);
  storage::append_take_step(name::pending("g", {4, 0}), change);
  storage::append_take_range_step(name::entry({}), name::entry({3, 0}), change);
  EXPECT_EQ(describe(storage::Effect{.kind = storage::EffectKind::kChange,
                                     .type = storage::ValueType::kStream,
                                     .key = "s",
                                     .value = change}),
            R"(change db 0 "s": entry 5-1 "f" "v", pending "g" 5-1 for "c" delivery 2 at 70 ms, )"
            R"(take pending "g" 4-0, take entry 0-0 to entry 3-0)");
}

TEST(PrintStream, ThePartsOfVersion9AreShown) {
  std::string change;
  append_put_step(storage::StreamConsumer{"g", "c", 70, storage::kNeverActive}, change);
  append_put_step(storage::StreamPending{"g", {5, 1}, "", 0, 2, 3}, change);
  append_put_step(storage::StreamIdempotence{1, 2, 3, 4}, change);
  append_put_step(storage::StreamToken{"p", "t", {5, 1}}, change);
  EXPECT_EQ(describe(storage::Effect{.kind = storage::EffectKind::kChange,
                                     .type = storage::ValueType::kStream,
                                     .key = "s",
                                     .value = change}),
            R"(change db 0 "s": consumer "g" "c" seen 70 ms never active, )"
            R"(pending "g" 5-1 released as number 3 after delivery 2, )"
            R"(idempotence 1 s maxsize 2 added 3 duplicates 4, token "p" "t" for 5-1)");
}

}  // namespace
}  // namespace kvorum::tools
