#include "server/commands/stream/removal.h"

#include <algorithm>
#include <utility>

#include "absl/container/btree_set.h"
#include "server/commands/collections.h"

namespace kvorum::server {

std::optional<References> parse_references(std::string_view word) {
  if (is_word(word, "KEEPREF")) return References::kKeep;
  if (is_word(word, "DELREF")) return References::kDelete;
  if (is_word(word, "ACKED")) return References::kRespect;
  return std::nullopt;
}

void reopen_node(const Stream& stream, uint64_t left, storage::StreamHead& head, StreamEdit& edit) {
  head.open_node = left == 0 ? storage::StreamNode() : stream.nodes().at(left - 1);
  if (left > 0) edit.take(storage::stream_name::node(head.open_node.first));
}

void take_emptied_nodes(const Stream& stream, const std::vector<StreamId>& ids,
                        storage::StreamHead head, StreamEdit& edit) {
  const auto nodes = stream.nodes();
  const StreamId open = head.open_node.first;
  absl::btree_set<uint64_t> emptied;
  auto id = ids.begin();
  for (base::LongLoop loop; id != ids.end() && *id < open; loop.step(4)) {
    const uint64_t next = stream.nodes({}, *id).size();
    const StreamId end = next < nodes.size() ? nodes.at(next).first : open;
    const auto begin = std::exchange(id, std::lower_bound(id, ids.end(), end));
    if (next == 0) continue;
    const StreamId first = nodes.at(next - 1).first;
    const uint64_t entries = stream.entries(first).size() - stream.entries(end).size();
    if (entries != static_cast<uint64_t>(id - begin)) continue;
    emptied.insert(next - 1);
    edit.take(storage::stream_name::node(first));
  }
  if (id != ids.end() && stream.entries(open).size() == static_cast<uint64_t>(ids.end() - id)) {
    uint64_t left = nodes.size();
    while (left > 0 && emptied.contains(left - 1)) --left;
    reopen_node(stream, left, head, edit);
  }
  edit.put(head);
}

bool must_log_pending_as_range(const CommandContext& context, std::string_view group,
                               uint64_t count) {
  constexpr uint64_t kStepBytes = 14;  // besides the group's name
  return must_log_range(context, count * (group.size() + kStepBytes));
}

// As in Redis, an entry that was deleted earlier stays pending. It ends a range.
void take_references(const CommandContext& context, const Stream& stream, StreamId last,
                     StreamEdit& edit) {
  using storage::stream_name::pending;
  base::LongLoop loop;
  uint64_t count = 0;
  absl::btree_set<std::string_view> groups;
  for (const auto& each : stream.pending_in_any_group(stream.entries().front().id, last)) {
    groups.insert(each.group);
  }
  for (const std::string_view group : groups) {
    const auto all = stream.pending(group, {}, last);
    count += all.size();
    const bool as_ranges = must_log_pending_as_range(context, group, count);
    std::optional<StreamId> first;
    StreamId newest;
    const auto end_range = [&] {
      if (first.has_value()) edit.take_range(pending(group, *first), pending(group, newest));
      first.reset();
    };
    for (const StreamPending& each : all) {
      loop.step(4);
      if (!stream.find_entry(each.id)) {
        end_range();
      } else if (as_ranges) {
        first = first.value_or(each.id);
        newest = each.id;
      } else {
        edit.take(pending(group, each.id));
      }
    }
    end_range();
    loop.step();
  }
}

}  // namespace kvorum::server
