// The value of a stream: its head, its entries (stream_entries.h), and trees of rows
// (stream_rows.h) for its other parts and their indexes. A clone shares the trees. It never lies in
// its entry, and stays when its last entry goes.
//
// Every row is well-formed. That rows agree with each other (a pending entry's consumer exists, no
// entry is above the last ID) is up to who writes them; readers must not crash if they do not.
//
// Thread: as LargeValue.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "storage/types/stream/stream_entries.h"
#include "storage/types/stream/stream_range.h"
#include "storage/types/stream/stream_rows.h"
#include "storage/values/compound_value.h"
#include "storage/values/dropped_trees.h"
#include "storage/values/tree.h"

namespace kvorum::storage {

class Stream final : public CompoundValue {
 public:
  using Reference = std::unique_ptr<Stream, Release>;

  // REQUIRES: are_stream_rows(), or none. Of rows with one name the last counts.
  // `dropped`: where its trees go at the end; null: they are destroyed at once.
  static Reference create(uint64_t seed, std::string_view rows,
                          std::shared_ptr<DroppedTrees> dropped = nullptr);

  [[nodiscard]] LargeValue::Reference clone() const override;
  [[nodiscard]] LargeValue::Reference relocate(Relocation& relocation) override;
  uint64_t relocate_parts(uint64_t cursor, Relocation& relocation) override;
  [[nodiscard]] uint64_t hash() const override { return hash_; }
  [[nodiscard]] uint64_t size() const override { return rows_; }  // of all parts: see length()
  [[nodiscard]] size_t memory_bytes() const override;
  [[nodiscard]] uint64_t encoded_bytes() const override { return row_bytes_; }
  // In the order of the rows' names.
  void visit_encoded(absl::FunctionRef<void(std::string_view)> visit) const override;

  // --- Reading. What is returned is valid until the stream changes. Ranges include both ends, and
  // are ordered by ID or by name.
  [[nodiscard]] const StreamHead& head() const { return head_; }
  [[nodiscard]] uint64_t length() const { return entries_.rows().size(); }
  [[nodiscard]] StreamRange<StreamEntry> entries(StreamId first = {},
                                                 StreamId last = kMaxStreamId) const;
  // By their first IDs; without the head's open node.
  [[nodiscard]] StreamRange<StreamNode> nodes(StreamId first = {},
                                              StreamId last = kMaxStreamId) const;
  [[nodiscard]] StreamRange<StreamGroup> groups() const;
  [[nodiscard]] StreamRange<StreamConsumer> consumers(std::string_view group) const;
  [[nodiscard]] StreamRange<StreamPending> pending(std::string_view group, StreamId first = {},
                                                   StreamId last = kMaxStreamId) const;
  [[nodiscard]] StreamRange<StreamPending> pending_of(std::string_view group,
                                                      std::string_view consumer,
                                                      StreamId first = {},
                                                      StreamId last = kMaxStreamId) const;
  [[nodiscard]] StreamRange<StreamReference> pending_in_any_group(StreamId first,
                                                                  StreamId last) const;
  // The ID up to which entries were delivered to every group; kMaxStreamId if there is no group.
  [[nodiscard]] StreamId delivered_to_all() const;
  // In the order in which XREADGROUP claims them: released ones first, then the oldest delivery.
  [[nodiscard]] StreamRange<StreamPending> pending_by_age(std::string_view group) const;
  [[nodiscard]] StreamRange<StreamPending> released(std::string_view group) const;
  struct NextClaim {
    // XREADGROUP can claim nothing before this time. If it is not after `now_ms`, it can now.
    uint64_t due_ms = UINT64_MAX;
    uint64_t looked_at = 0;  // pending entries; those that have left the stream are passed over
  };
  [[nodiscard]] NextClaim next_claim(std::string_view group, uint64_t min_idle_ms,
                                     uint64_t now_ms) const;
  // By ID. They are here until a change takes them, also when their time is over.
  [[nodiscard]] StreamRange<StreamToken> tokens(StreamId first = {}) const;
  [[nodiscard]] StreamRange<StreamToken> tokens_of(std::string_view producer) const;
  // Calls `visit` with tokens_of() each producer that has any.
  void visit_producers(absl::FunctionRef<void(const StreamRange<StreamToken>&)> visit) const;
  [[nodiscard]] std::optional<StreamIdempotence> idempotence() const;
  [[nodiscard]] std::optional<StreamToken> find_token(std::string_view producer,
                                                      std::string_view token) const;
  [[nodiscard]] std::optional<StreamEntry> find_entry(StreamId id) const;
  [[nodiscard]] std::optional<StreamGroup> find_group(std::string_view name) const;
  [[nodiscard]] std::optional<StreamConsumer> find_consumer(std::string_view group,
                                                            std::string_view name) const;
  [[nodiscard]] std::optional<StreamPending> find_pending(std::string_view group,
                                                          StreamId id) const;

  void change(std::string_view change, std::string* undo) override;
  [[nodiscard]] uint64_t count_trimmed(std::string_view change) const override;
  [[nodiscard]] uint64_t undo_bytes(std::string_view change) const override;
  void add_rows(std::string_view rows) override;

 private:
  Stream(uint64_t seed, std::shared_ptr<DroppedTrees> dropped);
  Stream(const Stream& other);
  ~Stream() override;

  // Few streams have tokens, so they share a tree with kIdempotence. All indexes share the last.
  static constexpr size_t kTrees = 6;
  static size_t tree_number(StreamPart part) {
    const size_t number = static_cast<size_t>(part) - static_cast<size_t>(StreamPart::kNode);
    return is_index(part) ? kTrees - 1 : std::min(number, kTrees - 2);
  }
  Tree& tree(StreamPart part) { return trees_[tree_number(part)]; }
  [[nodiscard]] const Tree& tree(StreamPart part) const { return trees_[tree_number(part)]; }
  template <typename Part>
  [[nodiscard]] std::optional<Part> find(std::string_view name) const;
  template <typename Part>
  [[nodiscard]] StreamRange<Part> between(std::string_view first, std::string last) const;
  // From `first` on, as long as names begin with its first `prefix_bytes`.
  template <typename Part>
  [[nodiscard]] StreamRange<Part> with_prefix(std::string_view first, size_t prefix_bytes) const;

  void put(const Row& row, std::string_view bytes, std::string* undo);
  void put_head(const Row& row, std::string_view bytes, std::string* undo);
  void put_entry(const Row& row, std::string_view bytes, std::string* undo);
  void take_entries(std::string_view first, std::string_view last, std::string* undo);
  void take_owned(std::string_view first, std::string_view last, std::string* undo);
  void take(std::string_view first, std::string_view last, std::string* undo);
  // These keep the hash, the sizes and the indexes up to date.
  void row_added(const Row& row, std::string_view bytes);
  void row_removed(std::string_view bytes, std::string* undo);

  const uint64_t seed_;
  std::shared_ptr<DroppedTrees> dropped_;
  StreamHead head_;
  std::string head_row_;
  uint64_t head_hash_ = 0;
  StreamEntries entries_;
  std::array<Tree, kTrees> trees_;
  uint64_t hash_ = 0;
  uint64_t rows_ = 0;
  uint64_t row_bytes_ = 0;
};

}  // namespace kvorum::storage
