// The commands that put or take the parts of one stream, for stream_commands.h. One thread.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/changes/command_builder.h"
#include "storage/keyspace/effect.h"
#include "storage/types/stream/stream_change.h"

namespace kvorum::storage {

// XSETID takes 0-0 for "leave it", so this is the lowest that it can set.
inline constexpr StreamId kLowestDeletedId = {0, 1};

// REQUIRES: id != kMaxStreamId.
inline StreamId id_after(StreamId id) {
  return id.sequence == UINT64_MAX ? StreamId{id.ms + 1, 0} : StreamId{id.ms, id.sequence + 1};
}

inline bool has_high_count(const StreamGroup& group, const StreamHead& head) {
  return static_cast<int64_t>(group.entries_read) > static_cast<int64_t>(head.entries_added);
}

class StreamCommands {
 public:
  StreamCommands(std::string_view key, CommandBuilder& out) : key_(key), out_(out) {}

  void put(const StreamEntry& entry) {
    out_.begin({"XADD", key_, out_.text(entry.id)});
    entry.visit_words([this](std::string_view word) { out_.add(word); });
    out_.send();
  }
  void put(const StreamHead& head) {
    // Redis 7.0 lets the last ID fall below the highest deleted one, but refuses to be told both.
    const StreamId deleted = head.max_deleted_id <= head.last_id ? head.max_deleted_id : StreamId();
    out_.send({"XSETID", key_, out_.text(head.last_id), "ENTRIESADDED",
               out_.text(head.entries_added), "MAXDELETEDID", out_.text(deleted)});
  }
  void put(const StreamGroup& group, bool is_new) {
    out_.begin({"XGROUP", is_new ? "CREATE" : "SETID", key_, group.name, out_.text(group.last_id),
                "ENTRIESREAD", out_.text(static_cast<int64_t>(group.entries_read))});
    if (is_new) out_.add("MKSTREAM");
    out_.send();
  }
  void put(const StreamConsumer& consumer) {
    out_.send({"XGROUP", "CREATECONSUMER", key_, consumer.group, consumer.name});
  }
  void put(const StreamPending& pending) {
    if (pending.released != 0 && out_.for_server()) {
      return out_.send({"EVAL", kReleaseScript, "1", key_, pending.group, out_.text(pending.id),
                        out_.text(pending.deliveries)});
    }
    if (pending.id == missing_) return;  // XCLAIM would drop it
    out_.send({"XCLAIM", key_, pending.group, pending.consumer, "0", out_.text(pending.id), "TIME",
               out_.text(pending.delivered_ms), "RETRYCOUNT", out_.text(pending.deliveries),
               "FORCE", "JUSTID"});
  }
  void put(const StreamIdempotence& state) {
    if (!out_.for_server()) return;
    out_.begin_newer("XCFGSET", key_);
    out_.add_all({"IDMP-DURATION", out_.text(state.duration_s), "IDMP-MAXSIZE",
                  out_.text(state.max_tokens)});
    out_.send();
  }
  void put(const StreamToken& token) {
    if (!out_.for_server()) return;
    out_.begin_newer("XIDMPRECORD", key_);
    out_.add_all({token.producer, token.token, out_.text(token.id)});
    out_.send();
  }
  // Redis 8 cuts ENTRIESREAD to the number of entries ever added, so that is raised for a moment.
  void put_high_count(const StreamGroup& group, const StreamHead& head) {
    if (!has_high_count(group, head)) return;
    put(StreamHead{.last_id = head.last_id, .entries_added = group.entries_read});
    put(group, /*is_new=*/false);
    put(head);
  }
  void trim_up_to(StreamId last, std::string_view references = "") {
    out_.begin({"XTRIM", key_});
    if (last == kMaxStreamId) {
      out_.add_all({"MAXLEN", "0"});
    } else {
      out_.add_all({"MINID", out_.text(id_after(last))});
    }
    if (!references.empty()) out_.add(references);
    out_.send();
  }
  void put_stand_in(StreamId id) { out_.send({"XADD", key_, out_.text(id), "x", "y"}); }
  void take_stand_in(StreamId id) { out_.send({"XDEL", key_, out_.text(id)}); }
  void make_empty() { out_.send({"XADD", key_, "MAXLEN", "0", "0-1", "x", "y"}); }

  void put(const Row& row, CollectionEvent event);
  void take(const StreamStep& step, CollectionEvent event);
  // After the last step of a change.
  void finish();

 private:
  using IdRange = std::pair<StreamId, StreamId>;

  template <typename Part>
  void put_parsed(const Row& row) {
    Part part;
    if (parse_stream_row(row, part)) put(part);
  }
  void take_entries(const StreamStep& step, CollectionEvent event);
  void acknowledge_range(const StreamStep& range);
  void delete_ranges(std::span<const IdRange> ranges);
  void delete_trimmed();

  const std::string_view key_;
  CommandBuilder& out_;
  // What the steps of a change have said so far.
  std::optional<StreamHead> head_;
  std::optional<StreamGroup> group_;
  std::optional<StreamId> missing_;  // see xnack_command()
  bool trims_references_ = false;
  std::vector<IdRange> trimmed_;  // behind entries that stay
};

}  // namespace kvorum::storage
