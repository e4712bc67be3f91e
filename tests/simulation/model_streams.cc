// Streams and their consumer groups.
#include <algorithm>

#include "base/text.h"
#include "tests/simulation/command_model.h"
#include "tests/simulation/plain_stream.h"

namespace kvorum::simulation {

namespace {

// Each of these executes a command on the stream, and returns its answer.
using StreamCommand = std::string(const Execution& run, PlainStream& stream);
using GroupCommand = std::string(const Execution& run, PlainStream& stream, PlainGroup& group);

template <StreamCommand kExecute>
bool reads_stream(const Execution& run) {
  PlainStream stream = parse_plain_stream(run.before[0]);
  return run.answered(kExecute(run, stream));
}

template <StreamCommand kExecute>
bool writes_stream(const Execution& run) {
  if (run.before[1] != run.after[1]) return false;
  PlainStream stream = parse_plain_stream(run.before[0]);
  return run.answered(kExecute(run, stream)) && stream == parse_plain_stream(run.after[0]);
}

template <GroupCommand kExecute>
std::string in_group(const Execution& run, PlainStream& stream) {
  const auto group = stream.groups.find(run.words[run.words[0] == "XGROUP" ? 3 : 2]);
  if (group != stream.groups.end()) return kExecute(run, stream, group->second);
  return run.words[0] == "XACK" ? "0" : "NOGROUP";
}

// The word behind `name`; null: the command has no such option.
const std::string* option(const Execution& run, std::string_view name) {
  const auto found = std::find(run.words.begin(), run.words.end(), name);
  return found == run.words.end() ? nullptr : &found[1];
}

int count_option(const Execution& run) { return std::stoi(*option(run, "COUNT")); }

void append_entry(std::string& text, const PlainStream& stream, PlainId id) {
  const auto entry = stream.entries.find(id);
  append_word(text, print_plain_id(id));
  append_word(text, entry == stream.entries.end() ? std::string_view(kNil) : entry->second);
}

// --- Entries.

std::string trim_entries(const Execution& run, PlainStream& stream) {
  auto& entries = stream.entries;
  const size_t before = entries.size();
  if (const std::string* length = option(run, "MAXLEN")) {
    while (entries.size() > std::stoul(*length)) entries.erase(entries.begin());
  } else if (const std::string* id = option(run, "MINID")) {
    entries.erase(entries.begin(), entries.lower_bound(parse_plain_id(*id)));
  }
  return std::to_string(before - entries.size());
}

// The record says what time it was. Unless that is possible, and later than the last ID, the new ID
// has to be the next one.
std::string add_entry(const Execution& run, PlainStream& stream) {
  const uint64_t ms = parse_plain_stream(run.after[0]).last_id.first;
  const auto now_ms = static_cast<uint64_t>(
      std::max(run.earliest_ms, std::min(static_cast<int64_t>(ms), run.latest_ms)));
  PlainId& id = stream.last_id;
  id = std::max(PlainId{now_ms, 0}, PlainId{id.first, id.second + 1});
  stream.exists = true;
  ++stream.entries_added;
  stream.entries[id] = base::concat(*option(run, "*"), " ", run.words.back());
  trim_entries(run, stream);
  return print_plain_id(id);
}

std::string delete_entry(const Execution& run, PlainStream& stream) {
  return std::to_string(stream.entries.erase(parse_plain_id(run.words[2])));
}

std::string count_entries(const Execution&, PlainStream& stream) {
  return std::to_string(stream.entries.size());
}

std::string all_entries(const Execution&, PlainStream& stream) {
  std::string text;
  for (const auto& entry : stream.entries) append_entry(text, stream, entry.first);
  return text;
}

// Calls visit(PlainId) for each entry of the answer.
template <typename Visit>
std::string entries_after(const Execution& run, const PlainStream& stream, PlainId id,
                          Visit visit) {
  auto entry = stream.entries.upper_bound(id);
  if (entry == stream.entries.end()) return kNil;
  std::string text = *option(run, "STREAMS");
  for (int left = count_option(run); left > 0 && entry != stream.entries.end(); --left, ++entry) {
    append_entry(text, stream, entry->first);
    visit(entry->first);
  }
  return text;
}

std::string read_entries(const Execution& run, PlainStream& stream) {
  return entries_after(run, stream, parse_plain_id(run.words.back()), [](PlainId) {});
}

// --- Groups.

std::string create_group(const Execution& run, PlainStream& stream) {
  stream.exists = true;
  const PlainGroup group{run.words[4] == "$" ? stream.last_id : PlainId{}};
  return stream.groups.emplace(run.words[3], group).second ? "OK" : "BUSYGROUP";
}

std::string destroy_group(const Execution& run, PlainStream& stream) {
  return stream.exists ? std::to_string(stream.groups.erase(run.words[3])) : "NOGROUP";
}

std::string set_group_id(const Execution& run, PlainStream&, PlainGroup& group) {
  group.last_delivered = parse_plain_id(run.words[4]);
  return "OK";
}

std::string delete_consumer(const Execution& run, PlainStream&, PlainGroup& group) {
  return std::to_string(std::erase_if(
      group.pending, [&](const auto& each) { return each.second.consumer == run.words[4]; }));
}

std::string deliver_new(const Execution& run, PlainStream& stream, PlainGroup& group) {
  return entries_after(run, stream, group.last_delivered, [&](PlainId id) {
    group.last_delivered = id;
    if (option(run, "NOACK") == nullptr) group.pending[id] = {run.words[3], 1};
  });
}

std::string deliver_again(const Execution& run, PlainStream& stream, PlainGroup& group) {
  std::string text = *option(run, "STREAMS");
  int left = count_option(run);
  for (auto& [id, pending] : group.pending) {
    if (pending.consumer != run.words[3] || left-- <= 0) continue;
    append_entry(text, stream, id);
    pending.deliveries += stream.entries.count(id);
  }
  return text;
}

std::string acknowledge(const Execution& run, PlainStream&, PlainGroup& group) {
  return std::to_string(group.pending.erase(parse_plain_id(run.words[3])));
}

// False: the entry was deleted, and is no longer pending either.
bool claim_pending(const Execution& run, const PlainStream& stream, PlainGroup& group, PlainId id) {
  if (!stream.entries.contains(id)) {
    group.pending.erase(id);
    return false;
  }
  PlainPending& pending = group.pending.at(id);
  pending = {run.words[3], pending.deliveries + 1};
  return true;
}

std::string claim_one(const Execution& run, PlainStream& stream, PlainGroup& group) {
  const PlainId id = parse_plain_id(run.words[5]);
  std::string text;
  if (group.pending.contains(id) && claim_pending(run, stream, group, id)) {
    append_entry(text, stream, id);
  }
  return text;
}

std::string claim_oldest(const Execution& run, PlainStream& stream, PlainGroup& group) {
  std::string claimed, deleted;
  auto next = group.pending.begin();
  for (int left = count_option(run); left > 0 && next != group.pending.end(); --left) {
    const PlainId id = (next++)->first;
    if (claim_pending(run, stream, group, id)) {
      append_entry(claimed, stream, id);
    } else {
      append_word(deleted, print_plain_id(id));
    }
  }
  std::string text = print_plain_id(next == group.pending.end() ? PlainId{} : next->first);
  append_word(text, claimed);
  append_word(text, deleted);
  return text;
}

// Of all consumers, or of the one that the command names.
std::string list_pending(const Execution& run, PlainStream&, PlainGroup& group) {
  std::string text;
  for (const auto& [id, pending] : group.pending) {
    if (run.words.size() > 6 && pending.consumer != run.words[6]) continue;
    append_word(text,
                base::concat(print_plain_id(id), " ", pending.consumer, " ", pending.deliveries));
  }
  return text;
}

// XREADGROUP may note its consumer in one record, wait, and be served in another.
std::string note_consumer(const Execution&, PlainStream&) { return {}; }

template <GroupCommand kExecute>
constexpr auto writes_group = writes_stream<in_group<kExecute>>;

constexpr CommandModel kStreamCommands[] = {
    {"XADD key * name text", 14, Access::kWrites, writes_stream<add_entry>},
    {"XADD key MAXLEN length * name text", 2, Access::kWrites, writes_stream<add_entry>},
    {"XTRIM key MINID id", 1, Access::kWrites, writes_stream<trim_entries>},
    {"XDEL key id", 2, Access::kWrites, writes_stream<delete_entry>},
    {"XLEN key", 1, Access::kReads, reads_stream<count_entries>},
    {"XRANGE key - +", 3, Access::kReads, reads_stream<all_entries>},
    {"XREAD COUNT count STREAMS key id", 1, Access::kReads, reads_stream<read_entries>},
    {"XREAD COUNT count BLOCK milliseconds STREAMS key last-id", 3, Access::kReads,
     reads_stream<read_entries>},
    {"XGROUP CREATE key group 0 MKSTREAM", 5, Access::kWrites, writes_stream<create_group>},
    {"XGROUP CREATE key group $ MKSTREAM", 3, Access::kWrites, writes_stream<create_group>},
    {"XGROUP DESTROY key group", 1, Access::kWrites, writes_stream<destroy_group>},
    {"XGROUP SETID key group id", 1, Access::kWrites, writes_group<set_group_id>},
    {"XGROUP DELCONSUMER key group consumer", 1, Access::kWrites, writes_group<delete_consumer>},
    {"XREADGROUP GROUP group consumer COUNT count STREAMS key >", 4, Access::kWrites,
     writes_group<deliver_new>},
    {"XREADGROUP GROUP group consumer COUNT count NOACK STREAMS key >", 1, Access::kWrites,
     writes_group<deliver_new>},
    {"XREADGROUP GROUP group consumer COUNT count BLOCK milliseconds STREAMS key >", 6,
     Access::kWrites, writes_group<deliver_new>},
    {"XREADGROUP GROUP group consumer COUNT count STREAMS key 0", 2, Access::kWrites,
     writes_group<deliver_again>},
    {"XACK key group pending-id", 4, Access::kWrites, writes_group<acknowledge>},
    {"XCLAIM key group consumer 0 pending-id", 3, Access::kWrites, writes_group<claim_one>},
    {"XAUTOCLAIM key group consumer 0 0 COUNT count", 2, Access::kWrites,
     writes_group<claim_oldest>},
    {"XPENDING key group - + 10000", 2, Access::kReads, reads_stream<in_group<list_pending>>},
    {"XPENDING key group - + 10000 consumer", 2, Access::kReads,
     reads_stream<in_group<list_pending>>},
};

}  // namespace

const KindModel kStreamModel = {"stream", kStreamCommands, writes_stream<note_consumer>};

}  // namespace kvorum::simulation
