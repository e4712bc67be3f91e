// The parts of a stream, and their bytes. Each part is one row (row.h, RowTail::kValue) whose name
// says what it is and where it belongs, so that a stream changes, is undone, hashed and written to
// snapshots row by row. docs/internals/wal-format.md, "Streams", has the bytes. Pure functions, any
// thread.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/values/row.h"
#include "storage/values/stream_id.h"

namespace kvorum::storage {

// Entries that Redis would keep in one block of memory: those from `first` up to the next node.
// Trimming with `~` removes whole nodes only. They say nothing about how entries are stored here.
struct StreamNode {
  StreamId first = {};
  StreamId last = {};  // this and the next two include deleted entries
  uint64_t entries = 0;
  uint64_t bytes = 0;
  uint64_t names_hash = 0;  // of the first entry's field names
};

struct StreamHead {
  StreamId last_id = {};
  StreamId max_deleted_id = {};
  uint64_t entries_added = 0;
  StreamNode open_node = {};  // the last node, which has no row of its own; none if without entries
};

struct StreamEntry {
  StreamId id = {};
  uint64_t words = 0;            // field, value, field, value ...
  std::string_view packed = {};  // the words, each behind its length
  // If not empty, it has the fields in this form, and `packed` only the values, the last one
  // without its length (stream_entries.h).
  std::string_view fields = {};

  template <typename Visit>
  void visit_words(Visit visit) const {
    const auto visit_next = [&visit](const char*& at) {
      uint64_t size = 0;
      at = row_format::load_varint(at, size);
      visit(std::string_view(at, size));
      at += size;
    };
    const char* at = packed.data();
    if (fields.empty()) {
      for (uint64_t i = 0; i < words; ++i) visit_next(at);
      return;
    }
    const char* field = fields.data();
    for (uint64_t left = words; left > 2; left -= 2) {
      visit_next(field);
      visit_next(at);
    }
    visit_next(field);
    visit(std::string_view(at, packed.data() + packed.size()));
  }
};
// An entry to be written. REQUIRES: an even number of words, at least two.
struct NewStreamEntry {
  StreamId id;
  std::span<const std::string_view> words;

