// The cluster's part of CONFIG and ACL SAVE.
#include "base/check.h"
#include "base/text.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/members/membership_change.h"
#include "server/engine/access/access.h"
#include "server/engine/option_changes.h"

namespace kvorum::server {

void set_membership_options(CommandContext& context) {
  OptionTable wanted = context.node.options();
  const OptionChanges changes = read_option_changes(wanted, context.arguments, OptionScope::kNode);
  if (!changes.error.empty()) return context.reply.error(changes.error);
  set_options(wanted, changes.own);
  Cluster& cluster = cluster_of(context.node);
  const auto changed = with_options(cluster.replica(), wanted.values());
  if (!changed.ok()) {
    return context.reply.error(config_set_failure(base::lower(context.arguments[2]),
                                                  base::view(changed.status().message())));
  }
  // Also if nothing changes: a new leader may have other values, unless this record is committed.
  context.keys.made_record(cluster.driver().change_membership(*changed));
  context.reply.ok();
}

void depend_on_membership_options(CommandContext& context) {
  const Cluster& cluster = cluster_of(context.node);
  if (cluster.leads() &&
      !cluster.membership().same_options(cluster.replica().committed_membership())) {
    context.keys.depend_on(cluster.replica().membership_lsn());
  }
}

void note_rewritten_options(Node& node) { cluster_of(node).file_edits().options_rewritten(); }

void note_saved_users(Node& node, std::string_view text) {
  Users& users = node.access().users();
  const auto as_read = parse_user_file(text, node.options().values(), users.rule_context());
  CHECK(as_read.ok()) << "ACL SAVE writes only what it can read back";
  users.file_saved(*as_read);
  cluster_of(node).file_edits().look_at_user_file();
}

bool may_overwrite_file(CommandContext& context, bool of_users) {
  const SettingKind kind = of_users ? SettingKind::kUsers : SettingKind::kOptions;
  if (!cluster_of(context.node).file_edits().has_pending(kind)) return true;
  context.reply.error(
      "TRYAGAIN The file has an edit that the cluster has not taken yet, and that would be lost");
  return false;
}

}  // namespace kvorum::server
