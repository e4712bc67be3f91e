// add_whole_stream() of stream_commands.h.
#include <algorithm>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "base/long_work.h"
#include "storage/types/stream/stream.h"
#include "storage/types/stream/stream_commands.h"
#include "storage/types/stream/stream_part_commands.h"
#include "storage/values/row_runs.h"

namespace kvorum::storage {
namespace {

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

// Reads the rows several times, so that it need not hold them.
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
      commands_.put(StreamHead{
          .last_id = std::max(head_.last_id, stand_ins_.empty() ? StreamId() : stand_ins_.back()),
          .entries_added = std::max(head_.entries_added, length_ + stand_ins_.size())});
    }
    co_await add_groups();
    co_await add_pending();
    if (StreamIdempotence state; parts_.take(StreamPart::kIdempotence, state)) commands_.put(state);
    co_await add_tokens();
    co_await finish();
  }

 private:
  using Pause = std::suspend_always;

  // Finds the IDs that pending entries or tokens name, and that have no entry.
  base::Steps survey() {
    std::deque<StreamId> named;
    size_t distinct = 0;
    const auto drop_repeats = [&] {
      std::ranges::sort(named);
      named.erase(std::unique(named.begin(), named.end()), named.end());
      distinct = named.size();
    };
    StreamParts parts(rows_);
    for (Row row; parts.next(row); co_await Pause()) {
      const StreamPart part = part_of(row.name);
      has_groups_ |= part == StreamPart::kGroup;
      StreamPending pending;
      StreamToken token;
      if (part == StreamPart::kPending && parse_stream_row(row, pending))
        named.push_back(pending.id);
      if (part == StreamPart::kToken && for_server_ && parse_stream_row(row, token))
        named.push_back(token.id);
      if (named.size() > 2 * distinct) drop_repeats();
    }
    drop_repeats();
    StreamParts entries(rows_);
    if (!entries.take(StreamPart::kHead, head_)) co_return;
    for (StreamEntry entry; !named.empty() && entries.take(StreamPart::kEntry, entry);
         co_await Pause()) {
      for (; !named.empty() && named.front() <= entry.id; named.pop_front()) {
        if (named.front() != entry.id) stand_ins_.push_back(named.front());
      }
    }
    for (; !named.empty(); named.pop_front()) stand_ins_.push_back(named.front());
  }

  // Only an entry that is there can be made pending or get a token, so those that are gone come
  // back for a while.
  base::Steps add_entries() {
    size_t next = 0;
    for (bool more = true; more; co_await Pause()) {
      StreamEntry entry;
      more = parts_.take(StreamPart::kEntry, entry);
      for (; next < stand_ins_.size() && (!more || stand_ins_[next] < entry.id);
           ++next, co_await Pause())
        commands_.put_stand_in(stand_ins_[next]);
      if (length_ == 0) stand_ins_at_front_ = next;
      if (!more) break;
      commands_.put(entry);
      ++length_;
    }
    if (length_ == 0 && stand_ins_.empty()) commands_.make_empty();
  }

  base::Steps add_groups() {
    for (StreamGroup group; parts_.take(StreamPart::kGroup, group); co_await Pause()) {
      commands_.put(group, /*is_new=*/true);
      if (has_high_count(group, head_)) groups_with_high_count_.emplace_back(group.name, group);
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
    if (stand_ins_at_front_ != 0) commands_.trim_up_to(stand_ins_[stand_ins_at_front_ - 1]);
    for (size_t i = stand_ins_at_front_; i < stand_ins_.size(); ++i, co_await Pause())
      commands_.take_stand_in(stand_ins_[i]);
    if (stand_ins_at_front_ != stand_ins_.size()) {
      head_.max_deleted_id = std::max(head_.max_deleted_id, kLowestDeletedId);
      // XSETID refuses a last ID below the highest deleted one that the server has before it.
      if (stand_ins_.back() > head_.last_id)
        commands_.put(StreamHead{kMaxStreamId, head_.max_deleted_id, head_.entries_added});
    }
    commands_.put(head_);
    for (auto& [name, group] : groups_with_high_count_) {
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
  std::deque<StreamId> stand_ins_;  // ascending
  size_t stand_ins_at_front_ = 0;
  std::deque<std::pair<std::string, StreamGroup>> groups_with_high_count_;  // by name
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

// It is no coroutine itself: GCC warns if the frame of a public one has a type of this file.
base::Steps add_whole_stream(std::string_view key, ByteRange rows, CommandBuilder& out) {
  return add_in_order(key, rows, out);
}

}  // namespace kvorum::storage
