// The row of streams in the table of types.
#include "storage/rdb/rdb_value.h"
#include "storage/types/stream/print_stream.h"
#include "storage/types/stream/rdb_stream.h"
#include "storage/types/stream/stream.h"
#include "storage/types/stream/stream_change.h"
#include "storage/types/stream/stream_commands.h"
#include "storage/types/stream/stream_pieces.h"
#include "storage/types/type_rows.h"
#include "storage/values/type_methods.h"

namespace kvorum::storage {
namespace {

LargeValue::Reference create_stream(uint64_t seed, std::string_view rows,
                                    const std::shared_ptr<DroppedTrees>& dropped) {
  return Stream::create(seed, rows, dropped);
}

bool are_later_stream_rows(std::string_view rows) {
  for (Row row; !rows.empty();) {
    if (!take_row(rows, RowTail::kValue, row) || !is_stream_row(row)) return false;
    if (part_of(row.name) == StreamPart::kHead) return false;
  }
  return true;
}

RowsHash hash_stream_rows(uint64_t seed, std::string_view rows) {
  return hash_rows(ValueType::kStream, seed, rows);
}

void append_put_steps(std::string_view rows, std::string& change) {
  Row row;
  for (const char* at = rows.begin(); at < rows.end();) {
    const char* const end = load_row(at, RowTail::kValue, row);
    change += static_cast<char>(StreamStep::Kind::kPut);
    change.append(at, end);
    at = end;
  }
}

bool is_rdb_stream(RdbTag tag) {
  return tag.type == RdbType::kStream || tag.type == RdbType::kStream2 ||
         tag.type == RdbType::kStream3 || tag.type == RdbType::kStream4 ||
         tag.type == RdbType::kStream5;
}

bool take_rdb_stream(RdbInput& input, RdbTag tag, uint64_t max_bytes, RdbValue& value) {
  return take_stream(input, tag.type, tag.note, max_bytes, value.bytes);
}

constexpr CompoundMethods kStreamCompound = {
    .create = create_stream,
    .are_later_rows = are_later_stream_rows,
    .hash_rows = hash_stream_rows,
    .append_adding = append_put_steps,
    .cut = cut_stream,
    .reserved_bytes = [](const Effect&) { return uint64_t{0}; },
};

constexpr TypeMethods kStreamMethods = {
    .is_value = are_stream_rows,
    .is_change = is_stream_change,
    .replacements_of = nullptr,
    .compound = &kStreamCompound,
    .reads_rdb = is_rdb_stream,
    .take_rdb = take_rdb_stream,
    .rdb_type = rdb_type_of_stream,
    .write_rdb = write_rdb_stream,
    .write_rdb_note = write_active_times,
    .add_value_commands = add_whole_stream,
    .add_change_commands = add_stream_change,
    .describe = describe_stream,
};

}  // namespace

constinit const TypeRow kStreamType = {
    .name = "stream",
    .plural = "streams",
    .form = ValueForm::kCompound,
    .rows_stand_alone = false,
    .event_class = 't',
    .event_of_adding = CollectionEvent::kStreamAdd,
    .encoding = "stream",
    .methods = &kStreamMethods,
};

}  // namespace kvorum::storage
