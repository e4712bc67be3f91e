#include "server/engine/dispatch/call_accounting.h"

#include <optional>
#include <utility>

#include "server/engine/command/named_keys.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/session_kind.h"
#include "server/engine/stats/call_report.h"
#include "server/engine/stats/hot_keys.h"
#include "server/engine/stats/slow_log.h"

namespace kvorum::server {

namespace {

// As in Redis, a command that waits for a key is logged once, and only if it finds something.
bool is_logged_if_slow(const CommandContext& context) {
  return !(context.command.flags & command_flag::kBlocking) ||
         (context.session.waits_for == nullptr && !context.node.waits().gives_up(context.session));
}

void count_for_other_node(Statistics& statistics, int64_t duration_us) {
  ++statistics.commands_for_other_nodes;
  statistics.microseconds_for_other_nodes += static_cast<uint64_t>(duration_us);
}

[[gnu::noinline]] void report_call(const CommandContext& context, int64_t duration_us,
                                   std::string_view reply) {
  Node& node = context.node;
  Session& session = context.session;
  CallReport& report = *session.proxy.call_report;
  count_for_other_node(node.statistics(), duration_us);
  const bool failed = reply.starts_with('-');
  report.add_call(context.command, duration_us, failed, node.waits().tries_again(session));
  if (failed && !std::exchange(session.activity.error_counted, false)) report.add_error(reply);
  const auto measure = [&](Measure what, uint64_t value) {
    if (report.wants(what, value) && is_logged_if_slow(context)) {
      report.add_measured(what, context.command, context.arguments, value);
    }
  };
  measure(Measure::kMicroseconds, static_cast<uint64_t>(duration_us));
  measure(Measure::kRequestBytes, request_bytes(context.arguments));
  measure(Measure::kReplyBytes, reply.size());
  if (report.reports_keys() && session.inside.script && reads(context.command)) {
    for_each_key(context.command, context.arguments,
                 [&](std::string_view key) { report.add_key_of_script(key); });
  }
}

// Also for a client of another node: its command has held this one up.
[[gnu::noinline]] void log_command(const CommandContext& context, Measure measure, uint64_t value) {
  Node& node = context.node;
  if (node.slow_log().takes(measure, value) && context.session.peer == storage::NodeId{0} &&
      !is_from_other_cluster(context.command, context.arguments) &&
      !(context.command.flags & command_flag::kSkipSlowlog) && is_logged_if_slow(context)) {
    node.slow_log().add(measure, context.session, SlowLog::shown(context.arguments), value,
                        node.clock().now_us() / 1'000'000);
  }
}

void count_own_call(const CommandContext& context, int64_t duration_us, std::string_view reply) {
  Statistics& statistics = context.node.statistics();
  Session& session = context.session;
  CommandStatistics& figures = &context.command == session.activity.last_command
                                   ? *session.activity.last_statistics
                                   : statistics.commands[&context.command];
  // Another node is refused for a moment after its restart, and that is no client's error.
  const bool failed = reply.starts_with('-') && is_client(session) &&
                      !is_peer_hello(context.command, context.arguments) &&
                      link_protocol_of(context.command, context.arguments) == nullptr;
  figures.count_call(duration_us, failed);
  if (failed && !std::exchange(session.activity.error_counted, false))
    statistics.count_error(reply);
  if (session.peer == storage::NodeId{0}) ++statistics.commands_processed;
}

}  // namespace

void account_for_call(const CommandContext& context, int64_t duration_us, std::string_view reply) {
  Node& node = context.node;
  Session& session = context.session;
  session.activity.uncounted_command = session.waits_for != nullptr;
  if (!session.activity.uncounted_command) {
    ++session.activity.commands_processed;
  } else if (session.waits_for->handler_us.has_value()) {
    session.waits_for->handler_us = duration_us;
    return;
  }
  if (session.proxy.part != nullptr) {
    count_for_other_node(node.statistics(), duration_us);
  } else if (session.proxy.call_report == nullptr) {
    count_own_call(context, duration_us, reply);
  } else {
    report_call(context, duration_us, reply);
  }
  const SlowLog& log = node.slow_log();
  if (log.takes(Measure::kMicroseconds, static_cast<uint64_t>(duration_us)))
    log_command(context, Measure::kMicroseconds, static_cast<uint64_t>(duration_us));
  if (log.takes(Measure::kRequestBytes, request_bytes_at_most(context.arguments)))
    log_command(context, Measure::kRequestBytes, request_bytes(context.arguments));
  const size_t reply_bytes = reply.size() + session.output.unsealed_shared_bytes();
  if (log.takes(Measure::kReplyBytes, reply_bytes))
    log_command(context, Measure::kReplyBytes, reply_bytes);
  if (auto& hot_keys = node.statistics().hot_keys)
    hot_keys->add(context, static_cast<uint64_t>(duration_us), reply_bytes);
  if (duration_us >= 1000)
    sample_latency(node.latency(), node.clock(), context.command, duration_us);
}

void account_for_late_read(const CommandContext& context, int64_t later_us) {
  context.node.statistics().commands_us += static_cast<uint64_t>(later_us);
  Session& session = context.session;
  const int64_t handler_us = std::exchange(session.waits_for->handler_us, std::nullopt).value_or(0);
  account_for_call(context, handler_us + later_us, session.output.unsealed());
}

void account_for_refusal(Statistics& statistics, const Session& session, const Command* command,
                         std::string_view reply) {
  if (CallReport* report = session.proxy.call_report) {
    if (command != nullptr) report->add_rejected(*command);
    return report->add_error(reply);
  }
  if (session.proxy.part != nullptr) return;  // the asked node counts what its client gets
  if (command != nullptr) ++statistics.commands[command].rejected_calls;
  statistics.count_error(reply);
}

void sample_latency(LatencyMonitor& latency, const TurnClock& clock, const Command& command,
                    int64_t duration_us) {
  latency.sample(command.flags & command_flag::kFast ? "fast-command" : "command",
                 duration_us / 1000, clock.now_us() / 1'000'000);
}

}  // namespace kvorum::server
