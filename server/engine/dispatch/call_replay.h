// Applies a CallReport from the leader at the client's own node: updates the statistics and the
// slow log, and sends MONITOR lines. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "server/engine/stats/call_report.h"

namespace kvorum::server {

class Monitors;
class Node;
class Session;
struct Options;

// What the leader should report about the commands that this node forwards.
CallReport::Wanted calls_wanted(const Options& options, const Monitors& monitors);

// Applies the complete entries at the front of `bytes` for the session, skips unreadable ones, and
// returns the bytes consumed. `before_line` gets the sequence number and quoted arguments of each
// command that MONITOR is about to show. `have_read` gets the keys that a command's scripts read.
using BeforeMonitorLine = absl::FunctionRef<void(uint64_t sequence, std::string& words)>;
using ScriptsHaveRead = absl::FunctionRef<void(uint64_t sequence, std::vector<std::string> keys)>;
using TakeNote = absl::FunctionRef<void(CallReport::Note note, uint64_t sequence)>;
size_t replay_call_report(Node& node, Session& session, std::string_view bytes,
                          BeforeMonitorLine before_line, ScriptsHaveRead have_read,
                          TakeNote take_note);

}  // namespace kvorum::server
