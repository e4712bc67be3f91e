// The row of Bloom filters in the table of types.
#include "storage/changes/command_builder.h"
#include "storage/disk/sized_bytes.h"
#include "storage/keyspace/effect.h"
#include "storage/rdb/rdb_format.h"
#include "storage/types/filter/filter.h"
#include "storage/types/filter/rdb_filter.h"
#include "storage/types/quoted_bytes.h"
#include "storage/types/type_rows.h"
#include "storage/values/row_runs.h"

namespace kvorum::storage {
namespace {

constexpr auto kChunkLoaded = static_cast<CollectionEvent>(FilterEvent::kLoadChunk);

LargeValue::Reference create_filter(uint64_t /*seed*/, std::string_view rows,
                                    const std::shared_ptr<DroppedTrees>& /*dropped*/) {
  return rows.empty() ? nullptr : Filter::create(rows);
}

void append_put_blocks(std::string_view rows, std::string& change) {
  change += static_cast<char>(FilterChange::kPutBlocks);
  change += rows;
}

base::Steps cut_filter(const LargeValue& value, PieceSink& out) {
  const auto& filter = static_cast<const Filter&>(value);
  std::string piece, buffer;
  append_header_row(filter.header(), piece);
  out.add(piece, kChunkLoaded);
  for (uint64_t offset = 0; offset < filter.header().total(&FilterLayer::bytes);) {
    co_await std::suspend_always();
    const FilterBlock block = filter.block_at(offset, out.room_bytes, buffer);
    offset += block.bytes.size();
    if (block.is_zero()) continue;
    piece.assign(1, static_cast<char>(FilterChange::kPutBlocks));
    append_block_rows(block, piece);
    out.add(piece, kChunkLoaded);
  }
}

uint64_t bytes_of_new_bitmaps(const Effect& effect) {
  std::string_view rest = effect.value;
  if (effect.kind == EffectKind::kSet) return take_header_row(rest)->total(&FilterLayer::bytes);
  const auto kind = static_cast<FilterChange>(rest.front());
  rest.remove_prefix(1);
  FilterLayer layer;
  return kind == FilterChange::kAddLayer && take_filter_layer(rest, layer) ? layer.bytes : 0;
}

base::Steps add_whole_filter(std::string_view key, ByteRange value, CommandBuilder& out) {
  RowRuns runs(ValueType::kFilter, value);
  for (std::string_view rows; !(rows = runs.next()).empty(); co_await std::suspend_always()) {
    if (const std::optional<FilterHeader> header = take_header_row(rows))
      out.send({"BF.LOADCHUNK", key, "1", encode_filter_header(*header)});
    for (FilterBlock block; take_block_row(rows, block);) {
      if (!block.is_zero()) out.send({"BF.LOADCHUNK", key, out.text(block.cursor()), block.bytes});
    }
  }
}

// A new layer needs no command: the item that follows makes the reader's filter grow.
void add_filter_change(const Effect& effect, CommandBuilder& out) {
  const auto kind = static_cast<FilterChange>(effect.value.front());
  std::string_view rest = effect.value.substr(1);
  if (kind == FilterChange::kAddItems) {
    out.begin({"BF.MADD", effect.key});
    for (std::string_view item; take_sized(rest, item);) out.add(item);
    out.send();
  } else if (kind == FilterChange::kPutBlocks) {
    for (FilterBlock block; take_block_row(rest, block);)
      out.send({"BF.LOADCHUNK", effect.key, out.text(block.cursor()), block.bytes});
  }
}

std::string describe_filter(const Effect& effect) {
  std::string_view rest = effect.value;
  if (effect.kind == EffectKind::kSet) {
    const FilterHeader header = *take_header_row(rest);
    return base::concat("Bloom filter with ", header.total(&FilterLayer::items), " of ",
                        header.total(&FilterLayer::capacity), " items");
  }
  const auto kind = static_cast<FilterChange>(rest.front());
  rest.remove_prefix(1);
  if (FilterLayer layer; kind == FilterChange::kAddLayer && take_filter_layer(rest, layer))
    return base::concat("new layer for ", layer.capacity, " items");
  if (FilterBlock block; kind == FilterChange::kPutBlocks && take_block_row(rest, block))
    return base::concat("bitmap from offset ", block.offset);
  constexpr size_t kLongLineBytes = 1000;
  std::string text = "add";
  for (std::string_view item; text.size() < kLongLineBytes && take_sized(rest, item);)
    text += " " + quoted_bytes(item);
  return rest.empty() ? text : text + " ...";
}

constexpr CompoundMethods kFilterCompound = {
    .create = create_filter,
    .are_later_rows = are_later_filter_rows,
    .hash_rows = hash_filter_rows,
    .append_adding = append_put_blocks,
    .cut = cut_filter,
    .reserved_bytes = bytes_of_new_bitmaps,
};

constexpr TypeMethods kFilterMethods = {
    .is_value = is_filter,
    .is_change = is_filter_change,
    .replacements_of = nullptr,
    .compound = &kFilterCompound,
    .reads_rdb = is_rdb_filter,
    .take_rdb = take_rdb_filter,
    .rdb_type = [](ByteRange, RdbTarget) { return RdbType::kModule; },
    .write_rdb = write_rdb_filter,
    .write_rdb_note = nullptr,
    .add_value_commands = add_whole_filter,
    .add_change_commands = add_filter_change,
    .describe = describe_filter,
};

// Only CHANGES shows them: as in Redis, filters have no keyspace events.
constexpr std::string_view kFilterEvents[] = {"bf.reserve", "bf.add", "bf.loadchunk"};

}  // namespace

constinit const TypeRow kFilterType = {
    .name = "MBbloom--",
    .plural = "Bloom filters",
    .form = ValueForm::kCompound,
    .event_of_adding = kChunkLoaded,
    .events = kFilterEvents,
    .encoding = "raw",
    .redis_can_copy = false,
    .methods = &kFilterMethods,
};

}  // namespace kvorum::storage
