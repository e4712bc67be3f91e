// The handlers of the search commands, for table.cc. Each has its syntax above its definition.
#pragma once

#include <optional>

#include "server/engine/command/command.h"

namespace kvorum::server {

// aggregate.cc
void ft_aggregate_command(CommandContext& context);
void ft_cursor_read_command(CommandContext& context);
void ft_cursor_del_command(CommandContext& context);

// aliases.cc; these and the next three serve the forms with IFNX and IFX too
void ft_aliasadd_command(CommandContext& context);
void ft_aliasdel_command(CommandContext& context);
void ft_aliaslist_command(CommandContext& context);

// changes_everywhere.cc: runs the handler here, or at each of several shards.
void change_at_all_shards(CommandContext& context, Handler handler);
template <Handler kHandler>
void everywhere(CommandContext& context) {
  change_at_all_shards(context, kHandler);
}

// definitions.cc
void ft_alter_command(CommandContext& context);
void ft_create_command(CommandContext& context);
void ft_dropindex_command(CommandContext& context);
// Whether FT.DROPINDEX or FT.DROP deletes the keys too. Nullopt: its option is unknown.
std::optional<bool> drops_keys(const CommandContext& context);
void ft_list_command(CommandContext& context);

// dictionaries.cc
void ft_dictadd_command(CommandContext& context);
void ft_dictdel_command(CommandContext& context);
void ft_dictdump_command(CommandContext& context);

// document_commands.cc
void ft_add_command(CommandContext& context);
void ft_del_command(CommandContext& context);
void ft_get_command(CommandContext& context);

// explain.cc
void ft_explain_command(CommandContext& context);
void ft_profile_command(CommandContext& context);

// hybrid.cc
void ft_hybrid_command(CommandContext& context);

// info.cc
void ft_info_command(CommandContext& context);

// options.cc
void ft_config_get_command(CommandContext& context);
void ft_config_set_command(CommandContext& context);

// search.cc
void ft_search_command(CommandContext& context);

// spelling.cc
void ft_spellcheck_command(CommandContext& context);

// synonyms.cc
void ft_syndump_command(CommandContext& context);
void ft_synupdate_command(CommandContext& context);

// tag_values.cc
void ft_tagvals_command(CommandContext& context);

}  // namespace kvorum::server
