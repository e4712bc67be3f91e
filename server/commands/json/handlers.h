// The handlers of the JSON commands, for table.cc. Each has its syntax above its definition.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server::documents {

// get.cc
void json_get_command(CommandContext& context);
void json_mget_command(CommandContext& context);

// inspect.cc
void json_type_command(CommandContext& context);
void json_strlen_command(CommandContext& context);
void json_arrlen_command(CommandContext& context);
void json_objlen_command(CommandContext& context);
void json_objkeys_command(CommandContext& context);
void json_resp_command(CommandContext& context);
void json_arrindex_command(CommandContext& context);
void json_debug_memory_command(CommandContext& context);

// set.cc
void json_set_command(CommandContext& context);
void json_merge_command(CommandContext& context);
void json_mset_command(CommandContext& context);

// remove.cc
void json_del_command(CommandContext& context);
void json_clear_command(CommandContext& context);

// scalar.cc
void json_numincrby_command(CommandContext& context);
void json_nummultby_command(CommandContext& context);
void json_numpowby_command(CommandContext& context);
void json_toggle_command(CommandContext& context);
void json_strappend_command(CommandContext& context);

// array.cc
void json_arrappend_command(CommandContext& context);
void json_arrinsert_command(CommandContext& context);
void json_arrpop_command(CommandContext& context);
void json_arrtrim_command(CommandContext& context);

}  // namespace kvorum::server::documents
