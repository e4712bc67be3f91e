// Asking a Bloom filter about items and about itself.
#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <span>

#include "server/commands/bloom/access.h"
#include "server/commands/bloom/handlers.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

using storage::FilterLayer;

// BF.EXISTS key item
// As in Redis, a key of another type has no items.
void bf_exists_command(CommandContext& context) {
  const storage::Filter* filter =
      filter_of(context.keys.lookup(context.arguments[1], Lookup::kRead));
  base::LongLoop loop;
  for (const std::string_view item : context.arguments.subspan(2)) {
    context.reply.boolean(filter != nullptr && filter->contains(storage::FilterItem(item)));
    loop.step(filter == nullptr ? 1 : filter->header().layers.size());
  }
}

// BF.MEXISTS key item [item ...]
void bf_mexists_command(CommandContext& context) {
  context.reply.array(context.arguments.size() - 2);
  bf_exists_command(context);
}

// BF.CARD key
void bf_card_command(CommandContext& context) {
  const storage::Filter* filter = nullptr;
  if (!find_filter(context, Lookup::kRead, filter)) return;
  context.reply.integer(filter == nullptr ? 0 : static_cast<int64_t>(filter->size()));
}

// BF.INFO key [CAPACITY|SIZE|FILTERS|ITEMS|EXPANSION]
void bf_info_command(CommandContext& context) {
  if (context.arguments.size() > 3) return reply_wrong_arity(context);
  const storage::Filter* filter = find_existing_filter(context, Lookup::kRead);
  if (filter == nullptr) return;
  const storage::FilterHeader& header = filter->header();
  struct Field {
    std::string_view word, name;
    std::optional<uint64_t> value;
  };
  const uint64_t size_in_redis = 32 + 64 * header.layers.size() + header.total(&FilterLayer::bytes);
  const Field all[] = {{"CAPACITY", "Capacity", header.total(&FilterLayer::capacity)},
                       {"SIZE", "Size", size_in_redis},
                       {"FILTERS", "Number of filters", header.layers.size()},
                       {"ITEMS", "Number of items inserted", filter->size()},
                       {"EXPANSION", "Expansion rate",
                        header.scales() ? std::optional(header.expansion) : std::nullopt}};
  std::span<const Field> fields = all;
  if (context.arguments.size() == 3) {
    const auto found = std::ranges::find_if(
        fields, [&](const Field& field) { return is_word(context.arguments[2], field.word); });
    if (found == fields.end()) return context.reply.error("Invalid information value");
    fields = {found, 1};
  }
  const bool named = fields.size() > 1 || context.session.protocol == resp::Protocol::kResp3;
  named ? context.reply.map(fields.size()) : context.reply.array(1);
  for (const Field& field : fields) {
    if (named) context.reply.simple_string(field.name);
    field.value.has_value() ? context.reply.integer(static_cast<int64_t>(*field.value))
                            : context.reply.null();
  }
}

// BF.DEBUG key
void bf_debug_command(CommandContext& context) {
  const storage::Filter* filter = find_existing_filter(context, Lookup::kRead);
  if (filter == nullptr) return;
  context.reply.array(1 + filter->header().layers.size());
  context.reply.bulk(base::concat("size:", filter->size()));
  for (const FilterLayer& layer : filter->header().layers) {
    std::array<char, 16> error;
    const char* end =
        std::to_chars(error.begin(), error.end(), layer.error, std::chars_format::general, 6).ptr;
    context.reply.bulk(
        base::concat("bytes:", layer.bytes, " bits:", 8 * layer.bytes, " hashes:", layer.hashes,
                     " hashwidth:64 capacity:", layer.capacity, " size:", layer.items,
                     " ratio:", std::string_view(error.cbegin(), end)));
  }
}

}  // namespace kvorum::server
