// Making a Bloom filter, and adding to it.
#include <algorithm>
#include <string>

#include "absl/container/flat_hash_set.h"
#include "server/commands/bloom/access.h"
#include "server/commands/bloom/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "storage/disk/sized_bytes.h"

namespace kvorum::server {
namespace {

using storage::FilterChange;
using storage::FilterEvent;
using storage::FilterLayer;

constexpr int64_t kMaxFilterCapacity = int64_t{1} << 30;

struct NewFilter {
  explicit NewFilter(const Options& options)
      : capacity(options.bf_initial_size),
        error(options.bf_error_rate),
        expansion(options.bf_expansion_factor) {}

  int64_t capacity;
  double error;
  int64_t expansion;
  bool scales = true;
  bool allowed = true;  // false with NOCREATE
};

// Null after an error reply or a refusal.
const storage::Filter* make_filter(CommandContext& context, const NewFilter& wanted) {
  constexpr double kHighestError = 0.25;
  const bool scales = wanted.scales && wanted.expansion != 0;
  // Each layer has half the error rate of the one before, so their sum stays below the wanted one.
  const auto layer = FilterLayer::plan(static_cast<uint64_t>(wanted.capacity),
                                       std::min(wanted.error, kHighestError) / (scales ? 2 : 1));
  if (!layer.has_value()) {
    context.reply.error("ERR could not create filter: it would be larger than 3 GiB");
    return nullptr;
  }
  return create_filter(context,
                       {scales ? storage::kScalingFilter : storage::kNonScalingFilter,
                        static_cast<uint64_t>(wanted.expansion),
                        {*layer}},
                       FilterEvent::kReserve);
}

const storage::Filter* find_or_make_filter(CommandContext& context, const NewFilter& wanted) {
  if (!wanted.allowed) return find_existing_filter(context, Lookup::kWrite);
  const storage::Filter* filter = nullptr;
  if (!find_filter(context, Lookup::kWrite, filter)) return nullptr;
  return filter != nullptr ? filter : make_filter(context, wanted);
}

// Gathers new items into few changes, and answers as if each had been added by itself.
class FilterAdder {
 public:
  FilterAdder(CommandContext& context, const storage::Filter& filter)
      : context_(context), filter_(&filter) {}

  // Returns the number of replies. An error is the last one.
  size_t add(resp::Arguments items) {
    constexpr uint64_t kItemsInChange = 512;
    size_t replies = 0;
    for (base::LongLoop loop; replies < items.size() && filter_ != nullptr;) {
      loop.step(filter_->header().layers.size() + last_layer().hashes);
      const std::string_view text = items[replies++];
      const storage::FilterItem item(text);
      const bool is_new = !filter_->contains(item) && !is_covered_by_gathered(item);
      if (is_new && last_layer().items + gathered_ >= last_layer().capacity && !grow()) break;
      context_.reply.boolean(is_new);
      if (!is_new) continue;
      storage::append_sized(text, change_);
      if (++gathered_ == kItemsInChange || replies == items.size()) {
        flush();
        continue;
      }
      for (uint64_t index = 0; index < last_layer().hashes; ++index)
        gathered_bits_.insert(item.bit(last_layer(), index));
    }
    flush();
    return replies;
  }

 private:
  const FilterLayer& last_layer() const { return filter_->header().layers.back(); }

  bool is_covered_by_gathered(const storage::FilterItem& item) const {
    if (gathered_ == 0) return false;
    const size_t last = filter_->header().layers.size() - 1;
    for (uint64_t index = 0; index < last_layer().hashes; ++index) {
      const uint64_t bit = item.bit(last_layer(), index);
      if (!filter_->has_bit(last, bit) && !gathered_bits_.contains(bit)) return false;
    }
    return true;
  }

  // The record has the sizes, as logarithms need not round alike on all nodes.
  bool grow() {
    flush();
    if (filter_ == nullptr) return false;
    const storage::FilterHeader& header = filter_->header();
    if (!header.scales()) {
      // Redis passes on a command that has ended with this error, so a replay must not fail.
      context_.node.clock().replays() ? context_.reply.boolean(false)
                                      : context_.reply.error("ERR non scaling filter is full");
      return false;
    }
    const auto layer =
        FilterLayer::plan(last_layer().capacity * header.expansion, last_layer().error / 2);
    if (!layer.has_value() || !header.has_room_for(*layer)) {
      context_.keys.refuse(
          "ERR problem inserting into filter: it would have more than 3 GiB or 1024 layers");
      return false;
    }
    std::string change(1, static_cast<char>(FilterChange::kAddLayer));
    append_filter_layer(*layer, change);
    filter_ = change_filter(context_, change, FilterEvent::kAdd);
    return filter_ != nullptr;
  }

