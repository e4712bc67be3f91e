// The handlers of ACL; table.cc has their rows.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server {

// change.cc
void acl_deluser_command(CommandContext& context);
void acl_load_command(CommandContext& context);
void acl_save_command(CommandContext& context);
void acl_setuser_command(CommandContext& context);
// What a CONFIG SET changes of the cluster's login. REQUIRES: the command runs as a write.
void set_cluster_login(CommandContext& context);

// show.cc
void acl_cat_command(CommandContext& context);
void acl_dryrun_command(CommandContext& context);
void acl_genpass_command(CommandContext& context);
void acl_getuser_command(CommandContext& context);
void acl_list_command(CommandContext& context);
void acl_log_command(CommandContext& context);
void acl_users_command(CommandContext& context);
void acl_whoami_command(CommandContext& context);

}  // namespace kvorum::server
