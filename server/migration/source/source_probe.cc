#include "server/migration/source/source_probe.h"

#include <array>
#include <initializer_list>
#include <utility>

#include "base/text.h"
#include "resp/request.h"
#include "server/engine/dispatch/sentinel_hello.h"
#include "server/engine/usable_databases.h"
#include "server/migration/source/source_wire.h"

namespace kvorum::server {

namespace {

// What a replica gets for the core types, also inside EVAL. Redis 7.0 has them all.
constexpr auto kCommandsForReplica = std::to_array<std::string_view>(
    {"COPY",   "DEL",     "EVAL",           "EXEC",     "FLUSHALL", "FLUSHDB", "FUNCTION", "HDEL",
     "HSET",   "LINSERT", "LPOP",           "LPUSH",    "LREM",     "LSET",    "LTRIM",    "MOVE",
     "MULTI",  "PERSIST", "PEXPIREAT",      "RENAME",   "RESTORE",  "RPOP",    "RPUSH",    "SADD",
     "SELECT", "SET",     "SETBIT",         "SETRANGE", "SREM",     "SWAPDB",  "UNLINK",   "XACK",
     "XADD",   "XCLAIM",  "XDEL",           "XGROUP",   "XPENDING", "XRANGE",  "XSETID",   "XTRIM",
     "ZADD",   "ZREM",    "ZREMRANGEBYRANK"});

// FLUSHALL, FLUSHDB and SWAPDB reach a replica only if a client can run them here. Any other
// command may be sent for a different write.
bool may_be_sent(const Options& options, std::string_view command) {
  const bool only_by_name = command.starts_with("FLUSH") || command == "SWAPDB";
  return !only_by_name || has_a_name(options.command_names, base::lower(command));
}

}  // namespace

SourceProbe::SourceProbe(TaskContext& task, Dialler::Slot slot, const std::string& address,
                         bool checks_way_back)
    : task_(task),
      slot_(slot),
      checks_way_back_(checks_way_back),
      began_us_(task.clock.patience_us()),
      channel_(task.host, LinkKind::kMigration, slot, *this) {
  channel_.dial(address, {.max_depth = 16, .max_elements = 1 << 16, .max_bulk_bytes = 1 << 20});
}

void SourceProbe::connected() {
  const Options& options = task_.options;
  std::string commands;
  if (write_login(options.master_user, options.master_auth, commands))
    unanswered_.push_back(Question::kLogin);
  const auto ask = [&](Question question, std::initializer_list<std::string_view> words) {
    resp::append_request(commands, words);
    unanswered_.push_back(question);
  };
  if (checks_way_back_) {
    // CONFIG GET would tell the number, but CONFIG is often renamed or forbidden.
    ask(Question::kSelect, {"SELECT", std::to_string(usable_databases(task_) - 1)});
    std::vector<std::string_view> words = {"COMMAND", "INFO"};
    words.insert(words.end(), kCommandsForReplica.begin(), kCommandsForReplica.end());
    resp::append_request(commands, words);
    unanswered_.push_back(Question::kCommands);
  }
  if (slot_ != kSwitchProbeSlot) {
    ask(Question::kReplicationInfo, {"INFO", "replication"});
  } else {
    ask(Question::kTime, {"TIME"});
    // Each Sentinel stays subscribed to this channel, also while the source's writers are paused.
    ask(Question::kSentinels, {"PUBSUB", "NUMSUB", kSentinelHelloChannel});
  }
  channel_.send(std::move(commands));
}

void SourceProbe::received(std::string_view bytes) {
  if (!channel_.read_replies(bytes, [this](auto& reply) { take(reply); }).empty())
    channel_.hang_up();
}

void SourceProbe::take(const resp::Reply& reply) {
  if (unanswered_.empty()) return;
  const Question question = unanswered_.front();
  unanswered_.pop_front();
  if (unanswered_.empty()) channel_.hang_up();
  const bool is_error = reply.type == resp::Reply::Type::kError;
  const bool denied = is_error && reply.text.starts_with("NOPERM");
  answers_.denied |= denied;
  switch (question) {
    case Question::kLogin:
      break;
    case Question::kSelect:
      answers_.way_back_denied |= denied;
      answers_.lacks_databases = is_error && reply.text.contains("DB index is out of range");
      break;
    case Question::kCommands:
      answers_.way_back_denied |= denied;
      take_commands(reply);
      break;
    case Question::kReplicationInfo:
      answers_.replication_info = reply.text;
      break;
    case Question::kTime:
      take_time(reply);
      break;
    case Question::kSentinels:
      if (reply.elements.size() == 2 && reply.elements[1].integer >= 0)
        answers_.sentinels = static_cast<uint64_t>(reply.elements[1].integer);
      break;
  }
}

void SourceProbe::take_commands(const resp::Reply& reply) {
  if (reply.elements.size() != kCommandsForReplica.size()) return;
  for (size_t i = 0; i < kCommandsForReplica.size(); ++i) {
    const std::string_view name = kCommandsForReplica[i];
    if (reply.elements[i].type == resp::Reply::Type::kNull && may_be_sent(task_.options, name))
      answers_.missing_commands.push_back(name);
  }
}

void SourceProbe::take_time(const resp::Reply& reply) {
  if (reply.elements.size() != 2) return;
  const auto seconds = base::parse_integer<uint32_t>(reply.elements[0].text);
  if (!seconds.has_value()) return;
  answers_.time_of_day_us = int64_t{1'000'000} * *seconds +
                            base::parse_integer<uint32_t>(reply.elements[1].text).value_or(0);
  answers_.time_read_us = task_.clock.monotonic_us();
}

bool SourceProbe::over() const {
  constexpr int64_t kPatienceUs = 3'000'000;
  return !channel_.active() || task_.clock.patience_us() - began_us_ > kPatienceUs;
}

}  // namespace kvorum::server
