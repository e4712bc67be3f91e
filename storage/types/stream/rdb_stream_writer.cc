// Writes what rdb_stream.h describes.
#include <algorithm>
#include <array>
#include <bit>
#include <map>
#include <utility>
#include <vector>

#include "base/check.h"
#include "storage/disk/sized_bytes.h"
#include "storage/rdb/rdb_output.h"
#include "storage/types/stream/rdb_stream.h"
#include "storage/types/stream/stream.h"
#include "storage/values/row_ranges.h"

namespace kvorum::storage {
namespace {

using base::Steps;

void append_id_as_lengths(StreamId id, std::string& out) {
  append_rdb_length(id.ms, out);
  append_rdb_length(id.sequence, out);
}

void append_id_as_bytes(StreamId id, std::string& out) {
  append_rdb_number(std::byteswap(id.ms), out);
  append_rdb_number(std::byteswap(id.sequence), out);
}

// For the short rows: all but entries. The names in `part` are valid until the next read.
template <typename Part>
bool take_stream_part(ByteRange& rows, Part& part) {
  const ByteRange all = rows;
  RowRanges ranges;
  if (!take_row(rows, RowTail::kValue, ranges)) return false;
  const std::string_view bytes = all.before(rows).view();
  if (bytes.empty()) return false;
  Row row;
  load_row(bytes.data(), RowTail::kValue, row);
  return (!row.name.empty() && parse_stream_row(row, part)) || rows.malformed();
}

bool take_stream_entry(ByteRange& rows, StreamId& id, ByteRange& words) {
  RowRanges row;
  if (!take_row(rows, RowTail::kValue, row)) return false;
  words = row.tail;
  const std::string_view name = row.name.view();
  return (!name.empty() && parse_entry_name(name, id)) || rows.malformed();
}

struct CountedRows {
  ByteRange rows;
  uint64_t count = 0;
};

// Takes rows from the front as long as `wanted` accepts their names.
template <typename Wanted>
CountedRows take_rows_while(ByteRange& rows, Wanted wanted) {
  const ByteRange all = rows;
  uint64_t count = 0;
  RowRanges row;
  for (ByteRange rest = rows; take_row(rest, RowTail::kValue, row) && wanted(row.name.view());) {
    rows = rest;
    ++count;
  }
  return {all.before(rows), count};
}

// The length and the name of the group or producer that a row belongs to, as its name has them.
std::string_view owner_in(std::string_view name) {
  std::string_view rest = name.substr(std::min<size_t>(1, name.size())), owner;
  return take_sized(rest, owner) ? name.substr(1, name.size() - 1 - rest.size()) : "";
}

// Takes the rows that have the same owner as the first.
CountedRows take_rows_of_owner(ByteRange& rows, std::string& owner) {
  bool first = true;
  return take_rows_while(rows, [&](std::string_view name) {
    if (std::exchange(first, false)) owner = owner_in(name);
    return owner_in(name) == owner;
  });
}

// Finds the consumers or the pending entries of each group. Groups are ordered by name, but these
// rows first by the length of that name, so there is one position for each length.
class RowsByGroup {
 public:
  explicit RowsByGroup(ByteRange rows) {
    std::string owner;
    for (ByteRange from = rows; take_rows_of_owner(rows, owner).count > 0; from = rows) {
      next_.try_emplace(owner.size(), from);
    }
  }

  // REQUIRES: groups are asked for in the order of their names.
  CountedRows take(std::string_view group) {
    std::string owner;
    append_sized(group, owner);
    ByteRange& rows = next_[owner.size()];
    take_rows_while(rows, [&](std::string_view name) { return owner_in(name) < owner; });
    return take_rows_while(rows, [&](std::string_view name) { return owner_in(name) == owner; });
  }

 private:
  std::map<size_t, ByteRange> next_;
};

// A group's pending entries are stored by ID. Redis wants them once more: by consumer, and then the
// released ones in their order. Rows in a file are sorted in batches, to save memory. A batch is a
// fixed fraction of the rows, which limits how often they are read.
class PendingOrder {
 public:
  struct Key {
    uint64_t released = 0;
    std::string consumer;
    StreamId id;
    auto operator<=>(const Key&) const = default;
  };

