#include "storage/types/stream/stream_commands.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <vector>

#include "base/long_work.h"
#include "storage/types/stream/stream.h"
#include "storage/types/stream/stream_change.h"

namespace kvorum::storage {

namespace {

// XSETID takes 0-0 for "leave it", so this is the lowest that it can set.
constexpr StreamId kLowestDeletedId = {0, 1};

// REQUIRES: id != kMaxStreamId.
StreamId id_after(StreamId id) {
  return id.sequence == UINT64_MAX ? StreamId{id.ms + 1, 0} : StreamId{id.ms, id.sequence + 1};
}

// The commands for the parts of one stream.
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
    if (has_missing_ && pending.id == missing_) return;  // XCLAIM would drop it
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
    if (static_cast<int64_t>(group.entries_read) <= static_cast<int64_t>(head.entries_added)) {
      return;
    }
    put(StreamHead{.last_id = head.last_id, .entries_added = group.entries_read});
    put(group, /*is_new=*/false);
    put(head);
  }
  void trim_up_to(StreamId last) {
    if (last == kMaxStreamId) return out_.send({"XTRIM", key_, "MAXLEN", "0"});
    out_.send({"XTRIM", key_, "MINID", out_.text(id_after(last))});
  }
  void put_stand_in(StreamId id) { out_.send({"XADD", key_, out_.text(id), "x", "y"}); }
  void take_stand_in(StreamId id) { out_.send({"XDEL", key_, out_.text(id)}); }
  void make_empty() { out_.send({"XADD", key_, "MAXLEN", "0", "0-1", "x", "y"}); }

  void put(const Row& row, CollectionEvent event);
  void take(const StreamStep& step, CollectionEvent event);
  // After the last step of a change.
  void finish();

 private:
  template <typename Part>
  void put_parsed(const Row& row) {
    Part part;
    if (parse_stream_row(row, part)) put(part);
  }
  void take_entries(const StreamStep& step, CollectionEvent event);
  void delete_trimmed();

  const std::string_view key_;
  CommandBuilder& out_;
  // What the steps of a change have said so far.
  std::optional<StreamHead> head_;
  std::optional<StreamGroup> group_;
  // See xnack_command(). GCC 12 takes an optional here for uninitialised.
  bool has_missing_ = false;
  StreamId missing_;
  std::vector<StreamId> trimmed_;  // behind entries that stay
};

void StreamCommands::put(const Row& row, CollectionEvent event) {
  switch (part_of(row.name)) {
    case StreamPart::kHead:  // XADD and XDEL change it by themselves
      load_stream_head(row, head_.emplace());
      if (event == CollectionEvent::kStreamSetId) put(*head_);
      return;
    case StreamPart::kEntry:
      return put_parsed<StreamEntry>(row);
    case StreamPart::kGroup:
      if (!parse_stream_row(row, group_.emplace())) return;
      return put(*group_, event == CollectionEvent::kStreamCreateGroup);
    case StreamPart::kConsumer:
      return put_parsed<StreamConsumer>(row);
    case StreamPart::kPending:
      return put_parsed<StreamPending>(row);
    case StreamPart::kIdempotence:
      return put_parsed<StreamIdempotence>(row);
    case StreamPart::kToken:
      return put_parsed<StreamToken>(row);
    default:
      return;
  }
}

// Ranges of consumers and of pending entries go with their group.
void StreamCommands::take(const StreamStep& step, CollectionEvent event) {
  const StreamPart part = part_of(step.row.name);
  if (part == StreamPart::kEntry) return take_entries(step, event);
  if (step.kind == StreamStep::Kind::kTakeRange) return;
  StreamConsumer consumer;
  StreamPending pending;
  if (part == StreamPart::kGroup) {
    out_.send({"XGROUP", "DESTROY", key_, step.row.name.substr(1)});
  } else if (part == StreamPart::kConsumer && parse_consumer_name(step.row.name, consumer)) {
    out_.send({"XGROUP", "DELCONSUMER", key_, consumer.group, consumer.name});
  } else if (part == StreamPart::kPending && parse_pending_name(step.row.name, pending)) {
    out_.send({"XACK", key_, pending.group, out_.text(pending.id)});
  }
}

void StreamCommands::take_entries(const StreamStep& step, CollectionEvent event) {
  StreamId first, last;
  if (!parse_entry_name(step.row.name, first) || !parse_entry_name(step.last_name, last)) return;
  if (first != last) {
    first == StreamId() ? trim_up_to(last) : out_.send();  // the second only before version 12
  } else if (event == CollectionEvent::kNone) {
    has_missing_ = true;
    missing_ = first;
  } else if (event == CollectionEvent::kStreamTrim) {
    trimmed_.push_back(first);
  } else {
    out_.send({"XDEL", key_, out_.text(first)});
  }
}

