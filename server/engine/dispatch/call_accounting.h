// Records commands in the statistics, the slow log and the latency monitor. A forwarded command
// goes into a CallReport, so that the client's own node counts it. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/engine/command/command.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/session/session.h"
#include "server/engine/stats/latency.h"
#include "server/engine/stats/statistics.h"

namespace kvorum::server {

// For CLIENT LIST, and to spare most calls the lookup of their statistics.
inline void note_last_command(Statistics& statistics, Session& session, const Command& command) {
  if (&command == session.activity.last_command) return;
  session.activity.last_command = &command;
  session.activity.last_statistics = &statistics.commands[&command];
}

// A handler has run, also inside a transaction or a script, and has written `reply`.
void account_for_call(const CommandContext& context, int64_t duration_us, std::string_view reply);
// A late read (late_read.h) has ended, and has written its reply if it has one. It has worked for
// `later_us` since its handler returned.
void account_for_late_read(const CommandContext& context, int64_t later_us);
// `reply` is the error. `command` is null if there is no such command.
void account_for_refusal(Statistics& statistics, const Session& session, const Command* command,
                         std::string_view reply);
// For LATENCY, if the command was slow enough.
void sample_latency(LatencyMonitor& latency, const TurnClock& clock, const Command& command,
                    int64_t duration_us);

}  // namespace kvorum::server
