#include "server/cluster/settings/risky_edits.h"

#include <algorithm>

#include "base/text.h"
#include "server/cluster/settings/edit_history.h"
#include "server/engine/access/access.h"
#include "server/engine/access/safe_login.h"
#include "server/engine/access/user_comparison.h"
#include "server/engine/node.h"
#include "server/engine/options/membership_options.h"
#include "server/engine/options/memory_limit.h"
#include "server/engine/shared_options.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::server {
namespace {

enum class Risk : uint8_t {
  kNone,
  kNeedsMajority,
  kNeedsSeveral,  // a forgotten flag or an emptied file: a node alone cannot confirm that
  kMustWait,      // no majority helps: other nodes have to change first
};

bool can_log_in(const Options& options, std::string_view rules) {
  const User user = User::from_stored(rules);
  return user.enabled() && (!user.needs_password({}) || !user.passwords().empty() ||
                            options.tls_auth_clients_user != "off");
}

bool has_lost_its_users(Node& node, const FileSettings& users,
                        const std::vector<std::string>& edited) {
  const auto has_line = [](const auto& each) { return !each.second.written.empty(); };
  if (std::ranges::any_of(users, has_line)) return false;
  return node.options().values().aclfile.empty() || std::ranges::count(edited, kDefaultUser) != 0;
}

bool brings_placeholder(Node& node, const FileSettings& users, const std::string& name) {
  const auto line = users.find(name);
  if (line == users.end()) return false;
  Users& of_cluster = node.access().users();
  const auto account = of_cluster.in_log() ? of_cluster.find(name) : nullptr;
  const std::string_view before = account == nullptr ? std::string_view() : account->stored_rules();
  return !why_new_placeholder(name, before, line->second.value).empty();
}

Risk risk_of_user(Node& node, const FileSettings& users, const std::string& name, Risk of_file) {
  // Until the log has users, the other nodes have only the initial default user.
  Users& of_cluster = node.access().users();
  const auto account = of_cluster.in_log() ? of_cluster.find(name) : nullptr;
  const auto line = users.find(name);
  if (line == users.end()) return account == nullptr ? Risk::kNone : of_file;
  if (account != nullptr && account->stored_rules() == line->second.value) return Risk::kNone;
  const Options& options = node.options().values();
  std::string before = name == kDefaultUser ? User::unchanged_default().stored_text() : "";
  if (account != nullptr) before = account->stored_rules();
  // requirepass has taken the place of the last line.
  if (name == kDefaultUser && options.aclfile.empty() && !options.requirepass.empty() &&
      User::from_stored(before).enabled()) {
    of_file = std::min(of_file, Risk::kNeedsMajority);
  }
  if (!lets_more_in(before, line->second.value)) return of_file;
  const bool omitted = line->second.written.empty() && options.requirepass.empty();
  return std::max(of_file, omitted ? Risk::kNeedsSeveral : Risk::kNeedsMajority);
}

// While a line is removed from one node after another, the remaining ones must not bring back a
// value that a command has replaced.
bool brings_back_own_value(Node& node, const ClusterView& cluster, const FilesOfNodes& files,
                           const std::string& name) {
  if (!node.shared_options().has_clusters_value(name)) return false;
  const std::string in_force = digest_of_setting(node.options().get(*OptionTable::find(name)));
  const EditHistory history(system_string(node.keyspace(), kEditsKey));
  return history.newest(kOptionSettings, name) != in_force &&
         std::ranges::any_of(files, [&](const auto& each) {
           const std::string_view own = digest_in(each.second->own_options, name);
           return each.first != cluster.identity().node && own != kNoSetting && own != in_force;
         });
}

// Whether the nodes would refuse all commands on keys, or all writes.
bool stops_service(Node& node, const ClusterView& cluster, const Option& option,
                   const std::string& value) {
  OptionTable table;
  if (!table.set(option, value).ok()) return false;
  const Options& wanted = table.values();  // the other options have their defaults
  const RegionStatus& region = node.region_status();
  const auto unreachable = [&](const std::string& quorum) {
    if (!region.active) return quorum != "1";
    return replication::WriteQuorum::parse(quorum)->needed(region.members) > region.members;
  };
  constexpr uint64_t kLeastMemory = 1 << 20;  // less is a number that lacks its unit
  return (option.name.ends_with("-quorum") && option.section == "region" && unreachable(value)) ||
         (!wanted.region_join.empty() && !region.active) ||
         static_cast<size_t>(wanted.min_replicas_to_write) >=
             std::max<size_t>(cluster.voters(), 1) + node.migration_status().good_replicas ||
         (wanted.maxmemory != 0 && wanted.maxmemory < kLeastMemory);
}

// While memory-limit is raised node by node, a maxmemory for the new limit would kill the others.
bool outgrows_a_node(const Options& options, const ClusterView& cluster, const FilesOfNodes& files,
                     const std::string& maxmemory) {
  const uint64_t wanted = base::parse_integer<uint64_t>(maxmemory).value_or(0);
  if (!check_maxmemory(options, wanted).ok()) return true;
  const uint64_t own = fitting_maxmemory(usable_memory(options));
  return std::ranges::any_of(files, [&](const auto& each) {
    const uint64_t fitting = fitting_maxmemory(each.second->usable_memory);
    return !cluster.is_witness(each.first) && fitting != 0 && fitting < own &&
           (wanted == 0 || fitting < wanted);
  });
}

// A node that is smaller than another one brings a maxmemory that the data does not fit.
bool shrinks_data_for_own_limit(Node& node, const FilesOfNodes& files,
                                const std::string& maxmemory) {
  const uint64_t wanted = base::parse_integer<uint64_t>(maxmemory).value_or(0);
  const uint64_t own = usable_memory(node.options().values());
  return wanted != 0 && own != 0 && wanted < node.used_bytes() &&
         std::ranges::any_of(files, [own](const auto& each) {
           return each.second->usable_memory == 0 || each.second->usable_memory > own;
         });
}

// Removing requirepass opens the cluster. That is meant only if the files of most voters have had
// the password in force, and none has one now. Anything less can be one forgotten or outdated line.
bool is_removed_on_purpose(Node& node, const ClusterView& cluster, const FilesOfNodes& files,
                           const PasswordHash& in_force) {
  const EditHistory history(system_string(node.keyspace(), kEditsKey));
  const size_t had_it = history.nodes_that_had(kOptionSettings, kPasswordOption,
                                               digest_of_setting(hex_of_password(in_force)));
  return had_it >= std::max<size_t>(cluster.voters() / 2 + 1, 2) &&
         std::ranges::all_of(cluster.membership().members, [&](const auto& each) {
           const auto told = files.find(each.id);
           return told != files.end() &&
                  !told->second->on_disk[kOptionSettings].contains(kPasswordOption);
         });
}

bool password_edit_waits(Node& node, const ClusterView& cluster, const FilesOfNodes& files,
                         const FileSettings& options) {
  const Users& users = node.access().users();
  const Requirepass in_force = users.password().current();
  const auto line = options.find(kPasswordOption);
  const Requirepass wanted =
      line == options.end() ? Requirepass() : password_of_hex(line->second.value);
  if (!users.password().in_log() || wanted == in_force) return false;
  if (!wanted.has_value()) return !is_removed_on_purpose(node, cluster, files, *in_force);
  return is_placeholder(*wanted) ||
         !why_no_first_login(node.options().values(), users, node.cluster_status().members).empty();
}

Risk risk_of_option(Node& node, const ClusterView& cluster, const FilesOfNodes& files,
                    const FileSettings& options, const std::string& name) {
  if (name == kPasswordOption)
    return password_edit_waits(node, cluster, files, options) ? Risk::kMustWait : Risk::kNone;
  if (is_membership_option(name)) return Risk::kNone;  // the leader refuses what cannot work
  const auto line = options.find(name);
  if (line == options.end()) {
    return brings_back_own_value(node, cluster, files, name) ? Risk::kMustWait : Risk::kNone;
  }
  const Option& option = *OptionTable::find(name);
  const bool confirmed = node.shared_options().has_clusters_value(name) &&
                         node.options().get(option) == line->second.value;
  if (confirmed) return Risk::kNone;
  const std::string& value = line->second.value;
  // A witness knows neither how much memory the keys take, nor how much they may take.
  if (name == "maxmemory" && !node.role().holds_data) return Risk::kNeedsMajority;
  if (name == "maxmemory" && outgrows_a_node(node.options().values(), cluster, files, value))
    return Risk::kMustWait;
  if (name == "maxmemory" && shrinks_data_for_own_limit(node, files, value))
    return Risk::kNeedsMajority;
  return stops_service(node, cluster, option, value) ? Risk::kNeedsMajority : Risk::kNone;
}

size_t voters_that_agree(Node& node, const ClusterView& cluster, const FilesOfNodes& files,
                         SettingKind kind, const FileSettings& settings, const std::string& name) {
  // The same rules mean a password at a node with requirepass, and none at the others.
  const bool has_requirepass = !node.options().values().requirepass.empty();
  const bool follows = kind == kUserSettings && settings.contains(name) &&
                       User::from_stored(settings.at(name).value).follows_requirepass();
  return static_cast<size_t>(std::ranges::count_if(files, [&](const auto& each) {
    const replication::Member* member = cluster.membership().find(each.first);
    return member != nullptr && member->voter &&
           digest_in(each.second->on_disk[kind], name) == digest_in(settings, name) &&
           (!follows || each.second->has_requirepass == has_requirepass);
  }));
}

// The files of a new, wiped or restored node are no edit, but its own values apply while it leads.
bool is_stray_own_value(Node& node, const ClusterView& cluster, const FilesOfNodes& files,
                        const std::string& name, const FileSetting& line) {
  const auto others = std::ranges::count_if(files, [&](const auto& each) {
    return digest_in(each.second->on_disk[kOptionSettings], name) != line.digest;
  });
  return others != 0 && 2 * others >= std::ssize(files) && !is_membership_option(name) &&
         !node.shared_options().has_clusters_value(name) &&
         (stops_service(node, cluster, *OptionTable::find(name), line.value) ||
          (name == "maxmemory" && shrinks_data_for_own_limit(node, files, line.value)));
}

}  // namespace

