#include "storage/changes/stream_commands.h"

#include <set>

#include "base/long_work.h"
#include "storage/values/stream.h"
#include "storage/values/stream_change.h"

namespace kvorum::storage {

namespace {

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
    out_.send({"XSETID", key_, out_.text(head.last_id), "ENTRIESADDED",
               out_.text(head.entries_added), "MAXDELETEDID", out_.text(head.max_deleted_id)});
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
    out_.send({"XCLAIM", key_, pending.group, pending.consumer, "0", out_.text(pending.id), "TIME",
               out_.text(pending.delivered_ms), "RETRYCOUNT", out_.text(pending.deliveries),
               "FORCE", "JUSTID"});
  }
  void put_stand_in(StreamId id) { out_.send({"XADD", key_, out_.text(id), "x", "y"}); }
  void make_empty() { out_.send({"XADD", key_, "MAXLEN", "0", "0-1", "x", "y"}); }

  void put(const Row& row, CollectionEvent event);
  void take(const StreamStep& step);

 private:
  template <typename Part, typename... More>
  void put_parsed(const Row& row, More... more) {
    Part part;
    if (parse_stream_row(row, part)) put(part, more...);
  }
  void take_entries(const StreamStep& step);

  const std::string_view key_;
  CommandBuilder& out_;
};

void StreamCommands::put(const Row& row, CollectionEvent event) {
  switch (part_of(row.name)) {
    case StreamPart::kHead:  // XADD and XDEL change it by themselves
      if (event == CollectionEvent::kStreamSetId) put_parsed<StreamHead>(row);
      return;
    case StreamPart::kEntry:
      return put_parsed<StreamEntry>(row);
    case StreamPart::kGroup:
      return put_parsed<StreamGroup>(row, event == CollectionEvent::kStreamCreateGroup);
    case StreamPart::kConsumer:
      return put_parsed<StreamConsumer>(row);
    case StreamPart::kPending:
      return put_parsed<StreamPending>(row);
    default:
      return;
  }
}

// Ranges of consumers and of pending entries go with their group.
void StreamCommands::take(const StreamStep& step) {
  const StreamPart part = part_of(step.row.name);
  if (part == StreamPart::kEntry) return take_entries(step);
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

void StreamCommands::take_entries(const StreamStep& step) {
  StreamId first, last;
  if (!parse_entry_name(step.row.name, first) || !parse_entry_name(step.last_name, last)) return;
  if (first == last) return out_.send({"XDEL", key_, out_.text(first)});
  if (first != StreamId()) return out_.send();  // only before version 12
  if (last == kMaxStreamId) return out_.send({"XTRIM", key_, "MAXLEN", "0"});
  const StreamId kept =
      last.sequence == UINT64_MAX ? StreamId{last.ms + 1, 0} : StreamId{last.ms, last.sequence + 1};
  out_.send({"XTRIM", key_, "MINID", out_.text(kept)});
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
  // Only an entry that is there can be made pending, so those that are gone come back for a while.
  std::set<StreamId> gone;
  for (const StreamGroup& group : stream->groups()) {
    for (const StreamPending& pending : stream->pending(group.name)) gone.insert(pending.id);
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
  for (const StreamGroup& group : stream->groups()) {
    commands.put(group, /*is_new=*/true);
    put_all(stream->consumers(group.name));
    put_all(stream->pending(group.name));
  }
  for (const StreamId id : gone) out.send({"XDEL", key, out.text(id)});
  commands.put(stream->head());
}

void add_stream_change(const Effect& effect, CommandBuilder& out) {
  StreamCommands commands(effect.key, out);
  StreamStep step;
  base::LongLoop loop;
  for (std::string_view rest = effect.value; take_stream_step(rest, step); loop.step()) {
    if (step.kind == StreamStep::Kind::kPut) {
      commands.put(step.row, effect.event);
    } else {
      commands.take(step);
    }
  }
}

}  // namespace kvorum::storage
