#include <gtest/gtest.h>

#include "storage/values/stream_change.h"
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

}  // namespace
}  // namespace kvorum::tools
