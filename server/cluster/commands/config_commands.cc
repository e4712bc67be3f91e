// The cluster's part of CONFIG, ACL SAVE and INFO settings.
#include <algorithm>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/members/membership_change.h"
#include "server/cluster/settings/edit_applier.h"
#include "server/engine/access/access.h"
#include "server/engine/option_changes.h"
#include "server/engine/stats/info_lines.h"

namespace kvorum::server {

void set_membership_options(CommandContext& context) {
  OptionTable wanted = context.node.options();
  const OptionChanges changes = read_option_changes(wanted, context.arguments, OptionScope::kNode);
  if (!changes.error.empty()) return context.reply.error(changes.error);
  set_options(wanted, changes.own);
  Cluster& cluster = cluster_of(context.node);
  const auto changed =
      with_options(cluster.replica(), wanted.values(), context.node.shard_status().has_map);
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

absl::Status rewrite_configuration(Node& node) {
  return cluster_of(node).file_edits().rewrite_configuration();
}

void write_settings_section(Node& node, InfoLines& lines) {
  if (!cluster_of(node).started()) return;
  const std::vector<SettingDifference> all = cluster_of(node).file_edits().differences();
  lines.add("differing_settings", all.size());
  constexpr size_t kShown = 100;
  for (size_t i = 0; i < std::min(all.size(), kShown); ++i) {
    std::string name = all[i].name;  // a user's may have any byte
    std::ranges::replace_if(
        name, [](char c) { return c == ',' || c == '=' || c == ':'; }, '_');
    const std::string fields =
        base::concat(all[i].kind == kUserSettings ? "user=" : "option=", name,
                     ",source=", all[i].source, ",alarm=", all[i].alarm ? 1 : 0);
    lines.add(base::concat("setting", i), std::string_view(fields));
  }
}

void note_saved_users(Node& node, std::string_view text) {
  Users& users = node.access().users();
  const auto as_read = parse_user_file(text, node.options().values(), users.rule_context());
  CHECK(as_read.ok()) << "ACL SAVE writes only what it can read back";
  users.file_saved(*as_read);
  cluster_of(node).file_edits().look_at_user_file();
}

bool may_overwrite_file(CommandContext& context, bool of_users) {
  const SettingKind kind = of_users ? kUserSettings : kOptionSettings;
  if (!cluster_of(context.node).file_edits().has_pending(kind)) return true;
  context.reply.error(
      "TRYAGAIN The file has an edit that the cluster has not applied yet, and saving would "
      "overwrite it");
  return false;
}

}  // namespace kvorum::server