void StreamCommands::finish() {
  if (!trimmed_.empty()) delete_trimmed();
  if (group_.has_value() && head_.has_value()) put_high_count(*group_, *head_);
}

// Unlike XDEL, a trim leaves the highest deleted ID as it is.
void StreamCommands::delete_trimmed() {
  base::LongLoop loop;
  if (head_.has_value() && head_->max_deleted_id == StreamId() && out_.for_server()) {
    out_.begin({"EVAL", kTrimAcknowledgedScript, "1", key_, out_.text(id_after(trimmed_.back())),
                out_.text(head_->last_id)});
    for (const StreamId id : trimmed_) {
      out_.add(out_.text(id));
      loop.step();
    }
    return out_.send();
  }
  for (const StreamId id : trimmed_) {
    out_.send({"XDEL", key_, out_.text(id)});
    loop.step();
  }
  if (!head_.has_value()) return;
  head_->max_deleted_id = std::max(head_->max_deleted_id, kLowestDeletedId);
  put(*head_);
}

// Takes the stand-ins away again, and sets the counters.
void finish_whole_stream(const Stream& stream, const std::set<StreamId>& gone,
                         StreamCommands& commands) {
  StreamHead head = stream.head();
  const auto between =
      stream.length() == 0 ? gone.end() : gone.upper_bound(stream.entries().front().id);
  if (between != gone.begin()) commands.trim_up_to(*std::prev(between));
  base::LongLoop loop;
  for (auto id = between; id != gone.end(); ++id, loop.step()) commands.take_stand_in(*id);
  if (between != gone.end()) {
    head.max_deleted_id = std::max(head.max_deleted_id, kLowestDeletedId);
    // XSETID refuses a last ID below the highest deleted one that the server has before it.
    if (*gone.rbegin() > head.last_id) {
      commands.put(StreamHead{kMaxStreamId, head.max_deleted_id, head.entries_added});
    }
  }
  commands.put(head);
  for (const StreamGroup& group : stream.groups()) commands.put_high_count(group, head);
}

}  // namespace

void add_whole_stream(std::string_view key, std::string_view rows, CommandBuilder& out) {
  const Stream::Reference stream = Stream::create(/*seed=*/0, rows);
  StreamCommands commands(key, out);
  base::LongLoop loop;
  const auto put_all = [&](const auto& parts) {
    for (const auto& part : parts) {
      commands.put(part);
      loop.step();
    }
  };
  // Only an entry that is there can be made pending or get a token, so those that are gone come
  // back for a while.
  std::set<StreamId> gone;
  for (const StreamGroup& group : stream->groups()) {
    for (const StreamPending& pending : stream->pending(group.name)) gone.insert(pending.id);
  }
  if (out.for_server()) {
    for (const StreamToken& token : stream->tokens()) gone.insert(token.id);
  }
  auto next = gone.begin();
  for (const StreamEntry& entry : stream->entries()) {
    for (; next != gone.end() && *next < entry.id; ++next) commands.put_stand_in(*next);
    if (next != gone.end() && *next == entry.id) next = gone.erase(next);
    commands.put(entry);
    loop.step();
  }
  for (; next != gone.end(); ++next) commands.put_stand_in(*next);
  if (stream->length() == 0 && gone.empty()) commands.make_empty();
  // Redis 8 would cut the groups' counts to the entries that it has been given.
  if (stream->head().entries_added > stream->length() && !stream->groups().empty()) {
    const StreamHead& head = stream->head();
    commands.put(
        StreamHead{.last_id = std::max(head.last_id, gone.empty() ? StreamId() : *gone.rbegin()),
                   .entries_added = std::max(head.entries_added, stream->length() + gone.size())});
  }
  for (const StreamGroup& group : stream->groups()) {
    commands.put(group, /*is_new=*/true);
    put_all(stream->consumers(group.name));
    put_all(stream->pending_by_age(group.name));  // which has the released ones in their order
  }
  if (const auto idempotence = stream->idempotence()) commands.put(*idempotence);
  put_all(stream->tokens());
  finish_whole_stream(*stream, gone, commands);
}

void add_stream_change(const Effect& effect, CommandBuilder& out) {
  StreamCommands commands(effect.key, out);
  StreamStep step;
  base::LongLoop loop;
  for (std::string_view rest = effect.value; take_stream_step(rest, step); loop.step()) {
    if (step.kind == StreamStep::Kind::kPut) {
      commands.put(step.row, effect.event);
    } else {
      commands.take(step, effect.event);
    }
  }
  commands.finish();
}

}  // namespace kvorum::storage
