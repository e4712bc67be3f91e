#include "tests/fuzz/values.h"

#include "storage/rdb/dump_payload.h"
#include "storage/types/filter/filter_rows.h"
#include "storage/types/stream/stream.h"
#include "storage/types/stream/stream_node.h"
#include "storage/types/suggestions/suggestion_rows.h"
#include "storage/values/collection.h"
#include "storage/values/type_methods.h"
#include "tests/fuzz/edit.h"

namespace kvorum::fuzz {

using storage::ValueType;

namespace {

constexpr uint64_t kSampleTimeMs = 1'700'000'000'000;

std::string sample_stream(size_t entries) {
  constexpr std::string_view kWords[] = {"field", "41"};
  storage::StreamHead head = {.last_id = {entries, 0}, .entries_added = entries};
  std::string rows;
  append_stream_row(storage::StreamGroup{"value", head.last_id}, rows);
  append_stream_row(storage::StreamConsumer{"value", "value", kSampleTimeMs}, rows);
  for (uint64_t ms = 1; ms <= entries; ++ms) {
    const storage::NewStreamEntry entry = {{ms, 0}, kWords};
    if (is_full(head.open_node, entry, {.entries = 4})) {
      append_stream_row(head.open_node, rows);
      head.open_node = {};
    }
    add_to_node(entry, head.open_node);
    append_stream_row(entry, rows);
    append_stream_row(storage::StreamPending{"value", entry.id, "value", kSampleTimeMs, 1}, rows);
  }
  if (entries % 4 == 0) {  // the newest type of Redis's format
    append_stream_row(storage::StreamPending{"value", {entries + 1, 0}, "", 0, 1, 1}, rows);
    append_stream_row(storage::StreamIdempotence(), rows);
    append_stream_row(storage::StreamToken{"value", "value", head.last_id}, rows);
  }
  std::string value;
  append_stream_row(head, value);
  return value + rows;
}

std::string sample_filter(size_t capacity) {
  const storage::FilterLayer layer = *storage::FilterLayer::plan(capacity, 0.01);
  std::string rows;
  storage::append_header_row({.expansion = 2, .layers = {layer, layer}}, rows);
  storage::append_block_rows({layer.bytes, std::string(layer.bytes, 'v')}, rows);
  return rows;
}

std::string sample_suggestions(size_t count) {
  std::string rows;
  for (size_t i = 0; i < count; ++i) {
    const std::string text = "Text" + std::to_string(1'000'000 + i);  // in rising order
    storage::append_suggestion_row({text, static_cast<float>(i), i % 2 == 0 ? "" : "value"}, rows);
  }
  return rows;
}

}  // namespace

ValueType any_type(Input& input) {
  return static_cast<ValueType>(input.below(storage::kValueTypeCount));
}

std::string sample_value(ValueType type, size_t elements) {
  if (type == ValueType::kString) return std::string(35 * elements, 'v');
  if (type == ValueType::kStream) return sample_stream(elements);
  if (type == ValueType::kDocument) return "[1.5,\"" + std::string(35 * elements, 'v') + "\"]";
  if (type == ValueType::kFilter) return sample_filter(elements);
  if (type == ValueType::kSuggestions) return sample_suggestions(elements);
  std::string rows;
  for (size_t i = 0; i < elements; ++i) {
    const std::string name = std::to_string(i);
    storage::Row row = {.name = name, .value = "value", .score = static_cast<double>(i)};
    if (type == ValueType::kHash && i % 2 == 1) {
      row.expiry_ms = static_cast<storage::ExpiryMs>(kSampleTimeMs + 100 * i);
    }
    append_row(row, row_tail(type), rows);
  }
  return rows;
}

std::string sample_dump(Input& input) {
  const ValueType type = any_type(input);
  const std::string value = sample_value(type, 1 + input.below(256));
  std::string payload;
  if (type == ValueType::kString) {
    storage::append_string_value(value, payload);
  } else if (!is_built_in(type)) {
    constexpr size_t kFooterBytes = 10;
    payload = has_rows(type)
                  ? dump_value(type, *methods_of(type).compound->create(/*seed=*/1, value, nullptr))
                  : dump_value(type, value);
    payload.resize(payload.size() - kFooterBytes);
  } else {
    append_collection_value(type, inline_elements(type, /*seed=*/1, value), payload);
  }
  while (input.one_in(3)) edit(input, payload);
  storage::append_dump_footer(payload);
  return payload;
}

}  // namespace kvorum::fuzz
