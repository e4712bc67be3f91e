#include "storage/types/stream/stream_pieces.h"

#include <algorithm>
#include <array>
#include <set>
#include <string>

#include "storage/types/stream/stream.h"
#include "storage/types/stream/stream_change.h"

namespace kvorum::storage {

using base::Steps;

class StreamPieces {
 public:
  StreamPieces(const Stream& stream, PieceSink& out) : stream_(stream), out_(out) {}

  Steps write();

 private:
  template <class Part>
  Steps note_gone(StreamRange<Part> parts);
  Steps write_entries();
  template <class Part>
  Steps put_all(StreamRange<Part> parts, CollectionEvent event = CollectionEvent::kNone);
  Steps delete_stand_ins();
  void set_head(const StreamHead& head);
  // Makes a piece of change_.
  void end_change(CollectionEvent event);
  [[nodiscard]] bool is_full() const { return change_.size() >= out_.room_bytes; }

  const Stream& stream_;
  PieceSink& out_;
  // Deleted entries that are pending or have a token. Redis needs stand-ins for them.
  std::set<StreamId> gone_;
  std::string change_;
};

void StreamPieces::end_change(CollectionEvent event) {
  if (!change_.empty()) out_.add(change_, event);
  change_.clear();
}

void StreamPieces::set_head(const StreamHead& head) {
  append_put_step(head, change_);
  end_change(CollectionEvent::kStreamSetId);
}

template <class Part>
Steps StreamPieces::note_gone(StreamRange<Part> parts) {
  constexpr size_t kLookedUpAtOnce = 1024;
  size_t count = 0;
  for (const Part& part : parts) {
    if (!stream_.find_entry(part.id).has_value()) gone_.insert(part.id);
    if (++count % kLookedUpAtOnce == 0) co_await std::suspend_always();
  }
}

template <class Part>
Steps StreamPieces::put_all(StreamRange<Part> parts, CollectionEvent event) {
  for (const Part& part : parts) {
    append_put_step(part, change_);
    if (!is_full()) continue;
    end_change(event);
    co_await std::suspend_always();
  }
  end_change(event);
}

Steps StreamPieces::write() {
  std::string empty;
  append_stream_row(StreamHead(), empty);
  out_.add(empty, CollectionEvent::kNone);
  const StreamRange<StreamGroup> groups = stream_.groups();
  for (const StreamGroup& group : groups) co_await note_gone(stream_.pending(group.name));
  co_await note_gone(stream_.tokens());
  co_await write_entries();
  co_await put_all(stream_.nodes());
  co_await put_all(groups, CollectionEvent::kStreamCreateGroup);
  for (const StreamGroup& group : groups) {
    co_await put_all(stream_.consumers(group.name));
    co_await put_all(stream_.pending_by_age(group.name));  // released ones need their order
  }
  if (const auto idempotence = stream_.idempotence()) append_put_step(*idempotence, change_);
  co_await put_all(stream_.tokens());
  co_await delete_stand_ins();
  set_head(stream_.head());
}

Steps StreamPieces::write_entries() {
  static constexpr std::array<std::string_view, 2> kStandIn = {"x", "y"};
  const StreamRange<StreamEntry> entries = stream_.entries();
  auto entry = entries.begin();
  StreamHead head;
  for (auto gone = gone_.begin(); entry != entries.end() || gone != gone_.end();) {
    if (gone != gone_.end() && (entry == entries.end() || *gone < (*entry).id)) {
      head.last_id = *gone++;
      append_put_step(NewStreamEntry{head.last_id, kStandIn}, change_);
    } else {
      const StreamEntry next = *entry;
      head.last_id = next.id;
      append_put_step(next, change_);
      ++entry;
    }
    ++head.entries_added;
    if (!is_full()) continue;
    set_head(head);  // a dump may be made between two pieces
    co_await std::suspend_always();
  }
  // Redis 8 cuts a group's count of read entries to this number.
  head.entries_added = std::max(head.entries_added, stream_.head().entries_added);
  for (const StreamGroup& group : stream_.groups()) {
    if (group.entries_read != kUnknownEntriesRead)
      head.entries_added = std::max(head.entries_added, group.entries_read);
  }
  set_head(head);
}

// Those at the front go by a trim, which leaves Redis's highest deleted ID as it is.
Steps StreamPieces::delete_stand_ins() {
  const StreamId first = stream_.length() == 0 ? kMaxStreamId : stream_.entries().front().id;
  for (const StreamId id : gone_) {
    append_take_range_step(stream_name::entry(id <= first ? StreamId() : id),
                           stream_name::entry(id), change_);
    if (!is_full()) continue;
    end_change(CollectionEvent::kStreamDelete);
    co_await std::suspend_always();
  }
  end_change(CollectionEvent::kStreamDelete);
  // XSETID refuses a last ID below the highest deleted one that the server has before it.
  const StreamHead& head = stream_.head();
  if (!gone_.empty() && *gone_.rbegin() > head.last_id)
    set_head({kMaxStreamId, std::max(head.max_deleted_id, StreamId{0, 1}), head.entries_added});
}

Steps cut_stream(const LargeValue& stream, PieceSink& out) {
  StreamPieces pieces(static_cast<const Stream&>(stream), out);
  co_await pieces.write();
}

}  // namespace kvorum::storage
