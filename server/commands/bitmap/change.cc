// SETBIT and BITOP.
#include <algorithm>
#include <cstring>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/long_work.h"
#include "server/commands/bitmap/bits.h"
#include "server/commands/bitmap/handlers.h"
#include "server/commands/bitmap/offset.h"
#include "server/commands/shared_writes.h"
#include "server/commands/string_changes.h"
#include "server/engine/arguments.h"
#include "server/engine/keys/effect_events.h"
#include "server/engine/node.h"
#include "storage/disk/sized_bytes.h"
#include "storage/regions/change_values.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Entry;
using storage::ValueType;

namespace {

constexpr std::string_view kNotABit = "ERR bit is not an integer or out of range";

// The last three compare the first source, X, with the union of the others, Y.
enum class BitOperation : uint8_t {
  kAnd,
  kOr,
  kXor,
  kNot,
  kInOneOnly,
  kInFirstOnly,       // X and not Y
  kInOthersOnly,      // Y and not X
  kInFirstAndOthers,  // X and Y
};

bool read_operation(CommandContext& context, BitOperation& operation) {
  using enum BitOperation;
  constexpr std::pair<std::string_view, BitOperation> kNames[] = {{"AND", kAnd},
                                                                  {"OR", kOr},
                                                                  {"XOR", kXor},
                                                                  {"NOT", kNot},
                                                                  {"ONE", kInOneOnly},
                                                                  {"DIFF", kInFirstOnly},
                                                                  {"DIFF1", kInOthersOnly},
                                                                  {"ANDOR", kInFirstAndOthers}};
  const size_t sources = context.arguments.size() - 3;
  for (const auto& [name, named] : kNames) {
    if (!is_word(context.arguments[1], name)) continue;
    operation = named;
    if (operation == kNot && sources != 1) {
      return fail_with(context, "ERR BITOP NOT must be called with a single source key.");
    }
    return operation < kInFirstOnly || sources >= 2 ||
           fail_with(context, base::concat("ERR BITOP ", name,
                                           " must be called with at least two source keys."));
  }
  return fail_with(context, kSyntaxError);
}

// to[i] = operation(to[i], from[i]). The vectors are explicit, as a build with a profile does not
// vectorise the loops that its training has seldom run.
template <class Operation>
void combine_bytes(char* to, std::string_view from, const Operation& operation) {
  using Vector [[gnu::vector_size(16)]] = uint64_t;
  base::in_stretches(from, [&](std::string_view piece) {
    char* const out = std::exchange(to, to + piece.size());
    size_t i = 0;
    for (; i + sizeof(Vector) <= piece.size(); i += sizeof(Vector)) {
      Vector a, b;
      std::memcpy(&a, out + i, sizeof a);
      std::memcpy(&b, piece.data() + i, sizeof b);
      a = operation(a, b);
      std::memcpy(out + i, &a, sizeof a);
    }
    for (; i < piece.size(); ++i) out[i] = static_cast<char>(operation(out[i], piece[i]));
  });
}

void fill_up(std::string& bytes, size_t size) {
  bytes.reserve(size);
  while (bytes.size() < size) {
    bytes.append(std::min(size - bytes.size(), base::kStretchBytes), '\0');
    base::keep_alive();
  }
}

// result = operation(result, source), where the shorter one counts as followed by zeros.
// REQUIRES: operation(a, 0) is a for every a, or 0 for every a.
template <class Operation>
void combine_strings(std::string& result, std::string_view source, const Operation& operation) {
  const size_t size = std::max(result.size(), source.size());
  if (operation(uint64_t{1}, uint64_t{0}) == 0 && source.size() < size)
    result.resize(source.size());
  fill_up(result, size);
  combine_bytes(result.data(), source, operation);
}

using BitSources = std::span<const std::string_view>;

template <class Operation>
std::string fold_sources(BitSources sources, const Operation& operation) {
  std::string result = base::copy_of_long(sources[0]);
  base::LongLoop loop;
  for (const std::string_view source : sources.subspan(1)) {
    loop.step_over(result.size());
    combine_strings(result, source, operation);
  }
  return result;
}

// A bit that a source has in common with those before it is in several.
std::string bits_in_one_only(BitSources sources) {
  std::string in_any, in_several;
  base::LongLoop loop;
  for (const std::string_view source : sources) {
    loop.step_over(source.size());
    std::string common = base::copy_of_long(source);
    combine_strings(common, std::string_view(in_any).substr(0, source.size()), std::bit_and<>());
    combine_strings(in_several, common, std::bit_or<>());
    combine_strings(in_any, source, std::bit_or<>());
  }
  combine_strings(in_any, in_several, std::bit_xor<>());
  return in_any;
}

std::string combine_sources(BitOperation operation, BitSources sources) {
  const auto first_and_others = [sources](const auto& combine) {
    std::string others = fold_sources(sources.subspan(1), std::bit_or<>());
    combine_strings(others, sources[0], combine);
    return others;
  };
  switch (operation) {
    case BitOperation::kAnd:
      return fold_sources(sources, std::bit_and<>());
    case BitOperation::kOr:
      return fold_sources(sources, std::bit_or<>());
    case BitOperation::kXor:
      return fold_sources(sources, std::bit_xor<>());
    case BitOperation::kInOneOnly:
      return bits_in_one_only(sources);
    case BitOperation::kInFirstOnly:
      return first_and_others([](auto others, auto first) { return first & ~others; });
    case BitOperation::kInOthersOnly:
      return first_and_others([](auto others, auto first) { return others & ~first; });
    case BitOperation::kInFirstAndOthers:
      return first_and_others(std::bit_and<>());
    case BitOperation::kNot:
      break;
  }
  std::string result;
  fill_up(result, sources[0].size());
  combine_bytes(result.data(), sources[0], [](auto, auto bits) { return ~bits; });
  return result;
}

// False, with the error answered, if a key holds something else than a string.
bool read_bit_sources(CommandContext& context, std::vector<std::string_view>& sources) {
  base::LongLoop loop;
  for (const std::string_view key : context.arguments.subspan(3)) {
    loop.step();
    const Entry* entry = context.keys.lookup(key, Lookup::kRead);
    if (refuse_other_type(context, entry, ValueType::kString)) return false;
    sources.push_back(entry == nullptr ? "" : entry->string());
  }
  return true;
}

}  // namespace

