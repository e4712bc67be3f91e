#include "server/cluster/settings/edit_applier.h"

#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/cluster/members/membership_change.h"
#include "server/cluster/settings/file_settings.h"
#include "server/engine/access/access.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/node.h"
#include "server/engine/options/membership_options.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/shared_options.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::server {
namespace {

// A string in the system database: for each setting its last edits, newest first, and who has
// reported them.
constexpr std::string_view kEditsKey = "edits";

std::optional<std::string_view> setting_in(const SettingValues& settings, std::string_view name) {
  const auto found = settings.find(name);
  return found == settings.end() ? std::nullopt : std::optional<std::string_view>(found->second);
}

class EditApplier {
 public:
  EditApplier(Node& node, const ClusterView& cluster, const ProposeMembership& propose,
              storage::NodeId from, const peer::Edits& edits, SettingValues before,
              SettingValues values)
      : node_(node),
        cluster_(cluster),
        propose_(propose),
        from_(from),
        edits_(edits),
        before_(std::move(before)),
        values_(std::move(values)) {}

  std::optional<peer::Edited> run();

 private:
  bool is_member() const { return node_.cluster_interface().storage().has_peers(); }
  std::string row_name(std::string_view name) const {
    return base::concat(edits_.of_users ? "user " : "option ", name);
  }
  bool note_report(const std::string& name);
  void note_file_is_current();
  // False: not now.
  bool change_users();
  bool change_options();
  bool change_membership(const OptionTable& wanted);

