#include "server/commands/stream/trim.h"

#include <algorithm>
#include <optional>

#include "server/commands/collections.h"
#include "server/commands/stream/handlers.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::StreamNode;

namespace {

bool read_trim_number(CommandContext& context, std::string_view option, std::string_view text,
                      int64_t& number) {
  if (!read_integer(context, text, number)) return false;
  if (number < 0) context.reply.error(base::concat("ERR The ", option, " argument must be >= 0."));
  return number >= 0;
}

// MAXLEN|MINID [=|~] threshold
bool read_trim_threshold(CommandContext& context, size_t& at, StreamTrim& trim) {
  const resp::Arguments arguments = context.arguments;
  if (trim.by != StreamTrim::By::kNothing) {
    return fail_with(
        context, "ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
  }
  trim.by = is_word(arguments[at++], "MINID") ? StreamTrim::By::kId : StreamTrim::By::kLength;
  if (at + 1 < arguments.size() && (arguments[at] == "~" || arguments[at] == "=")) {
    trim.whole_nodes = arguments[at++] == "~";
  }
  const std::string_view text = arguments[at++];
  return trim.by == StreamTrim::By::kId
             ? read_stream_id(context, text, trim.min_id)
             : read_trim_number(context, "MAXLEN", text, trim.max_length);
}

uint64_t entries_before(const Stream& stream, StreamId id) {
  return stream.length() - stream.entries(id).size();
}

// No trim removes more entries than this.
uint64_t trim_limit(const CommandContext& context, const StreamTrim& trim) {
  if (!trim.whole_nodes || trim.limit == 0) return UINT64_MAX;
  // Without LIMIT: a hundred nodes, but no more than a million entries.
  const int64_t per_node = context.node.options().values().stream_node_max_entries;
  const int64_t usual = 100 * (per_node == 0 ? 100 : std::min<int64_t>(per_node, 10'000));
  return static_cast<uint64_t>(trim.limit < 0 ? usual : trim.limit);
}

// How many entries may go.
uint64_t trim_excess(const CommandContext& context, const Stream& stream, const StreamTrim& trim) {
  const uint64_t kept = std::min(stream.length(), static_cast<uint64_t>(trim.max_length));
  const uint64_t excess =
      trim.by == StreamTrim::By::kId ? entries_before(stream, trim.min_id) : stream.length() - kept;
  return std::min(excess, trim_limit(context, trim));
}

// A quick answer for XADD with `~`, which mostly has nothing to trim: if the first node has lost no
// entry, it says itself how many it has.
bool first_node_exceeds(const Stream& stream, uint64_t excess) {
  const auto nodes = stream.nodes();
  const StreamNode node = nodes.empty() ? stream.head().open_node : nodes.front();
  return excess < node.entries && node.entries <= stream.length() &&
         stream.entries().at(node.entries - 1).id == node.last;
}

void take_nodes(const Stream& stream, uint64_t begin, uint64_t end, StreamEdit& edit) {
  if (begin == end) return;
  edit.take_range(storage::stream_name::node(stream.nodes().at(begin).first),
                  storage::stream_name::node(stream.nodes().at(end - 1).first));
}

// Takes the nodes that lie within the first `excess` entries. Returns how many entries they have.
uint64_t trim_nodes(const Stream& stream, const StreamTrim& trim, uint64_t excess,
                    StreamEdit& edit) {
  const auto nodes = stream.nodes();
  storage::StreamHead head = stream.head();
  const auto goes = [&](const StreamNode& node, uint64_t end) {
    return end <= excess && (trim.by != StreamTrim::By::kId || node.last < trim.min_id);
  };
  uint64_t entries = 0;
  uint64_t gone = 0;
  for (base::LongLoop loop; gone < nodes.size(); ++gone, loop.step()) {
    const StreamNode next = gone + 1 < nodes.size() ? nodes.at(gone + 1) : head.open_node;
    const uint64_t end = entries_before(stream, next.first);
    if (!goes(nodes.at(gone), end)) break;
    entries = end;
  }
  take_nodes(stream, 0, gone, edit);
  if (gone < nodes.size() || head.open_node.entries == 0 ||
      !goes(head.open_node, stream.length())) {
    return entries;
  }
  head.open_node = {};
  edit.put(head);
  return stream.length();
}

// A trim with DELREF or ACKED, which decides entry by entry. As in Redis, it also enters the node
// in which the threshold lies, so `~` only limits the work.
class TrimByReferences {
 public:
  TrimByReferences(CommandContext& context, const Stream& stream, const StreamTrim& trim)
      : stream_(stream),
        trim_(trim),
        limit_(trim_limit(context, trim)),
        last_(trim.references == References::kRespect ? stream.delivered_to_all()
                                                      : storage::kMaxStreamId),
        context_(context),
        edit_(context, context.arguments[1], &stream) {}

  uint64_t run() {
    const auto nodes = stream_.nodes();
    const StreamNode& open = stream_.head().open_node;
    StreamId first;
    for (uint64_t i = 0; i <= nodes.size(); ++i) {
      if (limit_ != UINT64_MAX && kept_ >= kKeptBeforeSkipping) {
        if (kept_ >= std::max(limit_, kLeastLimitOfKept)) break;
        const uint64_t next = skip_pending_nodes(i);
        if (next != i) {
          end_run();
          keep_nodes(i, next);
          has_skipped_ = true;
        }
        i = next;
        first = std::max(first, i < nodes.size() ? nodes.at(i).first : open.first);
      }
      const StreamId next = i + 1 < nodes.size() ? nodes.at(i + 1).first : open.first;
      auto entries = stream_.entries(first);
      if (i < nodes.size()) {
        entries =
            entries.first(entries.size() - std::min(entries.size(), stream_.entries(next).size()));
      }
      loop_.step(4 + entries.size());
      const uint64_t removed_before = removed_;
      const bool goes_on = trim_node(i < nodes.size() ? nodes.at(i) : open, entries);
      if (!edit_.fits()) return 0;
      if (!entries.empty() && removed_ - removed_before == entries.size()) {
        emptied_until_ = i + 1;
      } else {
        keep_nodes(i, i + 1);
      }
      if (!goes_on) break;
      first = std::max(first, next);
    }
    if (removed_ == 0) return 0;
    if (trim_.references == References::kDelete)
      take_references(context_, stream_, run_.last, edit_);
    end_run();
    take_nodes(stream_, emptied_from_, std::min<uint64_t>(emptied_until_, nodes.size()), edit_);
    storage::StreamHead head = stream_.head();
    if (emptied_until_ > nodes.size()) reopen_node(stream_, emptied_from_, head, edit_);
    edit_.put(head);
    edit_.make(storage::CollectionEvent::kStreamTrim);
    return removed_;
  }

 private:
  // A trim with a limit must not look at a long backlog of pending entries in each XADD.
  static constexpr uint64_t kKeptBeforeSkipping = 100;
  static constexpr uint64_t kLeastLimitOfKept = 10'000;
  // Nor must it ask every group whether the backlog is all its own.
  static constexpr uint64_t kMostCandidates = 16;

  // Whether one group has all entries from `first` to `last` pending. It only counts, so a deleted
  // entry that is still pending can hide an acknowledged one, which `~` may leave.
  bool are_all_pending(StreamId first, StreamId last) {
    const auto entries = stream_.entries(first, last);
    if (entries.empty()) return true;
    // Such a group has both ends pending, so the end with fewer groups names the candidates.
    const auto at_front = stream_.pending_in_any_group(entries.front().id, entries.front().id);
    const auto at_back = stream_.pending_in_any_group(entries.back().id, entries.back().id);
    const auto& fewer = at_front.size() < at_back.size() ? at_front : at_back;
    for (const auto& candidate : fewer.first(kMostCandidates)) {
      loop_.step(4);
      if (stream_.pending(candidate.group, first, last).size() == entries.size()) return true;
    }
    return false;
  }

  // The lowest pending ID of any group from `first` to `last`.
  std::optional<StreamId> first_pending(StreamId first, StreamId last) const {
    const auto pending = stream_.pending_in_any_group(first, last);
    if (pending.empty()) return std::nullopt;
    return pending.front().id;
  }

  // The first node from `at` on of which an entry may go, found in steps that grow and shrink.
  uint64_t skip_pending_nodes(uint64_t at) {
    const auto nodes = stream_.nodes();
    for (uint64_t step = 1; step > 0;) {
      if (at + step <= nodes.size() &&
          are_all_pending(nodes.at(at).first, nodes.at(at + step - 1).last)) {
        at += step;
        step *= 2;
      } else {
        step /= 2;
      }
    }
    return at;
  }

  // The nodes from `begin` to `end` stay, which ends a row of emptied ones.
  void keep_nodes(uint64_t begin, uint64_t end) {
    take_nodes(stream_, emptied_from_, begin, edit_);
    emptied_from_ = emptied_until_ = std::min<uint64_t>(end, stream_.nodes().size());
  }

  // How many more entries MAXLEN wants to go.
  uint64_t excess() const {
    const uint64_t length = stream_.length() - removed_;
    return length - std::min(length, static_cast<uint64_t>(trim_.max_length));
  }

  // False: the trim ends here.
  bool trim_node(const StreamNode& node, const storage::StreamRange<StreamEntry>& entries) {
    if (entries.empty()) return true;
    if (removed_ + entries.size() > limit_) return false;
    const bool by_id = trim_.by == StreamTrim::By::kId;
    const bool whole = by_id ? node.last < trim_.min_id : entries.size() <= excess();
    const auto ends_at = [&](StreamId id) {
      return id > last_ || (by_id ? id >= trim_.min_id : excess() == 0);
    };
    if (ends_at(entries.front().id)) return false;
    const StreamId back = entries.back().id;
    std::optional<StreamId> stays;
    if (trim_.references == References::kRespect) stays = first_pending(entries.front().id, back);
    for (const StreamEntry& entry : entries) {
      if (ends_at(entry.id)) return false;
      if (stays.has_value() && *stays < entry.id) stays = first_pending(entry.id, back);
      if (stays == entry.id) {
        end_run();
        ++kept_;
        continue;
      }
      if (run_.entries++ == 0) run_.first = entry.id;
      run_.last = entry.id;
      ++removed_;
    }
    return whole;
  }

  void end_run() {
    using storage::stream_name::entry;
    constexpr uint64_t kStepBytes = 19;
    const Run run = std::exchange(run_, {});
    if (run.entries == 0) return;
    if (kept_ == 0) return edit_.take_range(entry({}), entry(run.last));
    // A range behind an entry that stays reaches the log's readers as XTRIM ACKED, which would also
    // remove what this trim has skipped.
    if (run.entries > 1 && !has_skipped_ && must_log_range(context_, removed_ * kStepBytes))
      return edit_.take_range(entry(run.first), entry(run.last));
    if (refuse_long_removal(context_, run.entries * kStepBytes)) return;
    for (const StreamEntry& each : stream_.entries(run.first, run.last)) {
      edit_.take(entry(each.id));
      loop_.step();
    }
  }

  const Stream& stream_;
  const StreamTrim& trim_;
  const uint64_t limit_;
  const StreamId last_;  // that may go
  CommandContext& context_;
  StreamEdit edit_;
  uint64_t removed_ = 0;
  uint64_t kept_ = 0;  // entries that were looked at, and are pending
  bool has_skipped_ = false;
  // Neighbouring entries and nodes that go, and are not in the edit yet.
  struct Run {
    StreamId first, last;
    uint64_t entries = 0;
  } run_;
  uint64_t emptied_from_ = 0, emptied_until_ = 0;  // the open node counts as the last
  base::LongLoop loop_;
};

}  // namespace

bool read_trim_options(CommandContext& context, size_t& at, StreamTrim& trim) {
  while (at < context.arguments.size()) {
    const std::string_view option = context.arguments[at];
    const bool has_value = at + 1 < context.arguments.size();
    if (const auto references = parse_references(option); references && !trim.references) {
      trim.references = references;
      ++at;
    } else if (has_value && (is_word(option, "MAXLEN") || is_word(option, "MINID"))) {
      if (!read_trim_threshold(context, at, trim)) return false;
    } else if (has_value && is_word(option, "LIMIT")) {
      if (!read_trim_number(context, "LIMIT", context.arguments[at + 1], trim.limit)) return false;
      at += 2;
    } else {
      break;
    }
  }
  return true;
}

bool check_trim_options(CommandContext& context, const StreamTrim& trim) {
  // In its files Redis replaces `~` by `=`, and leaves the LIMIT.
  if (trim.limit < 0 || trim.whole_nodes || context.node.clock().replays()) return true;
  return fail_with(
      context, trim.limit > 0 && trim.by == StreamTrim::By::kNothing
                   ? "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy"
                   : "ERR syntax error, LIMIT cannot be used without the special ~ option");
}

uint64_t trim_stream(CommandContext& context, const Stream& stream, const StreamTrim& trim) {
  const uint64_t excess = trim_excess(context, stream, trim);
  if (excess == 0 && trim.by == StreamTrim::By::kLength) return 0;
  if (trim.references.value_or(References::kKeep) != References::kKeep) {
    return excess == 0 ? 0 : TrimByReferences(context, stream, trim).run();
  }
  if (trim.whole_nodes && first_node_exceeds(stream, excess)) return 0;
  StreamEdit edit(context, context.arguments[1], &stream);
  const uint64_t in_nodes = trim_nodes(stream, trim, excess, edit);
  const uint64_t gone = trim.whole_nodes ? in_nodes : excess;
  if (gone > 0) {
    edit.take_range(storage::stream_name::entry({}),
                    storage::stream_name::entry(stream.entries().at(gone - 1).id));
  }
  edit.make(gone > 0 ? storage::CollectionEvent::kStreamTrim : storage::CollectionEvent::kNone);
  return gone;
}

// XTRIM key MAXLEN|MINID [=|~] threshold [LIMIT count] [KEEPREF|DELREF|ACKED]
void xtrim_command(CommandContext& context) {
  StreamTrim trim;
  size_t at = 2;
  if (!read_trim_options(context, at, trim)) return;
  if (at < context.arguments.size()) return context.reply.error(kSyntaxError);
  if (trim.by == StreamTrim::By::kNothing && trim.limit <= 0) {
    return context.reply.error("ERR syntax error, XTRIM must be called with a trimming strategy");
  }
  if (!check_trim_options(context, trim)) return;
  const Stream* stream = nullptr;
  if (!find_stream(context, context.arguments[1], Lookup::kWrite, stream)) return;
  if (stream == nullptr) return context.reply.integer(0);
  context.reply.integer(static_cast<int64_t>(trim_stream(context, *stream, trim)));
}

}  // namespace kvorum::server
