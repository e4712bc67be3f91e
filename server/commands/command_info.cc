// COMMAND INFO's form of a row.
#include <algorithm>
#include <string>
#include <utility>

#include "base/text.h"
#include "server/commands/command_docs.h"
#include "server/engine/replies/map_fields.h"

namespace kvorum::server {
namespace {

// In Redis' order.
constexpr std::pair<uint64_t, std::string_view> kFlagNames[] = {
    {command_flag::kWrite, "write"},
    {command_flag::kReadOnly, "readonly"},
    {command_flag::kDenyOom, "denyoom"},
    {command_flag::kAdmin, "admin"},
    {command_flag::kPubSub, "pubsub"},
    {command_flag::kNoScript, "noscript"},
    {command_flag::kBlocking, "blocking"},
    {command_flag::kLoading, "loading"},
    {command_flag::kStale, "stale"},
    {command_flag::kSkipMonitor, "skip_monitor"},
    {command_flag::kSkipSlowlog, "skip_slowlog"},
    {command_flag::kFast, "fast"},
    {command_flag::kNoAuth, "no_auth"},
    {command_flag::kNoAsyncLoading, "no_async_loading"},
    {command_flag::kNoMulti, "no_multi"},
    {command_flag::kNoMandatoryKeys, "no_mandatory_keys"},
    {command_flag::kMovableKeys, "movablekeys"},
    {command_flag::kAllowBusy, "allow_busy"},
};

void write_flags(resp::ReplyWriter& reply, uint64_t flags) {
  reply.set(static_cast<size_t>(
      std::count_if(std::begin(kFlagNames), std::end(kFlagNames),
                    [flags](const auto& flag) { return (flags & flag.first) != 0; })));
  for (const auto& [flag, name] : kFlagNames) {
    if (flags & flag) reply.simple_string(name);
  }
}

void write_spec_numbers(resp::ReplyWriter& reply,
                        std::initializer_list<std::pair<std::string_view, int>> numbers) {
  reply.bulk("spec");
  reply.map(numbers.size());
  for (const auto& [name, number] : numbers) {
    reply_field(reply, name, number);
  }
}

void write_key_spec(resp::ReplyWriter& reply, const KeySpec& spec) {
  reply.map(3);
  reply.bulk("flags");
  reply.set(spec.flags.size());
  for (const std::string_view flag : spec.flags) reply.simple_string(flag);
  if (spec.first == 0) {
    for (const std::string_view part : {"begin_search", "find_keys"}) {
      reply.bulk(part);
      reply.map(2);
      reply_field(reply, "type", "unknown");
      reply.bulk("spec");
      reply.map(0);
    }
    return;
  }
  reply.bulk("begin_search");
  reply.map(2);
  if (spec.keyword.empty()) {
    reply_field(reply, "type", "index");
    write_spec_numbers(reply, {{"index", spec.first}});
  } else {
    reply_field(reply, "type", "keyword");
    reply.bulk("spec");
    reply.map(2);
    reply_field(reply, "keyword", spec.keyword);
    reply_field(reply, "startfrom", spec.first);
  }
  reply.bulk("find_keys");
  reply.map(2);
  if (spec.counted) {
    reply_field(reply, "type", "keynum");
    return write_spec_numbers(reply, {{"keynumidx", 0}, {"firstkey", 1}, {"keystep", spec.step}});
  }
  reply_field(reply, "type", "range");
  write_spec_numbers(reply,
                     {{"lastkey", spec.last}, {"keystep", spec.step}, {"limit", spec.limit}});
}

}  // namespace

void write_command_info(resp::ReplyWriter& reply, const Command& command) {
  reply.array(10);
  reply.bulk(command.name);
  reply.integer(command.arity);
  write_flags(reply, shown_flags(command));
  reply.integer(command.keys.first);
  reply.integer(command.keys.last);
  reply.integer(command.keys.step);
  const auto of_command = categories(command);
  reply.set(of_command.size());
  for (const std::string_view each : of_command) reply.simple_string(base::concat("@", each));
  const auto tips = base::split(command.tips, " ");
  reply.set(tips.size());
  for (const std::string_view tip : tips) reply.bulk(tip);
  const auto specs = key_specs(command.keys);
  reply.set(specs.size());
  for (const KeySpec& spec : specs) write_key_spec(reply, spec);
  // Without subcommands Redis replies with an empty set, not with an array.
  if (command.subcommands.empty()) {
    reply.set(0);
  } else {
    reply.array(command.subcommands.size());
  }
  for (const Command& each : command.subcommands) write_command_info(reply, each);
}

}  // namespace kvorum::server