  PendingOrder(ByteRange rows, size_t longest_consumer, bool keeps_released)
      : rows_(rows), keeps_released_(keeps_released) {
    constexpr uint64_t kMinBytes = uint64_t{6} << 20, kDivisor = 8, kMinKeys = 16;
    const uint64_t bytes = std::max(kMinBytes, rows.size() / kDivisor);
    if (rows.in_memory()) return;
    max_keys_ = std::max(kMinKeys, bytes / (sizeof(Key) + longest_consumer));
    // Growing would copy a full batch. A row is longer than its ID.
    batch_.reserve(std::min(max_keys_, rows.size() / sizeof(StreamId)));
  }

  // Writes how many keys are in this range, and their IDs. REQUIRES: it is above earlier ranges.
  Steps write(const Key& first, const Key& last, std::string& out) {
    uint64_t left = 0;
    if (!is_last_batch_ && (batch_.empty() || batch_.back() <= last)) {
      left = fill(first, last);
    } else {
      left = static_cast<uint64_t>(std::ranges::upper_bound(batch_, last) -
                                   std::ranges::lower_bound(batch_, first));
    }
    append_rdb_length(left, out);
    auto next = std::ranges::lower_bound(batch_, first);
    for (; left > 0; --left, ++next) {
      if (next == batch_.end()) {
        const Key written = batch_.back();
        fill(written, last);
        if (batch_.size() < 2) break;  // the source has failed
        next = batch_.begin() + 1;
      }
      append_id_as_bytes(next->id, out);
      co_await pause_if_full(out);
    }
  }

 private:
  // Makes a batch of the smallest keys from `first` on. Returns the number of keys up to `last`.
  uint64_t fill(const Key& first, const Key& last) {
    base::LongLoop loop;
    const auto less = [&loop](const Key& one, const Key& other) {
      loop.step();
      return one < other;
    };
    batch_.clear();
    is_last_batch_ = true;
    uint64_t count = 0;
    Key key, limit;
    StreamPending pending;
    for (ByteRange rest = rows_; take_stream_part(rest, pending);) {
      key.released = keeps_released_ ? pending.released : 0;
      key.consumer = pending.consumer;
      key.id = pending.id;
      if (key < first) continue;
      if (key <= last) ++count;
      if (!is_last_batch_ && key >= limit) continue;
      batch_.push_back(key);
      if (batch_.size() < max_keys_) continue;
      const auto cut = batch_.end() - std::ssize(batch_) / 4;
      std::nth_element(batch_.begin(), cut, batch_.end(), less);
      limit = *cut;
      batch_.erase(cut, batch_.end());
      is_last_batch_ = false;
    }
    std::sort(batch_.begin(), batch_.end(), less);
    return count;
  }

