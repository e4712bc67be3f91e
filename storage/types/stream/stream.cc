#include "storage/types/stream/stream.h"

#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/types/stream/stream_change.h"
#include "storage/values/allocation_size.h"
#include "storage/values/digest.h"
#include "storage/values/name_prefix.h"
#include "storage/values/relocation.h"

namespace kvorum::storage {

namespace {

Tree tree_by_name() { return {Elements::Order::kName, RowTail::kValue, 0}; }

}  // namespace

Stream::Stream(uint64_t seed, std::shared_ptr<DroppedTrees> dropped)
    : seed_(seed), dropped_(std::move(dropped)), trees_{tree_by_name(), tree_by_name(),
                                                        tree_by_name(), tree_by_name(),
                                                        tree_by_name(), tree_by_name()} {
  append_stream_row(head_, head_row_);
  hash_ = head_hash_ = hash_key(head_row_, seed_);
  row_bytes_ = head_row_.size();
  rows_ = 1;
}

Stream::Stream(const Stream& other)
    : seed_(other.seed_),
      dropped_(other.dropped_),
      head_(other.head_),
      head_row_(other.head_row_),
      head_hash_(other.head_hash_),
      entries_(other.entries_),
      trees_(other.trees_),
      hash_(other.hash_),
      rows_(other.rows_),
      row_bytes_(other.row_bytes_) {}

Stream::~Stream() {
  if (dropped_ == nullptr) return;
  dropped_->add(std::move(entries_.tree()));
  for (Tree& each : trees_) dropped_->add(std::move(each));
}

Stream::Reference Stream::create(uint64_t seed, std::string_view rows,
                                 std::shared_ptr<DroppedTrees> dropped) {
  Reference stream(new Stream(seed, std::move(dropped)));
  stream->add_rows(rows);
  return stream;
}

void Stream::add_rows(std::string_view rows) {
  Row row;
  for (base::LongLoop loop; !rows.empty(); loop.step()) {
    const auto size =
        static_cast<size_t>(load_row(rows.data(), RowTail::kValue, row) - rows.data());
    put(row, rows.substr(0, size), nullptr);
    rows.remove_prefix(size);
  }
}

LargeValue::Reference Stream::clone() const { return LargeValue::Reference(new Stream(*this)); }

LargeValue::Reference Stream::relocate(Relocation& relocation) {
  const bool moves = relocation.wants(this, sizeof(*this)) ||
                     relocation.wants(head_row_.data(), head_row_.size()) ||
                     entries_.wants_new_layouts(relocation);
  if (!moves) return nullptr;
  LargeValue::Reference moved = clone();
  dropped_ = nullptr;  // the clone shares the trees, so do not queue them for freeing
  return moved;
}

uint64_t Stream::relocate_parts(uint64_t cursor, Relocation& relocation) {
  std::array<Tree*, 1 + kTrees> all = {&entries_.tree()};
  for (size_t i = 0; i < kTrees; ++i) all[1 + i] = &trees_[i];
  return Tree::relocate(all, cursor, relocation);
}

size_t Stream::memory_bytes() const {
  size_t bytes = allocation_bytes(sizeof(Stream)) + allocation_bytes(head_row_.size());
  for (const Tree& each : trees_) bytes += each.memory_bytes();
  return bytes + entries_.memory_bytes();
}

void Stream::visit_encoded(absl::FunctionRef<void(std::string_view)> visit) const {
  visit(head_row_);
  entries_.visit_encoded(visit);
  for (const Tree& each : trees_) {
    if (&each != &tree(StreamPart::kOwned)) each.visit_leaves(visit);
  }
}

// --- Reading.

template <typename Part>
std::optional<Part> Stream::find(std::string_view name) const {
  const Elements::Place place = tree(part_of(name)).lower_bound(name);
  if (place.at_end() || place.row().name != name) return std::nullopt;
  Part part;
  parse_stream_row(place.row(), part);
  return part;
}

template <typename Part>
StreamRange<Part> Stream::between(std::string_view first, std::string last) const {
  const Tree& rows = tree(part_of(first));
  last += '\0';  // the next possible name
  return {rows, rows.lower_bound(first), rows.rank_of(rows.lower_bound(last))};
}

template <typename Part>
StreamRange<Part> Stream::with_prefix(std::string_view first, size_t prefix_bytes) const {
  const Tree& rows = tree(part_of(first));
  const std::string end = *name_after_prefix(std::string(first.substr(0, prefix_bytes)));
  return {rows, rows.lower_bound(first), rows.rank_of(rows.lower_bound(end))};
}

StreamRange<StreamEntry> Stream::entries(StreamId first, StreamId last) const {
  return {entries_, first == StreamId() ? entries_.rows().begin() : entries_.lower_bound(first),
          entries_.count_up_to(last)};
}

StreamRange<StreamNode> Stream::nodes(StreamId first, StreamId last) const {
  if (first == StreamId() && last == kMaxStreamId) {
    return StreamRange<StreamNode>(tree(StreamPart::kNode));
  }
  return between<StreamNode>(stream_name::node(first), stream_name::node(last));
}

StreamRange<StreamGroup> Stream::groups() const {
  return StreamRange<StreamGroup>(tree(StreamPart::kGroup));
}

StreamRange<StreamConsumer> Stream::consumers(std::string_view group) const {
  const std::string prefix = stream_name::consumer(group, "");
  return with_prefix<StreamConsumer>(prefix, prefix.size());
}

StreamRange<StreamPending> Stream::pending(std::string_view group, StreamId first,
                                           StreamId last) const {
  return between<StreamPending>(stream_name::pending(group, first),
                                stream_name::pending(group, last));
}

StreamRange<StreamPending> Stream::pending_of(std::string_view group, std::string_view consumer,
                                              StreamId first, StreamId last) const {
  return between<StreamPending>(stream_name::owned(group, consumer, first),
                                stream_name::owned(group, consumer, last));
}

StreamRange<StreamReference> Stream::pending_in_any_group(StreamId first, StreamId last) const {
  constexpr StreamPart kIndex = StreamPart::kPendingById;
  const Tree& rows = tree(kIndex);
  const std::string end = *name_after_prefix(stream_name::reference(kIndex, {.id = last}));
  return {rows, rows.lower_bound(stream_name::reference(kIndex, {.id = first})),
          rows.rank_of(rows.lower_bound(end))};
}

StreamId Stream::delivered_to_all() const {
  const auto by_last_id =
      with_prefix<StreamReference>(stream_name::reference(StreamPart::kGroupByLastId, {}), 1);
  return by_last_id.empty() ? kMaxStreamId : by_last_id.front().id;
}

StreamRange<StreamPending> Stream::pending_by_age(std::string_view group) const {
  return between<StreamPending>(
      stream_name::by_age(StreamPending{.group = group, .released = 1}),
      stream_name::by_age(
          StreamPending{.group = group, .id = kMaxStreamId, .delivered_ms = UINT64_MAX}));
}

StreamRange<StreamPending> Stream::released(std::string_view group) const {
  return between<StreamPending>(stream_name::by_age(StreamPending{.group = group, .released = 1}),
                                stream_name::by_age(StreamPending{
                                    .group = group, .id = kMaxStreamId, .released = UINT64_MAX}));
}

Stream::NextClaim Stream::next_claim(std::string_view group, uint64_t min_idle_ms,
                                     uint64_t now_ms) const {
  NextClaim next;
  if (length() == 0) return next;
  const auto by_age = pending_by_age(group);
  const auto untrimmed = pending(group, entries().front().id);
  // If most are trimmed away, looking at all the others is quicker than passing over these.
  const bool oldest_first = 2 * untrimmed.size() >= by_age.size();
  for (const StreamPending& each : oldest_first ? by_age : untrimmed) {
    ++next.looked_at;
    const uint64_t due_ms =
        min_idle_ms == 0 ? 0 : std::min(each.delivered_ms, UINT64_MAX - min_idle_ms) + min_idle_ms;
    if (due_ms <= now_ms && !find_entry(each.id)) continue;
    next.due_ms = std::min(next.due_ms, due_ms);
    if (oldest_first || due_ms <= now_ms) break;
  }
  return next;
}

StreamRange<StreamToken> Stream::tokens(StreamId first) const {
  return with_prefix<StreamToken>(stream_name::by_age(StreamToken{.id = first}), 1);
}

StreamRange<StreamToken> Stream::tokens_of(std::string_view producer) const {
  constexpr size_t kBytesOfIdZero = 2;
  const std::string first = stream_name::of_producer({.producer = producer});
  return with_prefix<StreamToken>(first, first.size() - kBytesOfIdZero);
}

void Stream::visit_producers(absl::FunctionRef<void(const StreamRange<StreamToken>&)> visit) const {
  const auto all = with_prefix<StreamToken>(stream_name::of_producer({}), 1);
  base::LongLoop loop;
  for (uint64_t at = 0; at < all.size(); loop.step(4)) {
    const auto own = tokens_of(all.at(at).producer);
    visit(own);
    at += own.size();
  }
}

std::optional<StreamIdempotence> Stream::idempotence() const {
  if (tree(StreamPart::kIdempotence).size() == 0) return std::nullopt;
  return find<StreamIdempotence>(stream_name::idempotence());
}

std::optional<StreamToken> Stream::find_token(std::string_view producer,
                                              std::string_view token) const {
  return find<StreamToken>(stream_name::token(producer, token));
}

std::optional<StreamEntry> Stream::find_entry(StreamId id) const { return entries_.find(id); }

std::optional<StreamGroup> Stream::find_group(std::string_view name) const {
  return find<StreamGroup>(stream_name::group(name));
}

std::optional<StreamConsumer> Stream::find_consumer(std::string_view group,
                                                    std::string_view name) const {
  return find<StreamConsumer>(stream_name::consumer(group, name));
}

std::optional<StreamPending> Stream::find_pending(std::string_view group, StreamId id) const {
  return find<StreamPending>(stream_name::pending(group, id));
}

// --- Changing.

uint64_t Stream::count_trimmed(std::string_view change) const {
  uint64_t count = 0;
  StreamStep step;
  for (base::LongLoop loop; !change.empty(); loop.step()) {
    CHECK(take_stream_step(change, step));
    if (step.kind != StreamStep::Kind::kTakeRange) continue;
    if (part_of(step.row.name) == StreamPart::kEntry) {
      count += entries_.count_between(step.row.name, step.last_name);
      continue;
    }
    const Tree& rows = tree(part_of(step.row.name));
    const uint64_t begin = rows.rank_of(rows.lower_bound(step.row.name));
    count += std::max(begin, rows.rank_of(rows.lower_bound(step.last_name))) - begin;
  }
  return count;
}

// Only entries can be much longer than their names.
uint64_t Stream::undo_bytes(std::string_view change) const {
  constexpr size_t kUsualValueBytes = 64;
  uint64_t bytes = 0;
  std::string put;
  StreamStep step;
  for (base::LongLoop loop; !change.empty(); loop.step_over(put.size())) {
    CHECK(take_stream_step(change, step));
    StreamId id;
    put.clear();
    if (step.kind == StreamStep::Kind::kTake && part_of(step.row.name) == StreamPart::kEntry &&
        parse_entry_name(step.row.name, id)) {
      if (const auto entry = entries_.find(id)) append_put_step(*entry, put);
    }
    bytes += kStepOverhead + (put.empty() ? step.row.name.size() + kUsualValueBytes : put.size());
  }
  return bytes;
}

void Stream::change(std::string_view change, std::string* undo) {
  CHECK(!shared());
  constexpr size_t kUsualUndoBytes = 95;  // enough for XADD
  if (undo != nullptr && undo->empty()) undo->reserve(kUsualUndoBytes);
  StreamStep step;
  for (base::LongLoop loop; !change.empty(); loop.step()) {
    CHECK(take_stream_step(change, step));
    if (step.kind == StreamStep::Kind::kPut) {
      put(step.row, step.bytes, undo);
    } else {
      take(step.row.name, step.last_name, undo);
    }
  }
}

void Stream::put(const Row& row, std::string_view bytes, std::string* undo) {
  const StreamPart part = part_of(row.name);
  if (part == StreamPart::kHead) return put_head(row, bytes, undo);
  if (part == StreamPart::kEntry) return put_entry(row, bytes, undo);
  Tree& rows = tree(part);
  const Elements::Place place = rows.lower_bound(row.name);
  if (!place.at_end() && place.row().name == row.name) {
    row_removed(place.bytes(), undo);
    rows.replace(place, bytes);
    return row_added(row, bytes);
  }
  rows.insert(bytes);
  row_added(row, bytes);
  if (undo != nullptr) add_take_step(StreamStep::Kind::kTake, row, bytes, *undo);
}

void Stream::put_head(const Row& row, std::string_view bytes, std::string* undo) {
  if (undo != nullptr) add_step(StreamStep::Kind::kPut, head_row_, *undo);
  hash_ -= std::exchange(head_hash_, hash_key(bytes, seed_));
  hash_ += head_hash_;
  row_bytes_ += bytes.size() - head_row_.size();
  head_row_ = bytes;
  load_stream_head(row, head_);
}

void Stream::put_entry(const Row& row, std::string_view bytes, std::string* undo) {
  StreamEntry entry;
  parse_stream_row(row, entry);
  if (entries_.find(entry.id).has_value()) {
    take_entries(row.name, row.name, undo);
  } else if (undo != nullptr) {
    add_take_step(StreamStep::Kind::kTake, row, bytes, *undo);
  }
  entries_.insert(entry);
  hash_ += hash_key(bytes, seed_);
  row_bytes_ += bytes.size();
  ++rows_;
}

// The hash covers an entry as the log has it, so its row is made again: in the undo, if any.
void Stream::take_entries(std::string_view first, std::string_view last, std::string* undo) {
  std::string scratch;
  std::string& out = undo != nullptr ? *undo : scratch;
  entries_.erase(first, last, [&](const StreamEntry& entry) {
    scratch.clear();
    const size_t step = out.size();
    append_put_step(entry, out);
    const std::string_view bytes = std::string_view(out).substr(step + 1);
    hash_ -= hash_key(bytes, seed_);
    row_bytes_ -= bytes.size();
    --rows_;
    if (undo != nullptr) end_step(step, *undo);
  });
}

void Stream::take_owned(std::string_view first, std::string_view last, std::string* undo) {
  for (base::LongLoop loop;; loop.step(4)) {
    const Elements::Place place = tree(StreamPart::kOwned).lower_bound(first);
    StreamPending pending;
    if (place.at_end() || place.row().name > last || !parse_stream_row(place.row(), pending))
      return;
    const std::string name = stream_name::pending(pending.group, pending.id);
    take(name, name, undo);
  }
}

void Stream::take(std::string_view first, std::string_view last, std::string* undo) {
  if (part_of(first) == StreamPart::kOwned) return take_owned(first, last, undo);
  if (part_of(first) == StreamPart::kEntry) return take_entries(first, last, undo);
  Tree& rows = tree(part_of(first));
  const Elements::Place begin = rows.lower_bound(first);
  uint64_t count = 0;
  base::LongLoop loop;
  for (auto place = begin; !place.at_end() && place.row().name <= last; place.next(), ++count) {
    row_removed(place.bytes(), undo);
    loop.step();
  }
  if (count == 1) rows.erase(begin);
  if (count > 1) rows.erase(rows.rank_of(begin), count, [&loop](std::string_view) { loop.step(); });
}

void Stream::row_added(const Row& row, std::string_view bytes) {
  hash_ += hash_key(bytes, seed_);
  row_bytes_ += bytes.size();
  ++rows_;
  visit_index_rows(row, [this](const Row& index_row) {
    std::string encoded;
    append_row(index_row, RowTail::kValue, encoded);
    tree(StreamPart::kOwned).insert(encoded);
  });
}

void Stream::row_removed(std::string_view bytes, std::string* undo) {
  hash_ -= hash_key(bytes, seed_);
  row_bytes_ -= bytes.size();
  --rows_;
  if (undo != nullptr) add_step(StreamStep::Kind::kPut, bytes, *undo);
  Row row;
  load_row(bytes.data(), RowTail::kValue, row);
  Tree& indexes = tree(StreamPart::kOwned);
  visit_index_rows(
      row, [&](const Row& index_row) { indexes.erase(indexes.lower_bound(index_row.name)); });
}

}  // namespace kvorum::storage
