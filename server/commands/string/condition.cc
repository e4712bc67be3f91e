#include "server/commands/string/condition.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "base/long_work.h"
#include "server/engine/arguments.h"
#include "storage/values/digest.h"

namespace kvorum::server {

namespace {

constexpr size_t kStringDigestDigits = 16;

uint64_t hash_whole_string(std::string_view value) {
  if (value.size() <= base::kStretchBytes) return XXH3_64bits(value.data(), value.size());
  XXH3_state_t state{};
  XXH3_64bits_reset(&state);
  base::in_stretches(value, [&state](std::string_view piece) {
    XXH3_64bits_update(&state, piece.data(), piece.size());
  });
  return XXH3_64bits_digest(&state);
}

bool equal_long_strings(std::string_view value, std::string_view other) {
  if (value.size() != other.size()) return false;
  bool equal = true;
  base::in_stretches(value, [&](std::string_view piece) {
    equal = equal && other.starts_with(piece);
    other.remove_prefix(piece.size());
  });
  return equal;
}

bool compares_digests(ValueTest test) {
  return test == ValueTest::kDigestEqual || test == ValueTest::kDigestDifferent;
}

}  // namespace

ValueTest value_test(std::string_view word) {
  if (is_word(word, "IFEQ")) return ValueTest::kEqual;
  if (is_word(word, "IFNE")) return ValueTest::kDifferent;
  if (is_word(word, "IFDEQ")) return ValueTest::kDigestEqual;
  return is_word(word, "IFDNE") ? ValueTest::kDigestDifferent : ValueTest::kNone;
}

bool ValueCondition::met_by(std::string_view value) const {
  const bool equal = compares_digests(test) ? is_word(operand, string_digest(value))
                                            : equal_long_strings(value, operand);
  return equal == (test == ValueTest::kEqual || test == ValueTest::kDigestEqual);
}

bool refuse_bad_digest(CommandContext& context, const ValueCondition& condition) {
  if (!compares_digests(condition.test) || condition.operand.size() == kStringDigestDigits) {
    return false;
  }
  context.reply.error("ERR must be exactly 16 hexadecimal characters");
  return true;
}

std::string string_digest(std::string_view value) {
  return absl::StrCat(absl::Hex(hash_whole_string(value), absl::kZeroPad16));
}

}  // namespace kvorum::server
