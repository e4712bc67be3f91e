// FT.CONFIG: Redis Stack's names for the options of search.
#include <string>
#include <vector>

#include "base/text.h"
#include "server/commands/search/handlers.h"
#include "server/engine/node.h"
#include "server/engine/options/module_options.h"

namespace kvorum::server {

// FT.CONFIG GET name | *
void ft_config_get_command(CommandContext& context) {
  const std::string_view wanted = context.arguments[2];
  std::vector<const ModuleOption*> found;
  for (const ModuleOption& each : kModuleOptions) {
    if (each.is_of_search() &&
        (wanted == "*" || base::equal_ignoring_case(wanted, each.other_name)))
      found.push_back(&each);
  }
  resp::ReplyWriter& reply = context.reply;
  const bool is_map = reply.protocol() == resp::Protocol::kResp3;
  is_map ? reply.map(found.size()) : reply.array(found.size());
  for (const ModuleOption* each : found) {
    if (!is_map) reply.array(2);
    reply.simple_string(each->other_name);
    const Option* option = OptionTable::find(each->name);
    const std::string value =
        option != nullptr ? context.node.options().get(*option) : std::string(each->value);
    value.empty() ? reply.null() : reply.bulk(value);
  }
}

// FT.CONFIG SET name value. With the name of an option it has become a CONFIG SET before it gets
// here (command_flag::kAsConfigSet).
void ft_config_set_command(CommandContext& context) { context.reply.error("Invalid option"); }

}  // namespace kvorum::server
