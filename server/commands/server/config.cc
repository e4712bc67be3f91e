// CONFIG, on the option table of options.h.
#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/check.h"
#include "base/text.h"
#include "server/commands/server/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/glob.h"
#include "server/engine/node.h"

namespace kvorum::server {
namespace {

using Values = std::map<std::string, std::string, std::less<>>;

// Redis has it for its own tests, and no pattern matches it.
constexpr std::string_view kUnlistedOption = "key-load-delay";

// Redis' options that clients ask for and that have a fixed value here.
constexpr std::pair<std::string_view, std::string_view> kFixed[] = {
    {"activedefrag", "no"},
    {"activerehashing", "yes"},
    {"aof-use-rdb-preamble", "yes"},
    {"appendonly", "yes"},
    {"daemonize", "no"},
    {"databases", "16"},
    {"hz", "10"},
    {"io-threads", "1"},
    {kUnlistedOption, "0"},
    {"latency-tracking", "yes"},
    {"latency-tracking-info-percentiles", "50 99 99.9"},
    {"lazyfree-lazy-user-flush", "yes"},
    {"no-appendfsync-on-rewrite", "no"},
    {"replica-read-only", "yes"},
    {"replicaof", ""},
    {"sanitize-dump-payload", "yes"},
    {"slave-read-only", "yes"},
    {"slaveof", ""},
    {"supervised", "no"},
    {"tls-port", "0"},
};

// Redis' options that correspond to several options here.
void add_derived(const Options& options, Values& values) {
  values["auto-aof-rewrite-min-size"] = std::to_string(options.snapshot_wal_size);
  values["auto-aof-rewrite-percentage"] = options.snapshot_wal_size == 0 ? "0" : "100";
  values["client-output-buffer-limit"] =
      base::concat("normal ", options.max_output_bytes, " 0 0 slave 0 0 0 pubsub ",
                   options.max_pubsub_output_bytes, " 0 0");
  values["save"] = options.snapshot_interval_s == 0
                       ? std::string()
                       : base::concat(options.snapshot_interval_s, " ", options.snapshot_changes);
}

// Those that are not in the option table.
Values fixed_values(const Options& options) {
  Values values;
  for (const auto& [name, value] : kFixed) values.emplace(name, value);
  add_derived(options, values);
  return values;
}

Values all_values(const OptionTable& table) {
  Values values = fixed_values(table.values());
  for (const Option& option : OptionTable::options()) {
    std::string value = table.get(option);
    if (!option.redis_name.empty()) {
      const bool no_fsync = option.redis_name == "appendfsync" && value == "never";
      values[std::string(option.redis_name)] = no_fsync ? "no" : value;
    }
    values[std::string(option.name)] = std::move(value);
  }
  return values;
}

// Redis' `save` is another way to write snapshot-interval and snapshot-changes, if it has one rule.
absl::Status set_save(OptionTable& table, const Option& interval, std::string_view rules) {
  const auto words = base::split(rules, " ");
  if (words.empty()) return table.set(interval, "0");
  if (words.size() != 2) {
    return absl::InvalidArgumentError("argument must be empty or '<seconds> <changes>'");
  }
  if (absl::Status status = table.set(interval, words[0]); !status.ok()) return status;
  return table.set(*OptionTable::find("snapshot-changes"), words[1]);
}

absl::Status move_to_port(Node& node, const Options& wanted) {
  if (wanted.port == node.options().values().port) return absl::OkStatus();
  if (!wanted.peers.empty() || !wanted.cluster_id.empty()) {
    return absl::FailedPreconditionError(
        "the port is a part of this node's address in its cluster");
  }
  const absl::Status status = node.host().listen_on_port(wanted);
  if (status.ok()) return status;
  return absl::UnavailableError(base::concat("Unable to listen on this port: ", status.message()));
}

void reply_set_failure(CommandContext& context, std::string_view name, std::string_view reason) {
  context.reply.error(
      base::concat("ERR CONFIG SET failed (possibly related to argument '", name, "') - ", reason));
}

// Checks all names before any value. Fills `options` with one element for each pair; null: a fixed
// option that the client sets to the value that it has. False if it has replied with an error.
bool find_options(CommandContext& context, std::vector<const Option*>& options) {
  const Values fixed = fixed_values(context.node.options().values());
  std::vector<std::string> seen;
  for (size_t i = 2; i < context.arguments.size(); i += 2) {
    std::string name = base::lower(context.arguments[i]);
    const Option* option = OptionTable::find(name == "save" ? "snapshot-interval" : name);
    const auto fixed_value = fixed.find(name);
    if (option == nullptr && fixed_value == fixed.end()) {
      context.reply.error(
          base::concat("ERR Unknown option or number of arguments for CONFIG SET - '",
                       context.arguments[i], "'"));
      return false;
    }
    if (option != nullptr
            ? !option->changeable && context.node.options().get(*option) != context.arguments[i + 1]
            : !base::equal_ignoring_case(fixed_value->second, context.arguments[i + 1])) {
      reply_set_failure(context, name, "can't set immutable config");
      return false;
    }
    std::string canonical = option != nullptr ? std::string(option->name) : name;
    if (std::find(seen.begin(), seen.end(), canonical) != seen.end()) {
      reply_set_failure(context, name, "duplicate parameter");
      return false;
    }
    seen.push_back(std::move(canonical));
    options.push_back(option != nullptr && option->changeable ? option : nullptr);
  }
  return true;
}

}  // namespace

// CONFIG GET pattern [pattern ...]
void config_get_command(CommandContext& context) {
  Values matching;
  const Values values = all_values(context.node.options());
  for (const std::string_view pattern : context.arguments.subspan(2)) {
    if (pattern.find_first_of("*?[") == std::string_view::npos) {
      // Redis answers a plain name as the client wrote it.
      const auto value = values.find(base::lower(pattern));
      if (value != values.end()) matching.emplace(pattern, value->second);
      continue;
    }
    for (const auto& [name, value] : values) {
      if (name == kUnlistedOption) continue;
      if (glob_matches(pattern, name, true)) matching.emplace(name, value);
    }
  }
  context.reply.map(matching.size());
  for (const auto& [name, value] : matching) {
    context.reply.bulk(name);
    context.reply.bulk(value);
  }
}

// CONFIG RESETSTAT
void config_resetstat_command(CommandContext& context) {
  context.node.statistics().reset();
  context.reply.ok();
}

// CONFIG REWRITE
void config_rewrite_command(CommandContext& context) {
  const absl::Status status = context.node.host().rewrite_configuration();
  if (status.ok()) {
    context.reply.ok();
  } else if (absl::IsFailedPrecondition(status)) {
    context.reply.error("ERR The server is running without a config file");
  } else {
    context.reply.error(base::concat("ERR Rewriting config file: ", status.message()));
  }
}

// CONFIG SET parameter value [parameter value ...]
void config_set_command(CommandContext& context) {
  const resp::Arguments& arguments = context.arguments;
  if (arguments.size() % 2 != 0) {
    context.reply.error(kSyntaxError);
    return;
  }
  std::vector<const Option*> options;
  if (!find_options(context, options)) return;
  OptionTable table = context.node.options();  // a copy: all or nothing
  for (size_t i = 0; i < options.size(); ++i) {
    if (options[i] == nullptr) continue;
    const std::string_view value = arguments[2 * i + 3];
    const absl::Status status = is_word(arguments[2 * i + 2], "save")
                                    ? set_save(table, *options[i], value)
                                    : table.set(*options[i], value);
    if (status.ok()) continue;
    reply_set_failure(context, base::lower(arguments[2 * i + 2]), base::view(status.message()));
    return;
  }
  if (const absl::Status status = move_to_port(context.node, table.values()); !status.ok()) {
    return reply_set_failure(context, "port", base::view(status.message()));
  }
  for (const Option& option : OptionTable::options()) {
    const std::string value = table.get(option);
    // Do not write unchanged options: background threads may be reading them.
    if (value == context.node.options().get(option)) continue;
    const absl::Status status = context.node.options().set(option, value);
    CHECK(status.ok()) << option.name;
  }
  context.node.options_changed();
  context.reply.ok();
}

}  // namespace kvorum::server
