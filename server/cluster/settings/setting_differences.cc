#include "server/cluster/settings/setting_differences.h"

#include <algorithm>
#include <memory>

#include "server/cluster/settings/edit_history.h"
#include "server/engine/access/access.h"
#include "server/engine/access/password.h"
#include "server/engine/node.h"
#include "server/engine/options/membership_options.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/shared_options.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::server {
namespace {

struct FileComparison {
  void compare_options();
  void compare_password();
  void compare_users();
  // Whether the last edit has brought this value, or some node's files have it.
  bool comes_from_files(SettingKind kind, std::string_view name, std::string_view digest) const {
    return history.newest(kind, name) == digest ||
           (digest != kNoSetting && std::ranges::any_of(files, [&](const auto& each) {
              return digest_in(each.second->on_disk[kind], name) == digest;
            }));
  }
  void add(SettingKind kind, std::string_view name, std::string_view source, bool mentioned) {
    found.push_back({kind, std::string(name), source, mentioned || source == "files"});
  }

  Node& node;
  const ClusterView& cluster;
  const ByKind<FileSettings>& own;
  const FilesOfNodes& files;
  const EditHistory history;
  std::vector<SettingDifference> found = {};
};

void FileComparison::compare_options() {
  const bool member = node.cluster_interface().storage().has_peers();
  const auto leader = cluster.leads() ? files.end() : files.find(cluster.leader());
  for (const Option& option : OptionTable::options()) {
    const bool logged =
        is_membership_option(option.name)
            ? member
            : is_shared(option) && node.shared_options().has_clusters_value(option.name);
    if (!logged && (!is_shared(option) || node.cluster_status().members == 1)) continue;
    const std::string usual = digest_of_setting(node.options().own_default(option));
    const auto or_default = [&](std::string_view digest) {
      return digest == kNoSetting ? usual : std::string(digest);
    };
    // Until the log has an option, the leader's own value applies.
    const std::string in_force =
        logged || leader == files.end()
            ? digest_of_setting(node.options().get(option))
            : or_default(digest_in(leader->second->own_options, option.name));
    if (in_force == or_default(digest_in(own[kOptionSettings], option.name))) continue;
    const bool unset = in_force == usual && !node.shared_options().has_clusters_value(option.name);
    add(kOptionSettings, option.name,
        comes_from_files(kOptionSettings, option.name, in_force) ? "files"
        : unset                                                  ? "default"
                                                                 : "command",
        own[kOptionSettings].contains(option.name));
  }
}

void FileComparison::compare_password() {
  const std::string& password = node.options().values().requirepass;
  const std::shared_ptr<Account> account = node.access().users().find(kDefaultUser);
  if (account == nullptr) return;
  const User& user = account->user();
  const Requirepass in_force = node.access().users().password().current();
  const bool password_is_from_files =
      in_force.has_value() && comes_from_files(kOptionSettings, kPasswordOption,
                                               digest_of_setting(hex_of_password(*in_force)));
  if (password.empty()) {
    if (in_force.has_value()) {
      if (user.enabled() && user.follows_requirepass())
        add(kOptionSettings, "requirepass", password_is_from_files ? "files" : "command", false);
      return;
    }
    const auto has_one = [](const auto& each) { return each.second->has_requirepass; };
    if (user.enabled() && user.follows_requirepass() && files.size() > 1 &&
        std::ranges::any_of(files, has_one)) {
      add(kOptionSettings, "requirepass", "default", true);
    }
    return;
  }
  if (user.needs_password(in_force) &&
      user.accepts({Evidence::kPassword, hash_password(password)}, in_force))
    return;
  const bool from_files = user.follows_requirepass()
                              ? password_is_from_files
                              : comes_from_files(kUserSettings, kDefaultUser,
                                                 digest_of_setting(account->stored_rules()));
  add(kOptionSettings, "requirepass", from_files ? "files" : "command", true);
}

void FileComparison::compare_users() {
  const Options& options = node.options().values();
  const auto with_password = [&](std::string_view rules) {
    return User::from_stored(rules)
        .with_own_password(node.access().users().password().current())
        .stored_text();
  };
  const auto source_of = [&](const std::string& name, std::string_view digest) {
    return comes_from_files(kUserSettings, name, digest) ? "files" : "command";
  };
  // An aclfile lists all users. Lines of the configuration speak only of those that they name.
  const bool lists_all = !options.aclfile.empty();
  Users& users = node.access().users();
  UserRules present = users.all();
  for (const auto& [name, line] : own[kUserSettings]) {
    const auto user = present.extract(name);
    if (user.empty()) {
      add(kUserSettings, name, users.in_log() ? source_of(name, kNoSetting) : "default", true);
    } else if (user.mapped() != line.value &&
               with_password(user.mapped()) != with_password(line.value)) {
      add(kUserSettings, name, source_of(name, digest_of_setting(user.mapped())),
          lists_all || !line.written.empty());
    }
  }
  for (const auto& [name, rules] : present) {
    const bool seeded = users.find(name)->id() == 0;  // from the files of the first leader
    add(kUserSettings, name, seeded ? "files" : source_of(name, digest_of_setting(rules)),
        lists_all);
  }
  // After ACL LOAD at one node, the others usually have the same file without having started on it.
  const auto self = files.find(cluster.identity().node);
  std::erase_if(found, [&](const SettingDifference& each) {
    if (each.kind != kUserSettings || self == files.end()) return false;
    const std::shared_ptr<Account> account = users.find(each.name);
    return digest_in(self->second->on_disk[kUserSettings], each.name) ==
           (account == nullptr ? std::string(kNoSetting)
                               : digest_of_setting(account->stored_rules()));
  });
}

}  // namespace

std::vector<SettingDifference> find_differences(Node& node, const ClusterView& cluster,
                                                const ByKind<FileSettings>& own,
                                                const FilesOfNodes& files) {
  FileComparison comparison{node, cluster, own, files,
                            EditHistory(system_string(node.keyspace(), kEditsKey))};
  comparison.compare_options();
  comparison.compare_password();
  comparison.compare_users();
  return std::move(comparison.found);
}

}  // namespace kvorum::server