  const ByteRange rows_;
  const bool keeps_released_;
  uint64_t max_keys_ = UINT64_MAX;
  std::vector<Key> batch_;
  bool is_last_batch_ = false;  // no key is above those of the batch
};

// `one` and `other` are the words of two entries, behind their number.
bool have_same_fields(ByteRange one, ByteRange other) {
  ByteRange field, other_field;
  while (!one.empty() && !other.empty()) {
    if (!one.take_sized(field) || !other.take_sized(other_field) ||
        !have_same_bytes(field, other_field) || !one.take_sized(field) ||
        !other.take_sized(other_field)) {
      return false;
    }
  }
  return one.empty() && other.empty();
}

Steps write_node_elements(CountedRows entries, ListpackWriter& node) {
  StreamId first, id;
  ByteRange rest = entries.rows, first_words, words, field, value;
  uint64_t first_count = 0, count = 0;
  if (!take_stream_entry(rest, first, first_words) || !first_words.take_varint(first_count)) {
    co_return;
  }
  node.add_number(entries.count);
  node.add_number(0);
  node.add_number(first_count / 2);
  for (words = first_words; !words.empty() && words.take_sized(field) && words.take_sized(value);) {
    co_await node.add_text(field);
  }
  node.add_number(0);
  while (take_stream_entry(entries.rows, id, words) && words.take_varint(count)) {
    const bool own_names = !have_same_fields(words, first_words);
    node.add_number(own_names ? 0 : kRdbEntryHasNamesOfNode);
    node.add_number(id.ms - first.ms);
    node.add_number(id.sequence - first.sequence);
    if (own_names) node.add_number(count / 2);
    while (!words.empty() && words.take_sized(field) && words.take_sized(value)) {
      if (own_names) co_await node.add_text(field);
      co_await node.add_text(value);
    }
    node.add_number(own_names ? count + 4 : count / 2 + 3);
  }
}

// The size of a node comes before its elements. A node too long to buffer is encoded twice.
Steps write_rdb_node(CountedRows entries, StreamId first, std::string& out) {
  std::string elements;
  uint64_t dropped = 0;
  ListpackWriter first_pass(elements), second_pass(out);
  for (Steps steps = write_node_elements(entries, first_pass); steps.advance(); elements.clear()) {
    dropped += elements.size();
  }
  append_rdb_length(sizeof(StreamId), out);
  append_id_as_bytes(first, out);
  append_listpack_head(dropped + elements.size(), first_pass.count(), out);
  if (dropped == 0) {
    out += elements;
  } else {
    co_await write_node_elements(entries, second_pass);
  }
  out += kListpackEnd;
  co_await pause_if_full(out);
}

class RdbStream {
 public:
  RdbStream(ByteRange rows, RdbTarget target) : for_valkey_(target == RdbTarget::kValkey) {
    for (size_t part = 0; part < parts_.size(); ++part) {
      parts_[part] = take_rows_while(rows, [part](std::string_view name) {
        return !name.empty() && part_of(name) == static_cast<StreamPart>(part);
      });
    }
    ByteRange head = rows_of(StreamPart::kHead), entries = rows_of(StreamPart::kEntry), words;
    if (!rows.empty() || !take_stream_part(head, head_)) rows.malformed();
    take_stream_entry(entries, first_entry_, words);
    type_ = oldest_type();
    if (target == RdbTarget::kRedis && loses_active_times()) type_ = RdbType::kStream3;
  }

  RdbType type() const { return type_; }

  Steps write(std::string& out) const {
    uint64_t node_count = 0;
    NodeCursor nodes = first_node();
    while (take_node(nodes).count > 0) ++node_count;
    append_rdb_length(node_count, out);
    for (nodes = first_node(); node_count > 0; --node_count) {
      const CountedRows entries = take_node(nodes);
      co_await write_rdb_node(entries, nodes.first, out);
    }
    append_rdb_length(count_of(StreamPart::kEntry), out);
    append_id_as_lengths(head_.last_id, out);
    if (type_ != RdbType::kStream) {
      append_id_as_lengths(first_entry_, out);
      append_id_as_lengths(head_.max_deleted_id, out);
      append_rdb_length(head_.entries_added, out);
    }
    append_rdb_length(count_of(StreamPart::kGroup), out);
    RowsByGroup consumers(rows_of(StreamPart::kConsumer)), pending(rows_of(StreamPart::kPending));
    StreamGroup group;
    for (ByteRange rest = rows_of(StreamPart::kGroup); take_stream_part(rest, group);) {
      const std::string name(group.name);
      append_rdb_string(name, out);
      append_id_as_lengths(group.last_id, out);
      if (type_ != RdbType::kStream) append_rdb_length(group.entries_read, out);
      const CountedRows its_pending = pending.take(name), its_consumers = consumers.take(name);
      co_await write_group(its_pending, its_consumers, out);
    }
    if (type_ >= RdbType::kStream4) co_await write_idempotence(out);
  }

