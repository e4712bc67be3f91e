// Writes what rdb_stream.h describes.
#include <vector>

#include "storage/rdb/rdb_output.h"
#include "storage/rdb/rdb_stream.h"
#include "storage/values/stream.h"

namespace kvorum::storage {
namespace {

void append_id_as_lengths(StreamId id, std::string& out) {
  append_rdb_length(id.ms, out);
  append_rdb_length(id.sequence, out);
}

void append_id_as_bytes(StreamId id, std::string& out) {
  append_rdb_number(__builtin_bswap64(id.ms), out);
  append_rdb_number(__builtin_bswap64(id.sequence), out);
}

bool fits_oldest_stream_type(const Stream& stream) {
  const StreamHead& head = stream.head();
  const uint64_t length = stream.length();
  // Without entries, Redis would make up a first ID.
  if (length == 0 || head.entries_added != length || head.max_deleted_id != StreamId()) {
    return false;
  }
  const StreamId first = stream.entries().front().id;
  for (const StreamGroup& group : stream.groups()) {
    const uint64_t assumed = assumed_entries_read(group.last_id, length, first, head.last_id);
    if (group.entries_read != assumed) return false;
  }
  return true;
}

// Active times count only on request: nearly every stream with a consumer has some, and Redis
// before 7.2 could load none of these streams.
RdbType oldest_type_of_stream(const Stream& stream, bool active_times) {
  for (const StreamGroup& group : stream.groups()) {
    if (!stream.released(group.name).empty()) return RdbType::kStream5;
  }
  if (stream.idempotence().has_value()) return RdbType::kStream4;
  if (active_times && !stream.groups().empty()) return RdbType::kStream3;
  return fits_oldest_stream_type(stream) ? RdbType::kStream : RdbType::kStream2;
}

// How many entries each node has; those without any are left out.
std::vector<uint64_t> stream_node_sizes(const Stream& stream) {
  std::vector<uint64_t> sizes;
  uint64_t left = stream.length();
  const auto cut_before = [&](const StreamNode& node) {
    const uint64_t behind = stream.entries(node.first).size();
    if (behind >= left) return;
    sizes.push_back(left - behind);
    left = behind;
  };
  for (const StreamNode& node : stream.nodes()) cut_before(node);
  cut_before(stream.head().open_node);
  if (left > 0) sizes.push_back(left);
  return sizes;
}

struct EntryFields {
  explicit EntryFields(const StreamEntry& entry) {
    entry.visit_words([this](std::string_view word) {
      (names.size() == values.size() ? names : values).push_back(word);
    });
  }
  std::vector<std::string_view> names;
  std::vector<std::string_view> values;
};

// Writes the next `size` entries.
void append_rdb_node(StreamRange<StreamEntry>::Iterator& next, uint64_t size, std::string& out) {
  const StreamEntry first = *next;
  const std::vector<std::string_view> names = EntryFields(first).names;
  ListpackWriter node;
  node.add_number(size);
  node.add_number(0);
  node.add_number(names.size());
  for (const std::string_view name : names) node.add_text(name);
  node.add_number(0);
  for (; size > 0; --size, ++next) {
    const StreamEntry entry = *next;
    const EntryFields fields(entry);
    const bool own_names = fields.names != names;
    node.add_number(own_names ? 0 : kRdbEntryHasNamesOfNode);
    node.add_number(entry.id.ms - first.id.ms);
    node.add_number(entry.id.sequence - first.id.sequence);
    if (own_names) node.add_number(fields.names.size());
    for (size_t i = 0; i < fields.names.size(); ++i) {
      if (own_names) node.add_text(fields.names[i]);
      node.add_text(fields.values[i]);
    }
    node.add_number(own_names ? entry.words + 4 : names.size() + 3);
  }
  append_rdb_length(sizeof(StreamId), out);
  append_id_as_bytes(first.id, out);
  node.append_to(out);
}

void append_pending_ids(const StreamRange<StreamPending>& pending, std::string& out) {
  append_rdb_length(pending.size(), out);
  for (const StreamPending& each : pending) append_id_as_bytes(each.id, out);
}

void append_pending_and_consumers(const Stream& stream, std::string_view group, RdbType type,
                                  std::string& out) {
  const auto pending = stream.pending(group);
  append_rdb_length(pending.size(), out);
  for (const StreamPending& each : pending) {
    append_id_as_bytes(each.id, out);
    append_rdb_number(each.delivered_ms, out);
    append_rdb_length(each.deliveries, out);
  }
  const auto consumers = stream.consumers(group);
  append_rdb_length(consumers.size(), out);
  for (const StreamConsumer& consumer : consumers) {
    append_rdb_string(consumer.name, out);
    append_rdb_number(consumer.seen_ms, out);
    if (type >= RdbType::kStream3) append_rdb_number(consumer.active_ms, out);
    append_pending_ids(stream.pending_of(group, consumer.name), out);
  }
  if (type >= RdbType::kStream5) append_pending_ids(stream.released(group), out);
}

void append_idempotence(const Stream& stream, std::string& out) {
  const StreamIdempotence idempotence = stream.idempotence().value_or(StreamIdempotence());
  append_rdb_length(idempotence.duration_s, out);
  append_rdb_length(idempotence.max_tokens, out);
  uint64_t producers = 0;
  stream.visit_producers([&](const StreamRange<StreamToken>&) { ++producers; });
  append_rdb_length(producers, out);
  stream.visit_producers([&](const StreamRange<StreamToken>& tokens) {
    append_rdb_string(tokens.front().producer, out);
    append_rdb_length(tokens.size(), out);
    for (const StreamToken& token : tokens) {
      append_rdb_string(token.token, out);
      append_id_as_lengths(token.id, out);
    }
  });
  append_rdb_length(idempotence.tokens_added, out);
  append_rdb_length(idempotence.duplicates, out);
}

}  // namespace

void append_stream_value(const Stream& stream, std::string& out, bool active_times) {
  const RdbType type = oldest_type_of_stream(stream, active_times);
  const bool oldest = type == RdbType::kStream;
  out += static_cast<char>(type);
  const auto entries = stream.entries();
  const std::vector<uint64_t> sizes = stream_node_sizes(stream);
  append_rdb_length(sizes.size(), out);
  auto next = entries.begin();
  for (const uint64_t size : sizes) {
    append_rdb_node(next, size, out);
    base::keep_alive();
  }
  append_rdb_length(entries.size(), out);
  append_id_as_lengths(stream.head().last_id, out);
  if (!oldest) {
    append_id_as_lengths(entries.empty() ? StreamId() : entries.front().id, out);
    append_id_as_lengths(stream.head().max_deleted_id, out);
    append_rdb_length(stream.head().entries_added, out);
  }
  append_rdb_length(stream.groups().size(), out);
  for (const StreamGroup& group : stream.groups()) {
    append_rdb_string(group.name, out);
    append_id_as_lengths(group.last_id, out);
    if (!oldest) append_rdb_length(group.entries_read, out);
    append_pending_and_consumers(stream, group.name, type, out);
    base::keep_alive();
  }
  if (type >= RdbType::kStream4) append_idempotence(stream, out);
}

}  // namespace kvorum::storage