std::vector<std::string> edits_to_hold(Node& node, const ClusterView& cluster,
                                       const FilesOfNodes& files, SettingKind kind,
                                       const FileSettings& settings,
                                       const std::vector<std::string>& edited) {
  if (kind == kUserSettings && edited.empty()) return {};
  Risk of_file = Risk::kNone;
  if (kind == kUserSettings) {
    // All of them: `default off` without the user that is meant to replace it locks everybody out.
    const auto is_public = [&](const auto& name) {
      return brings_placeholder(node, settings, name);
    };
    if (std::ranges::any_of(edited, is_public)) return edited;
    const auto logs_in = [&](const auto& each) {
      return can_log_in(node.options().values(), each.second.value);
    };
    if (std::ranges::none_of(settings, logs_in)) of_file = Risk::kNeedsMajority;
    if (has_lost_its_users(node, settings, edited)) of_file = Risk::kNeedsSeveral;
  }
  std::vector<std::string> held;
  for (const std::string& name : edited) {
    const Risk risk = kind == kUserSettings ? risk_of_user(node, settings, name, of_file)
                                            : risk_of_option(node, cluster, files, settings, name);
    if (risk == Risk::kNone) continue;
    const size_t agreeing = voters_that_agree(node, cluster, files, kind, settings, name);
    const size_t needed =
        std::max<size_t>(cluster.voters() / 2 + 1, risk == Risk::kNeedsSeveral ? 2 : 1);
    if (risk == Risk::kMustWait || agreeing < needed) held.push_back(name);
  }
  if (kind == kOptionSettings) {
    for (const auto& [name, line] : settings) {
      if (std::ranges::count(edited, name) == 0 &&
          is_stray_own_value(node, cluster, files, name, line)) {
        held.push_back(name);
      }
    }
    return held;
  }
  if (held.empty()) return held;
  // A held user may be meant to replace the removed ones.
  for (const std::string& name : edited) {
    if (!settings.contains(name) && of_file == Risk::kNone) held.push_back(name);
  }
  return held;
}

}  // namespace kvorum::server