  void flush() {
    if (gathered_ == 0) return;
    filter_ = change_filter(context_, change_, FilterEvent::kAdd);
    change_.resize(1);
    gathered_ = 0;
    gathered_bits_.clear();
  }

  CommandContext& context_;
  const storage::Filter* filter_;  // null once the command is refused
  std::string change_{static_cast<char>(FilterChange::kAddItems)};
  uint64_t gathered_ = 0;                        // items in change_
  absl::flat_hash_set<uint64_t> gathered_bits_;  // theirs, in the last layer
};

void add_several_to_filter(CommandContext& context, const NewFilter& wanted, size_t first_item) {
  const storage::Filter* filter = find_or_make_filter(context, wanted);
  if (filter == nullptr) return;
  const size_t mark = context.reply.begin_array();
  context.reply.end_array(mark,
                          FilterAdder(context, *filter).add(context.arguments.subspan(first_item)));
}

bool read_reserve_arguments(CommandContext& context, NewFilter& wanted) {
  const resp::Arguments arguments = context.arguments;
  if (!read_double(context, arguments[2], wanted.error, "ERR bad error rate")) return false;
  if (wanted.error <= 0 || wanted.error >= 1)
    return fail_with(context, "ERR error rate must be in the range (0.000000, 1.000000)");
  if (!read_integer(context, arguments[3], wanted.capacity, "ERR bad capacity")) return false;
  if (wanted.capacity < 1 || wanted.capacity > kMaxFilterCapacity)
    return fail_with(context, "ERR capacity must be in the range [1, 1073741824]");
  bool expands = false;
  // Redis ignores other words, and a source may send them.
  for (size_t i = 4; i < arguments.size(); ++i) {
    if (is_word(arguments[i], "NONSCALING")) wanted.scales = false;
    if (!is_word(arguments[i], "EXPANSION")) continue;
    if (++i == arguments.size()) return fail_with(context, "ERR no expansion");
    if (!read_integer(context, arguments[i], wanted.expansion, "ERR bad expansion")) return false;
    expands = wanted.expansion != 0;
  }
  if (expands && !wanted.scales) return fail_with(context, "Nonscaling filters cannot expand");
  return (wanted.expansion >= 0 && wanted.expansion <= storage::kMaxFilterExpansion) ||
         fail_with(context, "ERR expansion must be in the range [0, 32768]");
}

bool read_insert_option(CommandContext& context, std::string_view name, std::string_view value,
                        NewFilter& wanted) {
  if (is_word(name, "CAPACITY"))
    return read_integer_between(context, value, 1, kMaxFilterCapacity, wanted.capacity,
                                "Bad capacity");
  if (is_word(name, "EXPANSION")) {
    return read_integer_between(context, value, 0, storage::kMaxFilterExpansion, wanted.expansion,
                                "Bad expansion");
  }
  if (!is_word(name, "ERROR")) return fail_with(context, "Unknown argument received");
  if (!read_double(context, value, wanted.error, "Bad error rate")) return false;
  return (wanted.error > 0 && wanted.error < 1) || fail_with(context, "Bad error rate");
}

}  // namespace

// BF.RESERVE key error_rate capacity [EXPANSION expansion] [NONSCALING]
void bf_reserve_command(CommandContext& context) {
  if (context.arguments.size() > 7) return reply_wrong_arity(context);
  NewFilter wanted(context.node.options().values());
  const storage::Filter* filter = nullptr;
  if (!read_reserve_arguments(context, wanted) || !find_filter(context, Lookup::kWrite, filter))
    return;
  if (filter != nullptr) return context.reply.error("ERR item exists");
  if (make_filter(context, wanted) != nullptr) context.reply.ok();
}

// BF.ADD key item
void bf_add_command(CommandContext& context) {
  const NewFilter wanted(context.node.options().values());
  if (const storage::Filter* filter = find_or_make_filter(context, wanted))
    FilterAdder(context, *filter).add(context.arguments.subspan(2));
}

// BF.MADD key item [item ...]
void bf_madd_command(CommandContext& context) {
  add_several_to_filter(context, NewFilter(context.node.options().values()), 2);
}

// BF.INSERT key [CAPACITY n] [ERROR rate] [EXPANSION n] [NOCREATE] [NONSCALING] ITEMS item ...
void bf_insert_command(CommandContext& context) {
  NewFilter wanted(context.node.options().values());
  for (size_t i = 2; i + 1 < context.arguments.size(); ++i) {
    const std::string_view word = context.arguments[i];
    if (is_word(word, "ITEMS")) return add_several_to_filter(context, wanted, i + 1);
    if (is_word(word, "NOCREATE")) {
      wanted.allowed = false;
    } else if (is_word(word, "NONSCALING")) {
      wanted.scales = false;
    } else if (!read_insert_option(context, word, context.arguments[++i], wanted)) {
      return;
    }
  }
  reply_wrong_arity(context);
}

}  // namespace kvorum::server
