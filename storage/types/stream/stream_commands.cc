#include "storage/types/stream/stream_commands.h"

#include <algorithm>

#include "base/long_work.h"
#include "storage/types/stream/stream_part_commands.h"

namespace kvorum::storage {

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
      acknowledge_range(step);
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

void StreamCommands::acknowledge_range(const StreamStep& range) {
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
  if (first != last && first == StreamId()) {
    trim_up_to(last, trims_references_ ? "DELREF" : "");
  } else if (event == CollectionEvent::kStreamTrim) {
    trimmed_.emplace_back(first, last);
  } else if (first != last) {
    out_.send();  // only before version 12
  } else if (event == CollectionEvent::kNone) {
    missing_ = first;
  } else {
    out_.send({"XDEL", key_, out_.text(first)});
  }
}

void StreamCommands::finish() {
  if (!trimmed_.empty()) delete_trimmed();
  if (group_.has_value() && head_.has_value()) put_high_count(*group_, *head_);
}

// Up to the last range, the trim has removed all that was acknowledged.
void StreamCommands::delete_ranges(std::span<const IdRange> ranges) {
  const StreamId last = ranges.back().second;
  if (!out_.for_server() || !head_.has_value()) return trim_up_to(last, "ACKED");
  out_.begin({"EVAL", kTrimRangesScript, "1", key_,
              out_.text(last == kMaxStreamId ? last : id_after(last)), out_.text(head_->last_id),
              out_.text(std::max(head_->max_deleted_id, kLowestDeletedId))});
  base::LongLoop loop;
  for (const IdRange& each : ranges) {
    out_.add_all({out_.text(each.first), out_.text(each.second)});
    loop.step();
  }
  out_.send();
}

// Unlike XDEL, a trim leaves the highest deleted ID as it is.
void StreamCommands::delete_trimmed() {
  base::LongLoop loop;
  const auto is_range = [](const auto& each) { return each.first != each.second; };
  const auto after_ranges = std::find_if(trimmed_.rbegin(), trimmed_.rend(), is_range).base();
  if (after_ranges != trimmed_.begin()) {
    delete_ranges({trimmed_.begin(), after_ranges});
    trimmed_.erase(trimmed_.begin(), after_ranges);
    if (trimmed_.empty()) return;
  }
  if (head_.has_value() && head_->max_deleted_id == StreamId() && out_.for_server()) {
    out_.begin({"EVAL", kTrimAcknowledgedScript, "1", key_,
                out_.text(id_after(trimmed_.back().first)), out_.text(head_->last_id)});
    for (const auto& [id, last] : trimmed_) {
      out_.add(out_.text(id));
      loop.step();
    }
    return out_.send();
  }
  for (const auto& [id, last] : trimmed_) {
    out_.send({"XDEL", key_, out_.text(id)});
    loop.step();
  }
  if (!head_.has_value()) return;
  head_->max_deleted_id = std::max(head_->max_deleted_id, kLowestDeletedId);
  put(*head_);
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
