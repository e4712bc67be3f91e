#include "server/engine/dispatch/call_replay.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/call_accounting.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/node.h"
#include "server/engine/replies/monitor.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/stats/slow_log.h"
#include "storage/disk/sized_bytes.h"
#include "storage/keyspace/databases.h"

namespace kvorum::server {

namespace {

using storage::take_sized;
using storage::take_varint;

// By the name of its row: "get", "script|load". Null if this build has none.
const Command* take_command_row(Node& node, std::string_view& entry) {
  std::string_view name;
  if (!take_sized(entry, name)) return nullptr;
  const size_t bar = name.find('|');
  const Command* command = node.commands().find(name.substr(0, bar));
  if (command == nullptr || bar == std::string_view::npos) return command;
  return find_subcommand(*command, name.substr(bar + 1));
}

void replay_calls(Node& node, Session& session, std::string_view entry) {
  const Command* command = take_command_row(node, entry);
  uint64_t calls = 0, microseconds = 0, failed = 0, rejected = 0;
  if (command == nullptr || !take_varint(entry, calls) || !take_varint(entry, microseconds) ||
      !take_varint(entry, failed) || !take_varint(entry, rejected)) {
    return;
  }
  if (reads(*command)) node.tracking().leader_has_read(session);
  Statistics& statistics = node.statistics();
  CommandStatistics& figures = statistics.commands[command];
  figures.calls += calls;
  figures.microseconds += microseconds;
  figures.failed_calls += failed;
  figures.rejected_calls += rejected;
  if (calls > 0) figures.latency.record(static_cast<int64_t>(microseconds / calls), calls);
  session.activity.commands_processed += calls;
  statistics.commands_processed += calls;
  statistics.commands_forwarded += calls;
}

void replay_error(Node& node, std::string_view entry) {
  uint64_t count = 0;
  if (take_varint(entry, count)) node.statistics().count_error_code(entry, count);
}

void replay_measured(Node& node, const Session& session, Measure measure, std::string_view entry) {
  const Command* command = take_command_row(node, entry);
  uint64_t value = 0;
  if (command == nullptr || !take_varint(entry, value)) return;
  value &= INT64_MAX;
  std::vector<std::string> arguments;
  for (std::string_view argument; take_sized(entry, argument);) arguments.emplace_back(argument);
  if (node.slow_log().takes(measure, value) && !(command->flags & command_flag::kSkipSlowlog)) {
    node.slow_log().add(measure, session, std::move(arguments), value,
                        node.clock().now_us() / 1'000'000);
  }
  if (measure == Measure::kMicroseconds)
    sample_latency(node.latency(), node.clock(), *command, static_cast<int64_t>(value));
}

void replay_denied(Node& node, const Session& session, std::string_view entry) {
  if (auto attempt = unpack_denied_attempt(entry))
    note_denied_attempt(node, session, *std::move(attempt));
}

void replay_keys(std::string_view entry, ScriptsHaveRead have_read) {
  uint64_t sequence = 0;
  if (!take_varint(entry, sequence)) return;
  std::vector<std::string> keys;
  for (std::string_view key; take_sized(entry, key);) keys.emplace_back(key);
  have_read(sequence, std::move(keys));
}

void replay_note(CallReport::Note note, std::string_view entry, TakeNote take_note) {
  uint64_t sequence = 0;
  if (take_varint(entry, sequence)) take_note(note, sequence);
}

void replay_monitored(Node& node, const Session& session, std::string_view entry,
                      BeforeMonitorLine before_line) {
  uint64_t sequence = 0;
  if (!take_varint(entry, sequence) || entry.size() < 2 || !node.monitors().anyone()) return;
  // A line break would let the line pass for two.
  if (entry.find_first_of("\r\n", 2) != std::string_view::npos) return;
  std::string words(entry.substr(2));
  before_line(sequence, words);
  const auto low = static_cast<uint8_t>(entry[0]), rest = static_cast<uint8_t>(entry[1]);
  node.monitors().add_line(session, storage::database_of_bytes(low, rest), (rest & 1) != 0, words);
}

}  // namespace

CallReport::Wanted calls_wanted(const Options& options, const Monitors& monitors) {
  int64_t slow_us = options.slowlog_log_slower_than_us;
  if (options.latency_monitor_threshold_ms > 0) {
    const int64_t us = 1000 * std::min(options.latency_monitor_threshold_ms, INT64_MAX / 1000);
    slow_us = slow_us < 0 ? us : std::min(slow_us, us);
  }
  return {slow_us, monitors.anyone(), options.commandlog_request_larger_than,
          options.commandlog_reply_larger_than};
}

size_t replay_call_report(Node& node, Session& session, std::string_view bytes,
                          BeforeMonitorLine before_line, ScriptsHaveRead have_read,
                          TakeNote take_note) {
  size_t used = 0;
  std::string_view rest = bytes;
  for (std::string_view entry; take_sized(rest, entry); used = bytes.size() - rest.size()) {
    if (entry.empty()) continue;
    const std::string_view fields = entry.substr(1);
    if (entry[0] == CallReport::kCallsEntry) replay_calls(node, session, fields);
    if (entry[0] == CallReport::kErrorEntry) replay_error(node, fields);
    if (const size_t measure = CallReport::kMeasureEntries.find(entry[0]); measure < kMeasures)
      replay_measured(node, session, static_cast<Measure>(measure), fields);
    if (entry[0] == CallReport::kDeniedEntry) replay_denied(node, session, fields);
    if (entry[0] == CallReport::kKeysEntry) replay_keys(fields, have_read);
    if (entry[0] == CallReport::kMonitorEntry) replay_monitored(node, session, fields, before_line);
    const CallReport::Note note{entry[0]};
    if (note == CallReport::Note::kWaits || note == CallReport::Note::kWantsReceipt)
      replay_note(note, fields, take_note);
  }
  node.monitors().send();
  return used;
}

}  // namespace kvorum::server
