#include "server/engine/stats/call_report.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/long_work.h"
#include "server/engine/command/command.h"
#include "server/engine/stats/slow_log.h"
#include "server/engine/stats/statistics.h"
#include "storage/disk/sized_bytes.h"
#include "storage/keyspace/databases.h"

namespace kvorum::server {

namespace {

using storage::append_sized;
using storage::append_varint;

// A script can run millions of commands. Beyond this, MONITOR and SLOWLOG miss some of them.
constexpr size_t kMaxDetailBytes = size_t{32} << 20;

}  // namespace

void CallReport::command_begins(uint64_t sequence, bool counted, bool reports_keys) {
  // A command that was postponed begins again.
  if (reports_keys_ && sequence != sequence_) end_keys();
  sequence_ = sequence;
  counted_ = counted;
  reports_keys_ = reports_keys;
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

void CallReport::add_denied(std::string_view attempt) {
  add_detail(std::string(1, kDeniedEntry).append(attempt));
}

void CallReport::add_measured(Measure measure, const Command& command, resp::Arguments arguments,
                              uint64_t value) {
  std::string entry(1, kMeasureEntries[static_cast<size_t>(measure)]);
  append_sized(command.name, entry);
  append_varint(value, entry);
  for (const std::string& argument : SlowLog::shown(arguments)) append_sized(argument, entry);
  add_detail(std::move(entry));
}

void CallReport::add_monitored(int database, bool from_script, std::string_view quoted_arguments) {
  std::string entry(1, kMonitorEntry);
  append_varint(sequence_, entry);
  entry += {static_cast<char>(database), storage::flag_with_high_byte(from_script, database)};
  base::append_long(entry, quoted_arguments);
  add_detail(std::move(entry));
}

void CallReport::add_note(Note note) {
  std::string entry(1, std::to_underlying(note));
  append_varint(sequence_, entry);
  append_sized(entry, notes_);
}

void CallReport::add_key_of_script(std::string_view key) {
  if (key_bytes_ > kMaxKeyBytes || keys_.contains(key)) return;
  key_bytes_ += storage::varint_size(key.size()) + key.size();
  if (key_bytes_ <= kMaxKeyBytes) keys_.emplace(key);
}

// An entry without keys says that none was read. No entry: the client's node has to expect any.
void CallReport::end_keys() {
  std::string entry(1, kKeysEntry);
  append_varint(sequence_, entry);
  for (const std::string& key : keys_) append_sized(key, entry);
  if (key_bytes_ <= kMaxKeyBytes) add_detail(std::move(entry));
  keys_.clear();
  key_bytes_ = 0;
  reports_keys_ = false;
}

void CallReport::add_detail(std::string entry) {
  if (detail_bytes_ > kMaxDetailBytes) return;
  detail_bytes_ += sizeof(Detail) + entry.size();
  details_.push_back({sequence_, std::move(entry)});
}

void CallReport::take(uint64_t through, std::string& out) {
  if (reports_keys_ && sequence_ <= through) end_keys();
  if (!notes_.empty()) out += std::exchange(notes_, {});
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

}  // namespace kvorum::server
