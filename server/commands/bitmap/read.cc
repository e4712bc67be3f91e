// Commands that read bits.
#include <algorithm>

#include "server/commands/bitmap/bits.h"
#include "server/commands/bitmap/handlers.h"
#include "server/commands/bitmap/offset.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::Entry;
using storage::ValueType;

namespace {

// The unit in which BITCOUNT and BITPOS are given a range.
bool read_unit(CommandContext& context, std::string_view word, bool& in_bits) {
  in_bits = is_word(word, "BIT");
  if (in_bits || is_word(word, "BYTE")) return true;
  return fail_with(context, kSyntaxError);
}

// From `first` to `last`, both included; negative ones count from the end of the string.
struct WantedRange {
  int64_t first = 0, last = -1;
  bool in_bits = false;
};

// [start [end [BYTE | BIT]]]
bool read_wanted_range(CommandContext& context, resp::Arguments words, WantedRange& wanted) {
  if (words.size() > 3) return fail_with(context, kSyntaxError);
  return (words.empty() || read_integer(context, words[0], wanted.first)) &&
         (words.size() < 2 || read_integer(context, words[1], wanted.last)) &&
         (words.size() < 3 || read_unit(context, words[2], wanted.in_bits));
}

BitRange bit_range(size_t string_bytes, const WantedRange& wanted) {
  auto [first, last, in_bits] = wanted;
  const int64_t unit_bits = in_bits ? 1 : 8;
  const int64_t size = static_cast<int64_t>(string_bytes) * 8 / unit_bits;
  if (first < 0) first = std::max<int64_t>(first + size, 0);
  if (last < 0) last = std::max<int64_t>(last + size, 0);
  last = std::min(last, size - 1);
  if (first > last) return {};
  return {static_cast<uint64_t>(first * unit_bits), static_cast<uint64_t>((last + 1) * unit_bits)};
}

}  // namespace

bool read_bit_offset(CommandContext& context, std::string_view text, int field_bits,
                     uint64_t& offset) {
  const bool counts_fields = field_bits != 0 && text.starts_with('#');
  int64_t number = 0;
  const auto limit = static_cast<int64_t>(longest_string(context.node));
  if (parse_integer(text.substr(counts_fields ? 1 : 0), number) && number >= 0 &&
      !__builtin_mul_overflow(number, counts_fields ? field_bits : 1, &number) &&
      number / 8 < limit) {
    offset = static_cast<uint64_t>(number);
    return true;
  }
  return fail_with(context, "ERR bit offset is not an integer or out of range");
}

// GETBIT key offset
void getbit_command(CommandContext& context) {
  BitField bit;
  if (!read_bit_offset(context, context.arguments[2], 0, bit.offset)) return;
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kRead);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  context.reply.integer(entry == nullptr ? 0 : static_cast<int64_t>(bit.read(entry->string())));
}

// BITCOUNT key [start [end [BYTE | BIT]]]
void bitcount_command(CommandContext& context) {
  WantedRange wanted;
  if (!read_wanted_range(context, context.arguments.subspan(2), wanted)) return;
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kRead);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  // Cut to the string, two ends before its beginning would both be its first byte.
  const bool backwards = wanted.first < 0 && wanted.first > wanted.last;
  if (entry == nullptr || backwards) return context.reply.integer(0);
  const std::string_view bytes = entry->string();
  context.reply.integer(static_cast<int64_t>(count_bits(bytes, bit_range(bytes.size(), wanted))));
}

// BITPOS key bit [start [end [BYTE | BIT]]]
void bitpos_command(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  int64_t bit = 0;
  if (!read_integer(context, arguments[2], bit)) return;
  if (bit != 0 && bit != 1) return context.reply.error("ERR The bit argument must be 1 or 0.");
  // Of a bad end and a bad unit, BITPOS names the unit.
  WantedRange wanted;
  if (arguments.size() == 6 && !(read_integer(context, arguments[3], wanted.first) &&
                                 read_unit(context, arguments[5], wanted.in_bits))) {
    return;
  }
  if (!read_wanted_range(context, arguments.subspan(3), wanted)) return;
  const Entry* entry = context.keys.lookup(arguments[1], Lookup::kRead);
  if (entry == nullptr) return context.reply.integer(bit == 0 ? 0 : -1);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  const std::string_view bytes = entry->string();
  const BitRange range = bit_range(bytes.size(), wanted);
  const auto found = find_bit(bytes, range, bit == 1);
  if (found) return context.reply.integer(static_cast<int64_t>(*found));
  // Without an end the string counts as followed by zeros.
  const bool followed = bit == 0 && arguments.size() <= 4 && range.end > range.begin;
  context.reply.integer(followed ? static_cast<int64_t>(range.end) : -1);
}

}  // namespace kvorum::server
