#include "storage/rdb/rdb_skip.h"

#include <string_view>

#include "base/long_work.h"
#include "storage/rdb/rdb_module.h"

namespace kvorum::storage {
namespace {

bool skip_lengths(RdbInput& input, int count) {
  uint64_t ignored = 0;
  for (int i = 0; i < count; ++i) {
    if (!input.take_length(ignored)) return false;
  }
  return true;
}

}  // namespace

bool skip_module_parts(RdbInput& input) {
  using enum rdb_module::Part;
  base::LongLoop loop;
  for (uint64_t part = kString;; loop.step()) {
    if (!input.take_length(part)) return false;
    bool skipped = false;
    switch (part) {
      case kEnd:
        return true;
      case kSigned:
      case kUnsigned:
        skipped = skip_lengths(input, 1);
        break;
      case kFloat:
        skipped = input.skip(sizeof(float));
        break;
      case kDouble:
        skipped = input.skip(sizeof(double));
        break;
      case kString:
        skipped = input.skip_string();
        break;
      default:
        return input.refuse("a module's value with a part of an unknown type");
    }
    if (!skipped) return false;
  }
}

bool skip_array(RdbInput& input) {
  enum Kind : uint8_t { kLongText, kInteger, kReal, kShortText };
  uint64_t count = 0;
  uint64_t has_cursor = 0;
  if (!input.take_length(count) || !input.take_length(has_cursor)) return false;
  if (has_cursor != 0 && !skip_lengths(input, 1)) return false;
  for (base::LongLoop loop; count > 0; --count, loop.step()) {
    uint64_t index = 0;
    uint64_t kind = 0;
    if (!input.take_length(index) || !input.take_length(kind)) return false;
    if (kind > kShortText) return input.refuse("an array's element of no known kind");
    const bool is_number = kind == kInteger || kind == kReal;
    if (!(is_number ? input.skip(sizeof(uint64_t)) : input.skip_string())) return false;
  }
  return true;
}

bool skip_path_hash(RdbInput& input) {
  const auto field = [&input] { return input.skip_string() && input.skip_string(); };
  return input.take_counted([&] { return input.skip_string() && input.take_counted(field); });
}

bool skip_key_metadata(RdbInput& input) {
  constexpr uint64_t kClassBytes = 4;
  return input.take_counted([&] { return input.skip(kClassBytes) && skip_module_parts(input); });
}

bool skip_old_function(RdbInput& input) {
  uint64_t has_description = 0;
  return input.skip_string() && input.skip_string() && input.take_length(has_description) &&
         (has_description == 0 || input.skip_string()) && input.skip_string();
}

}  // namespace kvorum::storage
