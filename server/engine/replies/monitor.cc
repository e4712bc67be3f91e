#include "server/engine/replies/monitor.h"

#include <string>
#include <utility>

#include "absl/strings/str_format.h"
#include "server/engine/host/host.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/options.h"
#include "server/engine/options/redaction.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/session/session.h"
#include "server/engine/stats/call_report.h"

namespace kvorum::server {

void Monitors::add(Session& session) {
  session.monitor_ = true;
  sessions_[session.id] = &session;
}

void Monitors::remove(Session& session) {
  session.monitor_ = false;
  sessions_.erase(session.id);
  if (sessions_.empty()) pending_.clear();
}

bool Monitors::shows(const Session& session) const {
  return anyone() ||
         (session.proxy.call_report != nullptr && session.proxy.call_report->monitored());
}

void Monitors::feed(const Session& session, resp::Arguments arguments) {
  std::string quoted;
  // Quoting can make a line four times as long as its command, and each monitor gets a copy.
  size_t room = options_.memory_limit == 0 ? SIZE_MAX : options_.memory_limit / 200;
  for (const std::string_view argument : redact(arguments)) {
    quoted += ' ';
    if (argument.size() >= room) {
      quoted += "\"... (too long for memory-limit)\"";
      break;
    }
    room -= argument.size() + 1;
    append_quoted(quoted, argument);
  }
  if (anyone()) add_line(session, session.database, session.inside.script, quoted);
  if (session.proxy.call_report != nullptr && session.proxy.call_report->monitored()) {
    session.proxy.call_report->add_monitored(session.database, session.inside.script, quoted);
  }
}

void Monitors::add_line(const Session& session, int database, bool from_script,
                        std::string_view quoted_arguments) {
  const int64_t now_us = host_.wall_us();
  std::string line = absl::StrFormat("+%d.%06d [%d ", now_us / 1000000, now_us % 1000000, database);
  if (from_script) {
    line += "lua";
  } else if (session.connection.unix_socket) {
    line += "unix:";
    line += options_.unix_socket;
  } else {
    line += session.connection.address;
  }
  line += ']';
  line += quoted_arguments;
  line += "\r\n";
  pending_ += line;
}

void Monitors::send() {
  constexpr size_t kMaxHeldBytes = 16 << 20;
  if (pending_.empty()) return;
  std::string lines = std::exchange(pending_, {});
  const int64_t now_us = host_.monotonic_us();
  if (held_.empty() && now_us <= shown_until_us_) return push(lines);
  if (held_bytes_ > kMaxHeldBytes) return;
  held_bytes_ += lines.size();
  held_.emplace_back(now_us, std::move(lines));
}

void Monitors::show_until(int64_t time_us) {
  shown_until_us_ = time_us;
  for (; !held_.empty() && (held_.front().first <= time_us || !anyone()); held_.pop_front()) {
    held_bytes_ -= held_.front().second.size();
    push(held_.front().second);
  }
}

void Monitors::push(std::string_view lines) {
  // Wait until the record of the command is committed; it may still be open.
  const storage::Position gate = log_.record_open() ? log_.next() : log_.last();
  for (const auto& [id, monitor] : sessions_) gates_.push(*monitor, lines, gate);
}

}  // namespace kvorum::server
