// Conditions on the string that a key holds: IFEQ, IFNE, IFDEQ and IFDNE of SET and DELEX. Belongs
// to the loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/engine/command/command.h"

namespace kvorum::server {

enum class ValueTest : uint8_t { kNone, kEqual, kDifferent, kDigestEqual, kDigestDifferent };
// kNone for any other word.
[[nodiscard]] ValueTest value_test(std::string_view word);

struct ValueCondition {
  ValueTest test = ValueTest::kNone;
  std::string_view operand = {};  // a value, or a digest in any case

  // REQUIRES: test != kNone, as for met_by().
  [[nodiscard]] bool met_without_key() const {
    return test == ValueTest::kDifferent || test == ValueTest::kDigestDifferent;
  }
  [[nodiscard]] bool met_by(std::string_view value) const;
};

// True, after replying with an error, if the condition has a digest of the wrong length.
[[nodiscard]] bool refuse_bad_digest(CommandContext& context, const ValueCondition& condition);

// What DIGEST answers: XXH3 with 64 bits, as 16 hexadecimal digits. Clients compute it too.
[[nodiscard]] std::string string_digest(std::string_view value);

}  // namespace kvorum::server
