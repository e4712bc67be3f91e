// What the stream commands share: finding a stream, changing it, and parts of replies. Belongs to
// the loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include "server/commands/stream/ids.h"
#include "server/engine/arguments.h"
#include "server/engine/keys/key_access.h"
#include "storage/types/stream/stream.h"
#include "storage/types/stream/stream_change.h"

namespace kvorum::server {

using storage::Stream;
using storage::StreamEntry;
using storage::StreamGroup;
using storage::StreamPending;

// Null unless there is an entry and it holds a stream.
[[nodiscard]] inline const Stream* stream_of(const storage::Entry* entry) {
  return entry != nullptr && entry->type() == storage::ValueType::kStream
             ? &entry->as<storage::Stream>()
             : nullptr;
}
// False, after replying with an error, if the key has another type. `stream` is null if there is no
// key, and valid until the key changes.
[[nodiscard]] bool find_stream(CommandContext& context, std::string_view key, Lookup mode,
                               const Stream*& stream);
// For commands that begin with key and group. Null, after replying with an error, unless both
// exist.
[[nodiscard]] const Stream* find_stream_with_group(CommandContext& context,
                                                   Lookup mode = Lookup::kRead);

// One change of one stream, put together and then made. A stream that is not there is created.
class StreamEdit {
 public:
  StreamEdit(CommandContext& context, std::string_view key, const Stream* stream)
      : context_(context), key_(key), stream_(stream) {}

  template <typename Part>
  void put(const Part& part) {
    constexpr size_t kUsualBytes = 255;
    if (change_.empty()) change_.reserve(kUsualBytes);
    storage::append_put_step(part, change_);
    grows_ |= !std::is_same_v<Part, storage::StreamHead>;
    adds_entry_ |= std::is_same_v<Part, storage::NewStreamEntry>;
    if constexpr (std::is_same_v<Part, StreamGroup> ||
                  std::is_same_v<Part, storage::StreamConsumer>) {
      limit_name(part.name);
    }
    if constexpr (std::is_same_v<Part, StreamGroup>) show_high_count(part);
  }
  void take(std::string_view name) { storage::append_take_step(name, change_); }
  void take_range(std::string_view first, std::string_view last) {
    storage::append_take_range_step(first, last, change_);
  }
  [[nodiscard]] bool empty() const { return change_.empty(); }

  // False, and the command is refused, if the stream or the record would become too large.
  [[nodiscard]] bool fits() const;
  // Makes the change and reports it, unless it is empty or does not fit. What was read of the
  // stream is then invalid.
  void make(storage::CollectionEvent event);

 private:
  void limit_name(std::string_view name);
  // Readers of the log need the head to pass on a count of read entries above that of added ones.
  void show_high_count(const StreamGroup& group);

  CommandContext& context_;
  const std::string_view key_;
  const Stream* const stream_;
  std::string change_;
  bool grows_ = false;  // a stream at its limit can still be trimmed
  bool adds_entry_ = false;
};

[[nodiscard]] uint64_t stream_time_ms(const CommandContext& context);
// 0 if the clock has gone back to before `since_ms`.
[[nodiscard]] int64_t idle_ms(const CommandContext& context, uint64_t since_ms);
// A released entry has been idle for any time.
[[nodiscard]] bool is_idle_for(const CommandContext& context, const StreamPending& pending,
                               int64_t min_idle_ms);
// An entry of the command's key can be claimed earlier than waiting readers expect.
void wake_claimers(CommandContext& context);
// The count stays at its highest value, by which XNACK FATAL marks an entry.
[[nodiscard]] uint64_t one_more_delivery(uint64_t deliveries);

// `further`: so many elements of the entry's array are written by the caller afterwards.
void reply_entry(resp::ReplyWriter& reply, const StreamEntry& entry, size_t further = 0);
void reply_entries(resp::ReplyWriter& reply, const storage::StreamRange<StreamEntry>& entries);
// In quotes, up to a zero byte, as Redis's errors have it.
[[nodiscard]] std::string quoted_name(std::string_view name);
// For subcommands, which begin with key and group.
void reply_no_such_group(CommandContext& context);

}  // namespace kvorum::server