  template <typename Visit>
  void visit_words(Visit visit) const {
    for (const std::string_view word : words) visit(word);
  }
};

inline constexpr uint64_t kUnknownEntriesRead = UINT64_MAX;  // Redis's -1

// Of a group, a consumer, a producer or a producer's token: other rows repeat these names.
inline constexpr size_t kMaxStreamNameBytes = 4096;

struct StreamGroup {
  std::string_view name = {};
  StreamId last_id = {};  // delivered
  uint64_t entries_read = kUnknownEntriesRead;
};

inline constexpr uint64_t kNeverActive = UINT64_MAX;  // Redis's -1

struct StreamConsumer {
  std::string_view group = {};
  std::string_view name = {};
  uint64_t seen_ms = 0;          // when it last asked for entries
  uint64_t active_ms = seen_ms;  // when it last got one
};

// An entry that was delivered and is not acknowledged.
struct StreamPending {
  std::string_view group = {};
  StreamId id = {};
  std::string_view consumer = {};
  uint64_t delivered_ms = 0;
  uint64_t deliveries = 0;
  // Not 0: XNACK has released it, and this is its place among the group's released entries. It has
  // no consumer and no time then.
  uint64_t released = 0;
};
inline constexpr uint64_t kMaxStreamTimeMs = INT64_MAX;  // also the highest place of a released one

// A group and an ID that it refers to: of a pending entry, or the last one delivered. Only indexes
// have this part, so that finding who still needs an entry does not visit every group.
struct StreamReference {
  StreamId id = {};
  std::string_view group = {};
};

// How the stream recognises a repeated XADD. Only a stream that was asked to has this part.
// The defaults are those of Redis.
struct StreamIdempotence {
  uint64_t duration_s = 100;
  uint64_t max_tokens = 100;  // of each producer
  uint64_t tokens_added = 0;
  uint64_t duplicates = 0;
  bool operator==(const StreamIdempotence&) const = default;
};
inline constexpr int64_t kMaxIdempotenceSeconds = 86'400;
inline constexpr int64_t kMaxIdempotenceTokens = 10'000;

// What a producer has called an entry; Redis's "idempotent ID".
struct StreamToken {
  std::string_view producer = {};
  std::string_view token = {};
  StreamId id = {};
};

// The first byte of a row's name.
enum class StreamPart : uint8_t {
  kHead = 0,
  kEntry = 1,
  kNode = 2,
  kGroup = 3,
  kConsumer = 4,
  kPending = 5,
  kIdempotence = 6,
  kToken = 7,
  // Indexes: the same parts again in another order, and only in memory.
  kOwned = 8,             // pending entries by consumer, without released ones
  kPendingByAge = 9,      // released entries first, then by time of delivery
  kTokenOfProducer = 10,  // by producer, then by ID
  kTokenByAge = 11,       // by ID
  kPendingById = 12,      // of all groups
  kGroupByLastId = 13,
};
// REQUIRES: the name is not empty.
[[nodiscard]] inline StreamPart part_of(std::string_view name) {
  return static_cast<StreamPart>(name.front());
}

[[nodiscard]] inline bool is_index(StreamPart part) { return part >= StreamPart::kOwned; }

// Names of rows. Their order is that of the last argument.
namespace stream_name {
[[nodiscard]] std::string entry(StreamId id);
[[nodiscard]] std::string node(StreamId first);
[[nodiscard]] std::string group(std::string_view group);
[[nodiscard]] std::string consumer(std::string_view group, std::string_view consumer);
[[nodiscard]] std::string pending(std::string_view group, StreamId id);
[[nodiscard]] std::string idempotence();
[[nodiscard]] std::string token(std::string_view producer, std::string_view token);
[[nodiscard]] std::string owned(std::string_view group, std::string_view consumer, StreamId id);
[[nodiscard]] std::string by_age(const StreamPending& pending);
[[nodiscard]] std::string of_producer(const StreamToken& token);
[[nodiscard]] std::string by_age(const StreamToken& token);
// `index`: kPendingById or kGroupByLastId. By ID, then by group.
[[nodiscard]] std::string reference(StreamPart index, const StreamReference& reference);
}  // namespace stream_name

void append_stream_row(const StreamHead& head, std::string& out);
void append_stream_row(const NewStreamEntry& entry, std::string& out);
void append_stream_row(const StreamEntry& entry, std::string& out);
void append_stream_row(const StreamNode& node, std::string& out);
void append_stream_row(const StreamGroup& group, std::string& out);
void append_stream_row(const StreamConsumer& consumer, std::string& out);
void append_stream_row(const StreamPending& pending, std::string& out);
void append_stream_row(const StreamIdempotence& idempotence, std::string& out);
void append_stream_row(const StreamToken& token, std::string& out);
// Calls `visit` with each row that the indexes have for this one.
void visit_index_rows(const Row& row, absl::FunctionRef<void(const Row&)> visit);

// False if the row is malformed. REQUIRES: its name begins as those of the part do.
bool parse_stream_row(const Row& row, StreamHead& head);
bool parse_stream_row(const Row& row, StreamEntry& entry);  // does not look at the words
bool parse_stream_row(const Row& row, StreamNode& node);
bool parse_stream_row(const Row& row, StreamGroup& group);
bool parse_stream_row(const Row& row, StreamConsumer& consumer);
bool parse_stream_row(const Row& row, StreamPending& pending);  // also of an index
bool parse_stream_row(const Row& row, StreamIdempotence& idempotence);
bool parse_stream_row(const Row& row, StreamToken& token);  // also of an index
bool parse_stream_row(const Row& row, StreamReference& reference);
// The same of a name alone.
[[nodiscard]] bool parse_entry_name(std::string_view name, StreamId& id);
[[nodiscard]] bool parse_consumer_name(std::string_view name, StreamConsumer& consumer);
[[nodiscard]] bool parse_pending_name(std::string_view name, StreamPending& pending);
// As parse_stream_row(), of a row that is known to be well-formed.
void load_stream_head(const Row& row, StreamHead& head);

// False unless the row is well-formed and may stand in a log or snapshot.
[[nodiscard]] bool is_stream_row(const Row& row);
// A whole stream: the head, then the other rows in any order.
[[nodiscard]] bool are_stream_rows(std::string_view rows);

}  // namespace kvorum::storage