  Steps write_note(std::string& out) const {
    if (!loses_active_times()) co_return;
    uint64_t count = 0;
    StreamGroup group;
    RowsByGroup counted(rows_of(StreamPart::kConsumer)), consumers(rows_of(StreamPart::kConsumer));
    for (ByteRange rest = rows_of(StreamPart::kGroup); take_stream_part(rest, group);) {
      count += counted.take(std::string(group.name)).count;
    }
    out += static_cast<char>(RdbMark::kFact);
    append_rdb_string(kRdbNoteFact, out);
    append_rdb_length(count * sizeof(uint64_t), out);
    StreamConsumer consumer;
    for (ByteRange rest = rows_of(StreamPart::kGroup); take_stream_part(rest, group);) {
      ByteRange own = consumers.take(std::string(group.name)).rows;
      while (take_stream_part(own, consumer)) {
        append_rdb_number(consumer.active_ms, out);
        co_await pause_if_full(out);
      }
    }
  }

 private:
  struct NodeCursor {
    ByteRange entries, nodes;
    StreamId first = {};  // the first entry of the node that was taken last
    StreamId limit = {};  // where the next node begins, if that is above `first`
  };

  ByteRange rows_of(StreamPart part) const { return parts_[static_cast<size_t>(part)].rows; }
  uint64_t count_of(StreamPart part) const { return parts_[static_cast<size_t>(part)].count; }

  bool fits_oldest_type() const {
    const uint64_t length = count_of(StreamPart::kEntry);
    // Without entries, Redis would make up a first ID.
    if (length == 0 || head_.entries_added != length || head_.max_deleted_id != StreamId()) {
      return false;
    }
    StreamGroup group;
    for (ByteRange rest = rows_of(StreamPart::kGroup); take_stream_part(rest, group);) {
      const uint64_t read =
          assumed_entries_read(group.last_id, length, first_entry_, head_.last_id);
      if (group.entries_read != read) return false;
    }
    return true;
  }

  // The reader of a type without active times takes the time when the consumer was last seen.
  bool loses_active_times() const {
    if (type_ >= RdbType::kStream3) return false;
    StreamConsumer consumer;
    for (ByteRange rest = rows_of(StreamPart::kConsumer); take_stream_part(rest, consumer);) {
      if (consumer.active_ms != consumer.seen_ms) return true;
    }
    return false;
  }

  // Active times do not count here.
  RdbType oldest_type() const {
    if (!for_valkey_) {
      StreamPending pending;
      for (ByteRange rest = rows_of(StreamPart::kPending); take_stream_part(rest, pending);) {
        if (pending.released != 0) return RdbType::kStream5;
      }
      if (count_of(StreamPart::kIdempotence) > 0) return RdbType::kStream4;
    } else if (count_of(StreamPart::kGroup) > 0) {
      return RdbType::kStream3;
    }
    return fits_oldest_type() ? RdbType::kStream : RdbType::kStream2;
  }

  NodeCursor first_node() const {
    return {.entries = rows_of(StreamPart::kEntry), .nodes = rows_of(StreamPart::kNode)};
  }

  // The entries of the next node that has any.
  CountedRows take_node(NodeCursor& at) const {
    ByteRange rest = at.entries, words;
    if (!take_stream_entry(rest, at.first, words)) return {};
    StreamNode node;
    while (at.limit <= at.first && take_stream_part(at.nodes, node)) at.limit = node.first;
    if (at.limit <= at.first) at.limit = head_.open_node.first;
    const std::string limit = stream_name::entry(at.limit);
    return take_rows_while(
        at.entries, [&](std::string_view name) { return at.limit <= at.first || name < limit; });
  }

