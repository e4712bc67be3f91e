// The parts of a stream, and their bytes. Each part is one row (row.h, RowTail::kValue) whose name
// says what it is and where it belongs, so that a stream changes, is undone, hashed and written to
// snapshots row by row. docs/wal-format.md, "Streams", has the bytes. Pure functions, any thread.
#pragma once

#include <compare>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "storage/values/row.h"

namespace kvorum::storage {

struct StreamId {
  uint64_t ms = 0;
  uint64_t sequence = 0;
  auto operator<=>(const StreamId&) const = default;
};
inline constexpr StreamId kMaxStreamId{UINT64_MAX, UINT64_MAX};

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
  std::string_view packed = {};  // the words

  template <typename Visit>
  void visit_words(Visit visit) const {
    const char* at = packed.data();
    for (uint64_t i = 0, size = 0; i < words; ++i, at += size) {
      at = row_format::load_varint(at, size);
      visit(std::string_view(at, size));
    }
  }
};
// An entry to be written. REQUIRES: an even number of words, at least two.
struct NewStreamEntry {
  StreamId id;
  std::span<const std::string_view> words;
};

inline constexpr uint64_t kUnknownEntriesRead = UINT64_MAX;  // Redis's -1

// Of a group or a consumer. Both names are part of every pending entry's row.
inline constexpr size_t kMaxStreamNameBytes = 4096;

struct StreamGroup {
  std::string_view name = {};
  StreamId last_id = {};  // delivered
  uint64_t entries_read = kUnknownEntriesRead;
};

struct StreamConsumer {
  std::string_view group = {};
  std::string_view name = {};
  uint64_t seen_ms = 0;
};

// An entry that was delivered and is not acknowledged.
struct StreamPending {
  std::string_view group = {};
  StreamId id = {};
  std::string_view consumer = {};
  uint64_t delivered_ms = 0;
  uint64_t deliveries = 0;
};

// The first byte of a row's name.
enum class StreamPart : uint8_t {
  kHead = 0,
  kEntry = 1,
  kNode = 2,
  kGroup = 3,
  kConsumer = 4,
  kPending = 5,
  kOwned = 6,  // a pending entry again, ordered by its consumer; only in memory
};
// REQUIRES: the name is not empty.
[[nodiscard]] inline StreamPart part_of(std::string_view name) {
  return static_cast<StreamPart>(name.front());
}

// Names of rows. Their order is that of the last argument.
namespace stream_name {
[[nodiscard]] std::string entry(StreamId id);
[[nodiscard]] std::string node(StreamId first);
[[nodiscard]] std::string group(std::string_view group);
[[nodiscard]] std::string consumer(std::string_view group, std::string_view consumer);
[[nodiscard]] std::string pending(std::string_view group, StreamId id);
[[nodiscard]] std::string owned(std::string_view group, std::string_view consumer, StreamId id);
}  // namespace stream_name

void append_stream_row(const StreamHead& head, std::string& out);
void append_stream_row(const NewStreamEntry& entry, std::string& out);
void append_stream_row(const StreamNode& node, std::string& out);
void append_stream_row(const StreamGroup& group, std::string& out);
void append_stream_row(const StreamConsumer& consumer, std::string& out);
void append_stream_row(const StreamPending& pending, std::string& out);
void append_owned_row(const StreamPending& pending, std::string& out);

// False if the row is malformed. REQUIRES: its name begins as those of the part do.
bool parse_stream_row(const Row& row, StreamHead& head);
bool parse_stream_row(const Row& row, StreamEntry& entry);  // does not look at the words
bool parse_stream_row(const Row& row, StreamNode& node);
bool parse_stream_row(const Row& row, StreamGroup& group);
bool parse_stream_row(const Row& row, StreamConsumer& consumer);
bool parse_stream_row(const Row& row, StreamPending& pending);  // kPending or kOwned

// False unless the row is well-formed and may stand in a log or snapshot.
[[nodiscard]] bool is_stream_row(const Row& row);
// A whole stream: the head, then the other rows in any order.
[[nodiscard]] bool are_stream_rows(std::string_view rows);

}  // namespace kvorum::storage
