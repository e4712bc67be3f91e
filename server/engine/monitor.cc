#include "server/engine/monitor.h"

#include <string>
#include <utility>

#include "absl/strings/str_format.h"
#include "server/engine/host.h"
#include "server/engine/options.h"
#include "server/engine/record_log.h"
#include "server/engine/redaction.h"
#include "server/engine/reply_gates.h"
#include "server/engine/session.h"

namespace kvorum::server {

void Monitors::add(Session& session) {
  session.monitor = true;
  sessions_[session.id] = &session;
  observed_ = true;
}

void Monitors::remove(Session& session) {
  session.monitor = false;
  sessions_.erase(session.id);
  if (sessions_.empty()) pending_.clear();
  observed_ = tracking_active_ || anyone();
}

void Monitors::feed(const Session& session, resp::Arguments arguments) {
  const int64_t now_us = host_.wall_us();
  std::string line =
      absl::StrFormat("+%d.%06d [%d ", now_us / 1000000, now_us % 1000000, session.database);
  if (session.executes_script) {
    line += "lua";
  } else if (session.unix_socket) {
    line += "unix:";
    line += options_.unix_socket;
  } else {
    line += session.address;
  }
  line += ']';
  for (const std::string_view argument : redact(arguments)) {
    line += ' ';
    append_quoted(line, argument);
  }
  line += "\r\n";
  pending_ += line;
}

void Monitors::send() {
  if (pending_.empty()) return;
  // Wait until the record of the command is committed; it may still be open.
  const storage::Position gate = log_.record_open() ? log_.next() : log_.last();
  const std::string lines = std::exchange(pending_, {});
  for (const auto& [id, monitor] : sessions_) gates_.push(*monitor, lines, gate);
}

}  // namespace kvorum::server