  Node& node_;
  const ClusterView& cluster_;
  const ProposeMembership& propose_;
  const storage::NodeId from_;
  const peer::Edits& edits_;
  const SettingValues before_, values_;
  SettingValues stored_reports_, reports_;  // of kEditsKey
  std::vector<std::string> fresh_, repeated_;
  std::string refusal_;
};

std::optional<peer::Edited> EditApplier::run() {
  reports_ = stored_reports_ =
      unpack_settings(system_string(node_.keyspace(), kEditsKey)).value_or(SettingValues());
  for (std::string& name : edited_names(before_, values_)) {
    std::vector<std::string>& names = note_report(name) ? fresh_ : repeated_;
    names.push_back(std::move(name));
  }
  if (!edits_.only_note && !(edits_.of_users ? change_users() : change_options())) {
    return std::nullopt;
  }
  if (edits_.only_note) note_file_is_current();
  const bool stores =
      edits_.only_note ? reports_ != stored_reports_ : node_.log().record_open() || is_member();
  if (cluster_.version() >= peer::Edits::kSince && stores) {
    const std::string bytes = pack_settings(reports_);
    node_.keys().change({.kind = storage::EffectKind::kSet,
                         .database = storage::kSystemDatabase,
                         .key = kEditsKey,
                         .value = bytes});
  }
  node_.access().refresh();
  node_.keys().changes().seal();
  std::string outcome = fresh_.empty() ? "nothing new" : "applied: " + list_of_names(fresh_);
  if (!repeated_.empty()) outcome += "; applied earlier: " + list_of_names(repeated_);
  return peer::Edited{edits_.serial, node_.log().last(), outcome + refusal_};
}

// True if the edit is new. It is not if another node has brought the same value, later than any
// value that this node is known to have read.
bool EditApplier::note_report(const std::string& name) {
  constexpr size_t kKeptEdits = 8;
  constexpr std::string_view kAbsent = "-";
  const auto value = setting_in(values_, name);
  const std::string target = value.has_value() ? digest_of_setting(*value) : std::string(kAbsent);
  const std::string node = base::concat(" ", from_.value(), ":");
  const std::string report = base::concat(node, edits_.serial, ";");
  std::string& row = reports_[row_name(name)];
  size_t at = 0;
  for (const std::string_view line : base::split(row, "\n")) {
    if (line.starts_with(target) && line.find(report) != std::string_view::npos) return false;
    if (line.find(node) != std::string_view::npos ||
        line.starts_with(setting_in(before_, name).value_or(kAbsent))) {
      break;
    }
    if (line.starts_with(target)) {
      row.insert(at + line.size(), report);
      return false;
    }
    at += line.size() + 1;
  }
  row.insert(0, base::concat(target, report, row.empty() ? "" : "\n"));
  if (base::split(row, "\n").size() > kKeptEdits) row.resize(row.rfind('\n'));
  return true;
}

// The node's file has caught up with all edits so far, so its next edit repeats none of them.
void EditApplier::note_file_is_current() {
  const std::string node = base::concat(" ", from_.value(), ":");
  for (auto& [name, row] : reports_) {
    const size_t end_of_newest = std::min(row.find('\n'), row.size());
    if (name.starts_with(row_name("")) && !row.empty() && row.find(node) > end_of_newest) {
      row.insert(end_of_newest, base::concat(node, edits_.serial, ";"));
    }
  }
}

bool EditApplier::change_users() {
  Users& users = node_.access().users();
  const UserRules present = users.all();
  std::vector<std::string> names = fresh_;
  // The node's other users have held only there, and would be lost when the log gets its first.
  const bool seeds = !users.in_log() && !users.in_files();
  if (seeds) names = edited_names({}, values_);
  std::erase_if(names, [&](const std::string& name) {
    return setting_in(present, name) == setting_in(values_, name);
  });
  if (cluster_.version() < storage::kUsersVersion || !node_.region_status().writes_users) {
    return names.empty();
  }
  if (seeds && !names.empty()) {
    users.seed(values_);
    return true;
  }
  for (const std::string& name : names) {
    if (const auto rules = setting_in(values_, name)) {
      users.put(name, *rules);
    } else {
      users.remove(name);
    }
  }
  return true;
}

bool EditApplier::change_options() {
  const bool member = is_member();
  if (member && cluster_.version() < storage::kMembershipOptionsVersion) return false;
  OptionTable wanted = node_.options();
  OptionValues shared;
  for (const std::string& name : fresh_) {
    const Option* option = OptionTable::find(name);
    const auto value = setting_in(values_, name);
    if (option == nullptr ||
        !wanted.set(*option, value.value_or(OptionTable::default_value(*option))).ok()) {
      return false;  // a later build knows it
    }
    const bool logged =
        node_.cluster_status().members > 1 || node_.shared_options().has_clusters_value(name);
    if (is_shared(*option) && logged) shared[name] = value.value_or(kOwnValue);
  }
  if (member && !change_membership(wanted)) return false;
  if (!shared.empty()) node_.shared_options().change(shared);
  return true;
}

// A membership is a record of its own. The rest follows when that is committed.
bool EditApplier::change_membership(const OptionTable& wanted) {
  const auto changed = with_options(cluster_.replica(), wanted.values());
  if (!changed.ok()) {
    for (const std::string& name : fresh_) {
      if (is_membership_option(name)) reports_[row_name(name)] = stored_reports_[row_name(name)];
    }
    std::erase_if(fresh_, is_membership_option);
    refusal_ = base::concat("; refused: ", changed.status().message());
    return true;
  }
  if (*changed == cluster_.membership()) return true;
  propose_(*changed);
  return false;
}

}  // namespace

std::optional<peer::Edited> apply_edits(Node& node, const ClusterView& cluster,
                                        const ProposeMembership& propose, storage::NodeId from,
                                        const peer::Edits& edits) {
  if (!node.tasks().may_write({}) || node.log().record_open() ||
      node.cluster_status().membership_busy || cluster.membership().find(from) == nullptr) {
    return std::nullopt;
  }
  auto before = unpack_settings(edits.digests_before);
  auto values = edits.of_users ? unpack_users(edits.values) : unpack_settings(edits.values);
  if (!before.has_value() || !values.has_value()) return std::nullopt;
  return EditApplier(node, cluster, propose, from, edits, *std::move(before), *std::move(values))
      .run();
}

}  // namespace kvorum::server
