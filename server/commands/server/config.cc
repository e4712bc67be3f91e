// CONFIG, on the option table of options.h.
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "base/text.h"
#include "server/cluster/commands/handlers.h"
#include "server/commands/access/handlers.h"
#include "server/commands/server/handlers.h"
#include "server/engine/access/access.h"
#include "server/engine/host/link_protocol.h"
#include "server/engine/node.h"
#include "server/engine/option_changes.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/glob.h"
#include "server/engine/shared_options.h"
#include "server/regions/commands/handlers.h"
#include "storage/archive/location.h"

namespace kvorum::server {
namespace {

OptionValues all_values(const OptionTable& table) {
  OptionValues values = fixed_values(table.values());
  for (const Option& option : OptionTable::options()) {
    std::string value = table.get(option);
    if (!option.redis_name.empty()) {
      const bool no_fsync = option.redis_name == "appendfsync" && value == "never";
      values[std::string(option.redis_name)] = no_fsync ? "no" : value;
    }
    values.emplace(option.name, std::move(value));  // a fixed value stays
  }
  return values;
}

// A secret would give a restricted user more rights than it has. Those of links give access to
// other clusters, so nobody is shown them.
bool is_hidden_option(CommandContext& context, const Option& option) {
  if (!option.secret) return false;
  if (!context.node.access().logins().knows_cluster_login() &&
      !context.session.connection.unix_socket)
    return true;
  return context.session.login.restricted || (find_link_protocol(option.section) != nullptr &&
                                              !context.node.options().get(option).empty());
}

}  // namespace

// CONFIG GET pattern [pattern ...]
void config_get_command(CommandContext& context) {
  depend_on_membership_options(context);
  OptionValues matching;
  OptionValues values = all_values(context.node.options());
  if (context.node.appears_as_redis_cluster()) values["cluster-enabled"] = "yes";
  for (const Option& option : OptionTable::options()) {
    if (option.section == "archive" && option.secret) {
      std::string& location = values[std::string(option.name)];
      if (!location.empty()) location = storage::parse_archive_location(location)->shown;
    }
    if (!is_hidden_option(context, option)) continue;
    values.erase(std::string(option.name));
    values.erase(std::string(option.redis_name));
  }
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
  Statistics& statistics = context.node.statistics();
  statistics.reset();
  const NetworkBytes network = context.node.host().network_bytes();
  statistics.input_bytes_at_reset = network.input;
  statistics.output_bytes_at_reset = network.output;
  context.node.host().reset_io_thread_figures();
  context.reply.ok();
}

// CONFIG REWRITE
void config_rewrite_command(CommandContext& context) {
  if (!may_overwrite_file(context, /*of_users=*/false)) return;
  // The write quorum of a cluster that has grown may not fit the peers in this node's file.
  if (const auto problem = check_cluster_options(context.node.options().values())) {
    return context.reply.error(base::concat(
        "ERR Rewriting config file: the node would not start with it: ", problem->text));
  }
  const absl::Status status = rewrite_configuration(context.node);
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
  if (context.command.flags & command_flag::kOfMembers) return set_membership_options(context);
  Node& node = context.node;
  const std::string refusal = node.shared_options().refusal_of(context.arguments);
  if (!refusal.empty()) return context.reply.error(refusal);
  const bool logged = (context.command.flags & command_flag::kWrite) != 0;
  // The client's own node checks and sets the options that are a node's.
  const bool forwarded = logged && context.session.proxy.client != nullptr;
  const OptionChanges changes = read_option_changes(node.options(), context.arguments,
                                                    forwarded ? OptionScope::kOnlyShared
                                                    : logged  ? OptionScope::kBoth
                                                              : OptionScope::kNode);
  if (!changes.error.empty()) return context.reply.error(changes.error);
  if (node.shard_status().has_map && changes.own.contains("divergence") &&
      changes.own.at("divergence") == "merge")
    return context.reply.error(config_set_failure("divergence", kShardCannotMerge));
  const std::string error = node.shared_options().set_own(changes.own);
  if (!error.empty()) return context.reply.error(error);
  if (changes.keeps_old_secret) node.shared_options().limit_old_secret("cluster-previous-secret");
  warn_without_meaning(node.host(), changes);
  if (changes.own.contains("region-join")) note_region_join_set(node);
  if (logged) {
    if (!changes.shared.empty()) node.shared_options().change(changes.shared);
    set_cluster_login(context);
  }
  context.reply.ok();
}

}  // namespace kvorum::server
