// BITFIELD: integers of any width anywhere in a string. All operations are read first; a mistake in
// one of them leaves the string alone.
#include <algorithm>
#include <utility>
#include <vector>

#include "base/long_work.h"
#include "server/commands/bitmap/bits.h"
#include "server/commands/bitmap/handlers.h"
#include "server/commands/bitmap/offset.h"
#include "server/commands/logged_events.h"
#include "server/commands/string_changes.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Entry;
using storage::ValueType;

namespace {

__extension__ using WideInteger = __int128;

// What becomes of a result that does not fit.
enum class Overflow : uint8_t { kWrap, kSaturate, kFail };

struct FieldOperation {
  enum class Kind : uint8_t { kGet, kSet, kIncrement };
  Kind kind = Kind::kGet;
  Overflow overflow = Overflow::kWrap;
  BitField field;
  int64_t operand = 0;
};

bool read_field_type(CommandContext& context, std::string_view text, BitField& field) {
  int64_t bits = 0;
  field.is_signed = text.starts_with('i');
  if ((field.is_signed || text.starts_with('u')) && parse_integer(text.substr(1), bits) &&
      bits >= 1 && bits <= (field.is_signed ? 64 : 63)) {
    field.bits = static_cast<int>(bits);
    return true;
  }
  return fail_with(
      context,
      "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but "
      "i64 is.");
}

bool read_overflow(CommandContext& context, std::string_view word, Overflow& overflow) {
  if (is_word(word, "WRAP")) {
    overflow = Overflow::kWrap;
  } else if (is_word(word, "SAT")) {
    overflow = Overflow::kSaturate;
  } else if (is_word(word, "FAIL")) {
    overflow = Overflow::kFail;
  } else {
    return fail_with(context, "ERR Invalid OVERFLOW type specified");
  }
  return true;
}

bool read_operations(CommandContext& context, std::vector<FieldOperation>& operations) {
  using enum FieldOperation::Kind;
  resp::Arguments words = context.arguments.subspan(2);
  FieldOperation next;
  base::LongLoop loop;
  while (!words.empty()) {
    loop.step();
    if (words.size() >= 2 && is_word(words[0], "OVERFLOW")) {
      if (!read_overflow(context, words[1], next.overflow)) return false;
      words = words.subspan(2);
      continue;
    }
    if (words.size() >= 3 && is_word(words[0], "GET")) {
      next.kind = kGet;
    } else if (words.size() >= 4 && is_word(words[0], "SET")) {
      next.kind = kSet;
    } else if (words.size() >= 4 && is_word(words[0], "INCRBY")) {
      next.kind = kIncrement;
    } else {
      return fail_with(context, kSyntaxError);
    }
    if (!read_field_type(context, words[1], next.field)) return false;
    if (!read_bit_offset(context, words[2], next.field.bits, next.field.offset)) return false;
    const bool gets = next.kind == kGet;
    if (!gets && !read_integer(context, words[3], next.operand)) return false;
    operations.push_back(next);
    words = words.subspan(gets ? 3 : 4);
  }
  return true;
}

// What the operation leaves in the field, which holds `old`. False: it does not fit, and shall
// fail.
bool compute(const FieldOperation& operation, uint64_t old, uint64_t& result) {
  const BitField& field = operation.field;
  const auto wide = [&field](uint64_t value) {
    return field.is_signed ? WideInteger{static_cast<int64_t>(value)} : WideInteger{value};
  };
  const WideInteger span = WideInteger{1} << (field.is_signed ? field.bits - 1 : field.bits);
  const WideInteger least = field.is_signed ? -span : 0;
  const WideInteger sum = operation.kind == FieldOperation::Kind::kSet
                              ? wide(static_cast<uint64_t>(operation.operand))
                              : wide(old) + operation.operand;
  result = field.cut(static_cast<uint64_t>(sum));
  if (sum >= least && sum < span) return true;
  if (operation.overflow == Overflow::kSaturate) {
    result = static_cast<uint64_t>(sum < least ? least : span - 1);
  }
  return operation.overflow != Overflow::kFail;
}

// Runs the operations one after the other; each sees what those before it have done.
class FieldEditor {
 public:
  FieldEditor(CommandContext& context, const Entry* entry)
      : context_(context), created_(entry == nullptr) {
    if (!created_) bytes_ = entry->string();
  }

  // As far as an operation may write: so long the string gets, whatever becomes of them.
  void make_room(uint64_t length) {
    if (length <= bytes_.size()) return;
    grown_ = true;
    splice(length, "", CollectionEvent::kStringSilent);
  }

  void run(const FieldOperation& operation) {
    using enum FieldOperation::Kind;
    const uint64_t old = operation.field.read(bytes_);
    uint64_t result = old;
    if (operation.kind != kGet && !compute(operation, old, result)) return context_.reply.null();
    if (operation.kind != kGet) changed_ |= grown_ || result != old;
    if (result != old) {
      splice(operation.field.offset / 8, operation.field.written(bytes_, result),
             std::exchange(event_, CollectionEvent::kStringSilent));
    }
    context_.reply.integer(static_cast<int64_t>(operation.kind == kIncrement ? result : old));
  }

  void notify() {
    if (grown_ && created_ && !changed_) {
      context_.keys.notify('n', "new", key_, context_.session.database);
    }
    if (!changed_) return;
    // The string has grown, and only zeros were written.
    if (event_ != CollectionEvent::kStringSilent && logs_all_events(context_))
      splice(0, "", event_);
    notify_string(context_, key_, created_, CollectionEvent::kStringSetBit);
  }

 private:
  void splice(uint64_t offset, std::string_view bytes, CollectionEvent event) {
    splice_string(context_, key_, bytes_.size(), offset, bytes, event);
    bytes_ = context_.node.keyspace().find(context_.session.database, key_)->string();
  }

  CommandContext& context_;
  const std::string_view key_ = context_.arguments[1];
  const bool created_;
  std::string_view bytes_;  // of the string, as it is now
  bool grown_ = false, changed_ = false;
  CollectionEvent event_ = CollectionEvent::kStringSetBit;  // until a splice has logged it
};

void run_operations(CommandContext& context, bool read_only) {
  std::vector<FieldOperation> operations;
  if (!read_operations(context, operations)) return;
  bool writes = false;
  uint64_t length = 0;
  for (const FieldOperation& each : operations) {
    if (each.kind == FieldOperation::Kind::kGet) continue;
    writes = true;
    length = std::max(length, each.field.last_byte() + 1);
  }
  if (writes && read_only) {
    return context.reply.error("ERR BITFIELD_RO only supports the GET subcommand");
  }
  const Entry* entry =
      context.keys.lookup(context.arguments[1], writes ? Lookup::kWrite : Lookup::kRead);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  FieldEditor editor(context, entry);
  editor.make_room(length);
  context.reply.array(operations.size());
  base::LongLoop loop;
  for (const FieldOperation& each : operations) {
    if (context.keys.refused()) return;  // each change logs the key, which may be long
    editor.run(each);
    loop.step();
  }
  editor.notify();
}

}  // namespace

// BITFIELD key [GET encoding offset | [OVERFLOW WRAP | SAT | FAIL]
//     SET encoding offset value | INCRBY encoding offset increment ...]
void bitfield_command(CommandContext& context) { run_operations(context, false); }

// BITFIELD_RO key [GET encoding offset ...]
void bitfield_ro_command(CommandContext& context) { run_operations(context, true); }

}  // namespace kvorum::server
