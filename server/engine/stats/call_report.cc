#include "server/engine/stats/call_report.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/long_work.h"
#include "server/engine/call_accounting.h"
#include "server/engine/node.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/session/command_traits.h"
#include "storage/disk/sized_bytes.h"

namespace kvorum::server {

namespace {

using storage::append_sized;
using storage::append_varint;
using storage::take_sized;
using storage::take_varint;

// The first byte of an entry. docs/replication.md has what follows it.
constexpr char kCallsEntry = 'c', kErrorEntry = 'e', kSlowEntry = 's', kMonitorEntry = 'm';

// A script can run millions of commands. Beyond this, MONITOR and SLOWLOG miss some of them.
constexpr size_t kMaxDetailBytes = size_t{32} << 20;

// By the name of its row: "get", "script|load". Null if this build has none.
const Command* take_command_row(Node& node, std::string_view& entry) {
  std::string_view name;
  if (!take_sized(entry, name)) return nullptr;
  const size_t bar = name.find('|');
  const Command* command = node.dispatch().find(name.substr(0, bar));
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
  session.commands_processed += calls;
  statistics.commands_processed += calls;
  statistics.commands_forwarded += calls;
}

void replay_error(Node& node, std::string_view entry) {
  uint64_t count = 0;
  if (take_varint(entry, count)) node.statistics().count_error_code(entry, count);
}

void replay_slow(Node& node, const Session& session, std::string_view entry) {
  const Command* command = take_command_row(node, entry);
  uint64_t duration = 0;
  if (command == nullptr || !take_varint(entry, duration)) return;
  const auto duration_us = static_cast<int64_t>(duration & INT64_MAX);
  std::vector<std::string> arguments;
  for (std::string_view argument; take_sized(entry, argument);) arguments.emplace_back(argument);
  if (node.slow_log().slow(duration_us) && !(command->flags & command_flag::kSkipSlowlog)) {
    node.slow_log().add(session, std::move(arguments), duration_us,
                        node.clock().now_us() / 1'000'000);
  }
  sample_latency(node, *command, duration_us);
}

void replay_monitored(Node& node, const Session& session, std::string_view entry,
                      CallReport::BeforeLine before_line) {
  uint64_t sequence = 0;
  if (!take_varint(entry, sequence) || entry.size() < 2 || !node.monitors().anyone()) return;
  // A line break would let the line pass for two.
  if (entry.find_first_of("\r\n", 2) != std::string_view::npos) return;
  std::string words(entry.substr(2));
  before_line(sequence, words);
  node.monitors().add_line(session, static_cast<uint8_t>(entry[0]), entry[1] != 0, words);
}

}  // namespace

CallReport::Wanted CallReport::wanted_by(Node& node) {
  const Options& options = node.options().values();
  int64_t slow_us = options.slowlog_log_slower_than_us;
  if (options.latency_monitor_threshold_ms > 0) {
    const int64_t us = 1000 * std::min(options.latency_monitor_threshold_ms, INT64_MAX / 1000);
    slow_us = slow_us < 0 ? us : std::min(slow_us, us);
  }
  return {slow_us, node.monitors().anyone()};
}

CallReport::Calls& CallReport::calls_of(const Command& command, int64_t duration_us) {
  // Everything below 4 µs shares a row.
  const auto bits = static_cast<int>(std::bit_width(static_cast<uint64_t>(duration_us) >> 2));
  for (Calls& row : calls_) {
    if (row.command == &command && row.duration_bits == bits) return row;
  }
  return calls_.emplace_back(Calls{.command = &command, .duration_bits = bits});
}

void CallReport::add_call(const Command& command, int64_t duration_us, bool failed, bool again) {
  const bool is_new = !again && !counted_;
  if (!is_new && !failed && duration_us == 0) return;
  Calls& row = calls_of(command, duration_us);
  row.calls += is_new ? 1 : 0;
  row.microseconds += static_cast<uint64_t>(duration_us);
  row.failed += failed ? 1 : 0;
}

void CallReport::add_rejected(const Command& command) { ++calls_of(command, 0).rejected; }

void CallReport::add_error(std::string_view reply) {
  std::string_view code = Statistics::error_code(reply);
  // Scripts can make up codes. One that is too long is counted, but not listed.
  if (errors_.size() >= Statistics::kMaxErrorCodes) code = errors_.back().code;
  code = code.substr(0, Statistics::kMaxErrorCodeBytes + 1);
  const auto row = std::find_if(errors_.begin(), errors_.end(),
                                [&](const Error& each) { return each.code == code; });
  if (row == errors_.end()) {
    errors_.push_back({std::string(code), 1});
  } else {
    ++row->count;
  }
}

void CallReport::add_slow(const Command& command, resp::Arguments arguments, int64_t duration_us) {
  std::string entry(1, kSlowEntry);
  append_sized(command.name, entry);
  append_varint(static_cast<uint64_t>(duration_us), entry);
  for (const std::string& argument : SlowLog::shown(arguments)) append_sized(argument, entry);
  add_detail(std::move(entry));
}

void CallReport::add_monitored(int database, bool from_script, std::string_view quoted_arguments) {
  std::string entry(1, kMonitorEntry);
  append_varint(sequence_, entry);
  entry += {static_cast<char>(database), static_cast<char>(from_script)};
  base::append_long(entry, quoted_arguments);
  add_detail(std::move(entry));
}

void CallReport::add_detail(std::string entry) {
  if (detail_bytes_ > kMaxDetailBytes) return;
  detail_bytes_ += sizeof(Detail) + entry.size();
  details_.push_back({sequence_, std::move(entry)});
}

void CallReport::take(uint64_t through, std::string& out) {
  std::string entry;
  for (const Calls& row : calls_) {
    entry = kCallsEntry;
    append_sized(row.command->name, entry);
    for (const uint64_t number : {row.calls, row.microseconds, row.failed, row.rejected}) {
      append_varint(number, entry);
    }
    append_sized(entry, out);
  }
  calls_.clear();
  for (const Error& error : std::exchange(errors_, {})) {
    entry = kErrorEntry;
    append_varint(error.count, entry);
    append_sized(entry += error.code, out);
  }
  for (; !details_.empty() && details_.front().sequence <= through; details_.pop_front()) {
    append_sized(details_.front().entry, out);
    detail_bytes_ -= sizeof(Detail) + details_.front().entry.size();
  }
}

size_t CallReport::replay(Node& node, Session& session, std::string_view bytes,
                          BeforeLine before_line) {
  size_t used = 0;
  std::string_view rest = bytes;
  for (std::string_view entry; take_sized(rest, entry); used = bytes.size() - rest.size()) {
    if (entry.empty()) continue;
    const std::string_view fields = entry.substr(1);
    if (entry[0] == kCallsEntry) replay_calls(node, session, fields);
    if (entry[0] == kErrorEntry) replay_error(node, fields);
    if (entry[0] == kSlowEntry) replay_slow(node, session, fields);
    if (entry[0] == kMonitorEntry) replay_monitored(node, session, fields, before_line);
  }
  node.monitors().send();
  return used;
}

}  // namespace kvorum::server
