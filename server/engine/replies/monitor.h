// MONITOR: the sessions that see every command. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/btree_map.h"
#include "resp/parser.h"

namespace kvorum::server {

class Host;
class RecordLog;
class ReplyGates;
class Session;
struct Options;

class Monitors {
 public:
  Monitors(Host& host, const Options& options, const RecordLog& log, ReplyGates& gates)
      : host_(host), options_(options), log_(log), gates_(gates) {}

  void add(Session& session);
  void remove(Session& session);  // RESET, disconnect; nothing if it is none

  bool anyone() const { return !sessions_.empty(); }
  // The session's commands are shown, here or at its own node.
  bool shows(const Session& session) const;
  // Notes the command for the monitors, passwords left out. The caller leaves out commands marked
  // kSkipMonitor or kAdmin.
  void feed(const Session& session, resp::Arguments arguments);
  // The same for a command that the leader has executed.
  void add_line(const Session& session, int database, bool from_script,
                std::string_view quoted_arguments);
  // For lines that have to wait for those of forwarded commands.
  std::string take_lines() { return std::exchange(pending_, {}); }
  void add_lines(std::string_view lines) { pending_ += anyone() ? lines : std::string_view(); }
  // Sends what was noted. REQUIRES: the open record, if there is one, will not be taken back.
  void send();
  // Lines of a later time (monotonic) are held until this is raised: a monitor may have lost its
  // right without this node knowing. REQUIRES: no record is open.
  void show_until(int64_t time_us);

 private:
  void push(std::string_view lines);

  Host& host_;
  const Options& options_;
  const RecordLog& log_;
  ReplyGates& gates_;
  absl::btree_map<uint64_t, Session*> sessions_;  // by id
  std::string pending_;
  int64_t shown_until_us_ = INT64_MAX;
  std::deque<std::pair<int64_t, std::string>> held_;  // with their times
  size_t held_bytes_ = 0;
};

}  // namespace kvorum::server
