#include "storage/types/stream/stream_commands.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/long_work.h"
#include "storage/types/stream/stream.h"
#include "storage/types/stream/stream_change.h"
#include "storage/values/row_runs.h"

namespace kvorum::storage {

namespace {

// XSETID takes 0-0 for "leave it", so this is the lowest that it can set.
constexpr StreamId kLowestDeletedId = {0, 1};

// REQUIRES: id != kMaxStreamId.
StreamId id_after(StreamId id) {
  return id.sequence == UINT64_MAX ? StreamId{id.ms + 1, 0} : StreamId{id.ms, id.sequence + 1};
}

bool has_high_count(const StreamGroup& group, const StreamHead& head) {
  return static_cast<int64_t>(group.entries_read) > static_cast<int64_t>(head.entries_added);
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
    if (!has_high_count(group, head)) return;
    put(StreamHead{.last_id = head.last_id, .entries_added = group.entries_read});
    put(group, /*is_new=*/false);
    put(head);
  }
  void trim_up_to(StreamId last) {
    out_.begin({"XTRIM", key_});
    last == kMaxStreamId ? out_.add_all({"MAXLEN", "0"})
                         : out_.add_all({"MINID", out_.text(id_after(last))});
    if (trims_references_) out_.add("DELREF");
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
  template <typename Part>
  void put_parsed(const Row& row) {
    Part part;
    if (parse_stream_row(row, part)) put(part);
  }
  void take_entries(const StreamStep& step, CollectionEvent event);
  void take_references(const StreamStep& range);
  void delete_trimmed();

  const std::string_view key_;
  CommandBuilder& out_;
  // What the steps of a change have said so far.
  std::optional<StreamHead> head_;
  std::optional<StreamGroup> group_;
  // See xnack_command(). GCC 12 takes an optional here for uninitialised.
  bool has_missing_ = false;
  StreamId missing_;
  bool trims_references_ = false;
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

// Ranges of consumers and of pending entries go with their group, their consumer or a trim.
void StreamCommands::take(const StreamStep& step, CollectionEvent event) {
  const StreamPart part = part_of(step.row.name);
  if (part == StreamPart::kEntry) return take_entries(step, event);
  if (step.kind == StreamStep::Kind::kTakeRange) {
    if (part == StreamPart::kPending && event == CollectionEvent::kStreamTrim)
      take_references(step);
    return;
  }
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

void StreamCommands::take_references(const StreamStep& range) {
  StreamPending first, last;
  if (!parse_pending_name(range.row.name, first) || !parse_pending_name(range.last_name, last))
    return;
  trims_references_ = !out_.for_server();
  if (trims_references_) return;
  out_.send({"EVAL", kAcknowledgeRangeScript, "1", key_, first.group, out_.text(first.id),
             out_.text(last.id)});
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

// The parts of a stream, in the order of their rows' names.
class StreamParts {
 public:
  explicit StreamParts(ByteRange rows) : runs_(ValueType::kStream, rows) {}

  // False at the end. The row is valid until the next call.
  bool next(Row& row) {
    if (run_.empty()) run_ = runs_.next();
    return take_row(run_, RowTail::kValue, row);
  }
  // False if the next row is not of that kind.
  template <typename Part>
  bool take(StreamPart kind, Part& part) {
    if (run_.empty()) run_ = runs_.next();
    std::string_view rest = run_;
    Row row;
    if (!take_row(rest, RowTail::kValue, row) || part_of(row.name) != kind) return false;
    run_ = rest;
    return parse_stream_row(row, part);
  }

 private:
  RowRuns runs_;
  std::string_view run_;
};

// Reads the rows twice. It keeps only the IDs that pending entries and tokens name.
class WholeStream {
 public:
  WholeStream(std::string_view key, ByteRange rows, CommandBuilder& out)
      : rows_(rows), parts_(rows), for_server_(out.for_server()), commands_(key, out) {}

  base::Steps add() {
    co_await survey();
    if (!parts_.take(StreamPart::kHead, head_)) co_return;
    co_await add_entries();
    for (StreamNode node; parts_.take(StreamPart::kNode, node);) co_await Pause();
    // Redis 8 would cut the groups' counts to the entries that it has been given.
    if (head_.entries_added > length_ && has_groups_) {
      commands_.put(
          StreamHead{.last_id = std::max(head_.last_id, gone_.empty() ? StreamId() : gone_.back()),
                     .entries_added = std::max(head_.entries_added, length_ + gone_.size())});
    }
    co_await add_groups();
    co_await add_pending();
    if (StreamIdempotence state; parts_.take(StreamPart::kIdempotence, state)) commands_.put(state);
    co_await add_tokens();
    co_await finish();
  }

 private:
  using Pause = std::suspend_always;

  base::Steps survey() {
    StreamParts parts(rows_);
    size_t distinct = 0;
    const auto drop_repeats = [&] {
      std::ranges::sort(named_);
      named_.erase(std::unique(named_.begin(), named_.end()), named_.end());
      distinct = named_.size();
    };
    for (Row row; parts.next(row); co_await Pause()) {
      const StreamPart part = part_of(row.name);
      has_groups_ |= part == StreamPart::kGroup;
      if (StreamPending pending; part == StreamPart::kPending && parse_stream_row(row, pending))
        named_.push_back(pending.id);
      if (StreamToken token;
          part == StreamPart::kToken && for_server_ && parse_stream_row(row, token))
        named_.push_back(token.id);
      if (named_.size() > 2 * distinct) drop_repeats();
    }
    drop_repeats();
  }

  // Only an entry that is there can be made pending or get a token, so those that are gone come
  // back for a while.
  base::Steps add_entries() {
    for (bool more = true; more; co_await Pause()) {
      StreamEntry entry;
      more = parts_.take(StreamPart::kEntry, entry);
      for (; !named_.empty() && (!more || named_.front() <= entry.id); named_.pop_front()) {
        if (more && named_.front() == entry.id) continue;
        commands_.put_stand_in(gone_.emplace_back(named_.front()));
        co_await Pause();
      }
      if (!more) break;
      if (length_++ == 0) gone_before_first_ = gone_.size();
      commands_.put(entry);
    }
    if (length_ == 0) gone_before_first_ = gone_.size();
    if (length_ == 0 && gone_.empty()) commands_.make_empty();
  }

  base::Steps add_groups() {
    for (StreamGroup group; parts_.take(StreamPart::kGroup, group); co_await Pause()) {
      commands_.put(group, /*is_new=*/true);
      if (has_high_count(group, head_)) read_too_much_.emplace_back(group.name, group);
    }
    for (StreamConsumer each; parts_.take(StreamPart::kConsumer, each); co_await Pause())
      commands_.put(each);
  }

  // A group's released entries come last, in their order.
  base::Steps add_pending() {
    struct Released {
      uint64_t place;
      StreamId id;
      uint64_t deliveries;
    };
    std::deque<Released> released;
    std::string group;
    for (bool more = true; more; co_await Pause()) {
      StreamPending pending;
      more = parts_.take(StreamPart::kPending, pending);
      if (!more || pending.group != group) {
        std::ranges::sort(released, {},
                          [](const auto& each) { return std::pair(each.place, each.id); });
        for (; !released.empty(); released.pop_front(), co_await Pause()) {
          const auto [place, id, deliveries] = released.front();
          commands_.put(
              StreamPending{.group = group, .id = id, .deliveries = deliveries, .released = place});
        }
        group = pending.group;
      }
      if (more && pending.released == 0) commands_.put(pending);
      if (pending.released != 0)
        released.push_back({pending.released, pending.id, pending.deliveries});
    }
  }

  // A producer's oldest token has to come first, as it is the first to be dropped.
  base::Steps add_tokens() {
    std::vector<std::pair<StreamId, std::string>> tokens;
    std::string producer;
    for (bool more = true; more; co_await Pause()) {
      StreamToken token;
      more = parts_.take(StreamPart::kToken, token);
      if (!more || token.producer != producer) {
        std::ranges::sort(tokens);
        for (const auto& [id, text] : tokens) commands_.put(StreamToken{producer, text, id});
        tokens.clear();
        producer = token.producer;
      }
      if (more) tokens.emplace_back(token.id, token.token);
    }
  }

  // Takes the stand-ins away again, and sets the counters.
  base::Steps finish() {
    if (gone_before_first_ != 0) commands_.trim_up_to(gone_[gone_before_first_ - 1]);
    for (size_t i = gone_before_first_; i < gone_.size(); ++i, co_await Pause())
      commands_.take_stand_in(gone_[i]);
    if (gone_before_first_ != gone_.size()) {
      head_.max_deleted_id = std::max(head_.max_deleted_id, kLowestDeletedId);
      // XSETID refuses a last ID below the highest deleted one that the server has before it.
      if (gone_.back() > head_.last_id)
        commands_.put(StreamHead{kMaxStreamId, head_.max_deleted_id, head_.entries_added});
    }
    commands_.put(head_);
    for (auto& [name, group] : read_too_much_) {
      group.name = name;
      commands_.put_high_count(group, head_);
      co_await Pause();
    }
  }

  const ByteRange rows_;
  StreamParts parts_;
  const bool for_server_;
  StreamCommands commands_;
  StreamHead head_;
  bool has_groups_ = false;
  uint64_t length_ = 0;
  std::deque<StreamId> named_, gone_;  // ascending; the second have a stand-in
  size_t gone_before_first_ = 0;
  std::deque<std::pair<std::string, StreamGroup>> read_too_much_;  // by name
};

bool are_in_order(std::string_view rows) {
  std::string_view last;
  Row row;
  for (base::LongLoop loop; take_row(rows, RowTail::kValue, row); loop.step()) {
    if (row.name <= std::exchange(last, row.name)) return false;
  }
  return true;
}

base::Steps add_in_order(std::string_view key, ByteRange rows, CommandBuilder& out) {
  std::string sorted;
  if (rows.in_memory() && !are_in_order(rows.view())) {
    Stream::create(/*seed=*/0, rows.view())->visit_encoded([&](auto piece) { sorted += piece; });
  }
  ByteSource source(sorted);
  WholeStream stream(key, sorted.empty() ? rows : ByteRange(source, 0, sorted.size()), out);
  co_await stream.add();
}

}  // namespace

base::Steps add_whole_stream(std::string_view key, ByteRange rows, CommandBuilder& out) {
  return add_in_order(key, rows, out);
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
