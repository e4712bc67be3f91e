#include "server/engine/dispatch/renamed_commands.h"

#include "server/engine/arguments.h"
#include "server/engine/command/command_lookup.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/options/options.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

const CommandNames& command_names_of(const Options& options, const Session& session) {
  const CommandNames* at_follower = session.proxy.command_names;
  return at_follower != nullptr ? *at_follower : options.command_names;
}

std::string use_table_names(const CommandNames& names, resp::Arguments& arguments,
                            std::vector<std::string_view>& copy) {
  if (names.empty()) return {};
  const resp::Arguments said = arguments;
  for (const size_t at : {size_t{0}, size_t{kOnceWords}}) {
    if (at >= said.size() || said[at].empty() || (at != 0 && !is_word(arguments[0], "once"))) break;
    const std::string_view name = table_name(names, said[at]);
    if (name.empty()) return unknown_command(said.subspan(at));
    if (name.data() == said[at].data()) continue;
    if (arguments.data() == said.data()) copy.assign(said.begin(), said.end());
    copy[at] = name;
    arguments = copy;
  }
  return {};
}

std::string use_table_names(const CommandLookup& commands, const Options& options,
                            const Session& session, resp::Arguments& arguments,
                            std::vector<std::string_view>& copy) {
  if (session.proxy.is_for_other_node() || session.peer != storage::NodeId{0}) return {};
  const Command* command = commands.find(arguments[0]);
  if (command != nullptr &&
      (is_peer_hello(*command, arguments) || is_from_other_cluster(*command, arguments))) {
    return {};
  }
  return use_table_names(options.command_names, arguments, copy);
}

}  // namespace kvorum::server