  Steps write_group(CountedRows pending, CountedRows consumers, std::string& out) const {
    append_rdb_length(pending.count, out);
    size_t longest_consumer = 0;
    bool has_released = false;
    StreamPending each;
    for (ByteRange rest = pending.rows; take_stream_part(rest, each);) {
      append_id_as_bytes(each.id, out);
      append_rdb_number(each.delivered_ms, out);
      append_rdb_length(each.deliveries, out);
      longest_consumer = std::max(longest_consumer, each.consumer.size());
      has_released |= each.released != 0;
      co_await pause_if_full(out);
    }
    // Valkey has no released entries. A consumer with an empty name gets them.
    StreamConsumer consumer;
    ByteRange rest = consumers.rows;
    bool adds_nameless =
        for_valkey_ && has_released && !(take_stream_part(rest, consumer) && consumer.name.empty());
    append_rdb_length(consumers.count + (adds_nameless ? 1 : 0), out);
    PendingOrder order(pending.rows, longest_consumer, /*keeps_released=*/!for_valkey_);
    PendingOrder::Key first, last;
    last.id = kMaxStreamId;
    consumer = StreamConsumer();
    while (std::exchange(adds_nameless, false) || take_stream_part(consumers.rows, consumer)) {
      append_rdb_string(consumer.name, out);
      append_rdb_number(consumer.seen_ms, out);
      if (type_ >= RdbType::kStream3) append_rdb_number(consumer.active_ms, out);
      first.consumer = last.consumer = consumer.name;
      co_await order.write(first, last, out);
      co_await pause_if_full(out);
    }
    first.released = 1;
    first.consumer.clear();
    last.released = UINT64_MAX;
    if (type_ >= RdbType::kStream5) co_await order.write(first, last, out);
    co_await pause_if_full(out);
  }

  Steps write_idempotence(std::string& out) const {
    StreamIdempotence idempotence;
    ByteRange rest = rows_of(StreamPart::kIdempotence);
    take_stream_part(rest, idempotence);
    append_rdb_length(idempotence.duration_s, out);
    append_rdb_length(idempotence.max_tokens, out);
    std::string owner;
    uint64_t producers = 0;
    for (rest = rows_of(StreamPart::kToken); take_rows_of_owner(rest, owner).count > 0;)
      ++producers;
    append_rdb_length(producers, out);
    for (rest = rows_of(StreamPart::kToken); producers > 0; --producers) {
      const ByteRange tokens = take_rows_of_owner(rest, owner).rows;
      co_await write_producer(tokens, out);
    }
    append_rdb_length(idempotence.tokens_added, out);
    append_rdb_length(idempotence.duplicates, out);
  }

  // A producer has few enough tokens to sort them in memory: see kMaxIdempotenceTokens.
  static Steps write_producer(ByteRange rows, std::string& out) {
    using Place = std::pair<StreamId, ByteRange>;
    std::vector<Place> by_id;
    StreamToken token;
    for (ByteRange from = rows; take_stream_part(rows, token); from = rows) {
      if (by_id.empty()) append_rdb_string(token.producer, out);
      by_id.emplace_back(token.id, from);
    }
    std::ranges::stable_sort(by_id, {}, &Place::first);
    append_rdb_length(by_id.size(), out);
    for (Place& place : by_id) {
      if (take_stream_part(place.second, token)) append_rdb_string(token.token, out);
      append_id_as_lengths(place.first, out);
      co_await pause_if_full(out);
    }
  }

  const bool for_valkey_;
  std::array<CountedRows, static_cast<size_t>(StreamPart::kToken) + 1> parts_;
  StreamHead head_;
  StreamId first_entry_;
  RdbType type_;
};

// These coroutines own `stream`, which has to outlive the pauses.
Steps write_and_keep(RdbStream stream, std::string& out) { co_await stream.write(out); }
Steps write_note_and_keep(RdbStream stream, std::string& out) { co_await stream.write_note(out); }

}  // namespace

RdbType rdb_type_of_stream(ByteRange rows, RdbTarget target) {
  return RdbStream(rows, target).type();
}

Steps write_rdb_stream(ByteRange rows, RdbTarget target, std::string& out) {
  return write_and_keep(RdbStream(rows, target), out);
}

Steps write_active_times(ByteRange rows, std::string& out) {
  return write_note_and_keep(RdbStream(rows, RdbTarget::kOldRedis), out);
}

}  // namespace kvorum::storage