// SETBIT key offset value
void setbit_command(CommandContext& context) {
  const std::string_view key = context.arguments[1];
  BitField bit;
  int64_t value = 0;
  if (!read_bit_offset(context, context.arguments[2], 0, bit.offset)) return;
  if (!read_integer(context, context.arguments[3], value, kNotABit)) return;
  if (value != 0 && value != 1) return context.reply.error(kNotABit);
  const Entry* entry = context.keys.lookup(key, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  const bool created = entry == nullptr;
  const std::string_view bytes = created ? "" : entry->string();
  const auto old = static_cast<int64_t>(bit.read(bytes));
  const bool changes = old != value || bit.last_byte() >= bytes.size();
  if (context.keys.shared()) [[unlikely]] {
    if (bit.last_byte() >= storage::kMaxSharedStringBytes) {
      return context.reply.error("ERR bit offset is not an integer or out of range");
    }
    std::string number;
    storage::append_varint(2 * bit.offset + static_cast<uint64_t>(value), number);
    share_string_change(context, storage::ChangeKind::kBit, key, number,
                        CollectionEvent::kStringSetBit);
  } else if (changes) {
    splice_string(context, key, bytes.size(), bit.last_byte(),
                  bit.written(bytes, static_cast<uint64_t>(value)), CollectionEvent::kStringSetBit);
  }
  if (changes) notify_string(context, key, created, CollectionEvent::kStringSetBit);
  context.reply.integer(old);
}

// BITOP AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE destkey key [key ...]
void bitop_command(CommandContext& context) {
  const std::string_view destination = context.arguments[2];
  BitOperation operation = BitOperation::kAnd;
  std::vector<std::string_view> sources;
  if (!read_operation(context, operation) || !read_bit_sources(context, sources)) return;
  const std::string result = combine_sources(operation, sources);
  const Entry* entry = context.keys.lookup(destination, Lookup::kWrite);
  const HeldType before = held_type(entry);
  if (!result.empty()) {
    // A string without expiry becomes the result; anything else makes room for it. Other regions
    // may have another string, and need the whole result.
    const bool changes =
        before == ValueType::kString && entry->expiry_ms() == 0 && !context.keys.shared();
    change_string(context, destination, changes ? entry : nullptr, result,
                  CollectionEvent::kStringSet);
    notify_overwritten(context.node.publications(), before, ValueType::kString, destination,
                       context.session.database);
    notify_string(context, destination, !before, CollectionEvent::kStringSet);
  } else if (before) {
    delete_key(context, destination);
  } else {
    share_delete_of_missing(context, destination);
  }
  context.reply.integer(static_cast<int64_t>(result.size()));
}

}  // namespace kvorum::server
