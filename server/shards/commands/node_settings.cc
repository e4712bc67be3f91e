#include "server/shards/commands/node_settings.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/cluster/core/cluster.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/settings/edit_applier.h"
#include "server/cluster/settings/withdrawn_logins.h"
#include "server/engine/access/access.h"
#include "server/engine/access/safe_login.h"
#include "server/engine/access/user_comparison.h"
#include "server/engine/keys/eviction.h"
#include "server/engine/node.h"
#include "server/engine/option_changes.h"
#include "server/engine/options/membership_options.h"
#include "server/engine/script_numbers.h"
#include "server/engine/search/index_upkeep.h"
#include "server/engine/shared_options.h"
#include "server/shards/commands/copied_password.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/script_keys.h"
#include "storage/values/collection.h"

namespace kvorum::server {

namespace {

constexpr std::string_view kLeastReplicas = "min-replicas-to-write";

bool is_of_replication(const Option& option) {
  return is_membership_option(option.name) || option.name == kLeastReplicas;
}

bool is_alike_at_shards(const Option& option) {
  return is_shared(option) && option.section != "region" && option.section != "shard" &&
         option.name != kLeastReplicas;
}

std::string digest_of_all(const SettingValues& values) {
  constexpr size_t kDigits = 16;
  return digest_of_setting(pack_settings(values)).substr(0, kDigits);
}

class NodeSettings final : public OwnSettings {
 public:
  explicit NodeSettings(Node& node) : node_(node) {}

  ShardSettings read() override {
    return {users(password()), functions(), options(), replication()};
  }
  SettingDigests digests() override;
  absl::Status take(const ShardSettings& wanted, OldLogins logins) override;
  std::string read_indexes() override { return search::encode_search_settings(node_.keyspace()); }
  uint64_t digest_of_indexes() override {
    return node_.index_upkeep().digests().of_indexes(node_.keyspace());
  }
  absl::Status take_indexes(std::string_view wanted) override;
  std::optional<SettingValues> read_users() override;
  bool put_users(const SettingValues& wanted) override;
  bool has_withdrawn_login(std::string_view name, std::string_view rules) override {
    return revives_login(node_, cluster_of(node_).identity().node, name, rules);
  }
  bool old_password_overlaps() override {
    return node_.access().users().password().has_overlap() &&
           !node_.access().users().default_has_own_password();
  }
  void log_unsaved_password() override { copied_password_.log_unsaved_requirepass(); }
  void follow_new_password() override {
    copied_password_.follow_new_requirepass([this] { return members_share_password(); });
  }
  std::optional<std::string> find_weaker_user(const SettingValues& model) override;
  std::string missing_secret_error() override;
  bool members_agree() override {
    return has_one_password() || users({}) == users(requirepass_of("any"));
  }

 private:
  Requirepass password() const { return node_.access().users().password().current(); }
  bool has_one_password() const {
    return node_.access().users().password().in_log() || members_share_password();
  }
  Requirepass weakest_password() const { return has_one_password() ? password() : Requirepass(); }
  FilesOfNodes members() const;
  const storage::Entry* libraries() const {
    return node_.keyspace().find(storage::kSystemDatabase, storage::kFunctionsKey);
  }
  bool members_share_password() const;
  SettingValues users(const Requirepass& requirepass) const;
  SettingValues functions() const;
  SettingValues options() const;
  SettingValues replication() const;
  absl::Status check_logins(const SettingValues& wanted) const;
  void take_users(SettingValues wanted, OldLogins logins);
  void take_functions(const SettingValues& wanted);
  bool data_fits(const SettingValues& wanted) const;
  absl::Status take_options(const SettingValues& wanted);
  absl::Status take_replication(const SettingValues& wanted);

  Node& node_;
  CopiedPassword copied_password_{node_};
  // Users and libraries may be long, so they are hashed only when they have changed.
  std::tuple<uint64_t, Requirepass, storage::Stamp> hashed_;
  std::string users_digest_, functions_digest_;
};

// --- Reading.

// A member that is down counts with the files that it had, as it may return with them.
FilesOfNodes NodeSettings::members() const {
  Cluster& cluster = cluster_of(node_);
  const PeerFiles& told = cluster.file_edits().peer_files();
  FilesOfNodes all = told.linked();
  for (const replication::Member& member : cluster.membership().members) {
    if (const NodeFiles* files = told.last_of(member.id)) all[member.id] = files;
  }
  return all;
}

SettingValues NodeSettings::users(const Requirepass& requirepass) const {
  UserRules all = node_.access().users().all();
  std::string& rules = all[std::string(kDefaultUser)];
  rules = User::from_stored(rules).with_own_password(requirepass).stored_text();
  return all;
}

std::optional<SettingValues> NodeSettings::read_users() {
  if (!may_write_settings(node_) || !node_.access().users().known() || !members_agree())
    return std::nullopt;
  return users(password());
}

SettingValues NodeSettings::functions() const {
  SettingValues all;
  if (libraries() == nullptr) return all;
  const storage::Elements rows = libraries()->elements(node_.keyspace().hash_seed());
  for (auto place = rows.begin(); !place.at_end(); place.next())
    all.emplace(place.row().name, place.row().value);
  return all;
}

// What follows from memory-limit is not among them, so shards may have machines of different sizes.
SettingValues NodeSettings::options() const {
  SettingValues all;
  for (const Option& option : OptionTable::options()) {
    if (!is_alike_at_shards(option)) continue;
    const std::string value = node_.options().get(option);
    const bool pinned = node_.shared_options().has_clusters_value(option.name) &&
                        value != OptionTable::default_value(option);
    if (pinned || !node_.options().is_default(option)) all.emplace(option.name, value);
  }
  // With `auto` it depends on each shard's data, and moved keys need the same.
  all[std::string(kScriptNumbers)] = script_numbers(node_.tasks());
  return all;
}

SettingValues NodeSettings::replication() const {
  SettingValues all;
  if (node_.cluster_status().members == 1) return all;
  for (const Option& option : OptionTable::options()) {
    if (is_of_replication(option)) all.emplace(option.name, node_.options().get(option));
  }
  return all;
}

SettingDigests NodeSettings::digests() {
  const Requirepass weakest = weakest_password();
  const std::tuple now(node_.access().users().revision(), weakest,
                       libraries() == nullptr ? storage::Stamp() : libraries()->stamp());
  if (std::exchange(hashed_, now) != now) {
    users_digest_ = digest_of_all(users(weakest));
    functions_digest_ = digest_of_all(functions());
  }
  const SettingValues of_members = replication();
  const uint64_t of_dictionaries = node_.index_upkeep().digests().of_dictionaries(node_.keyspace());
  return {users_digest_, functions_digest_, digest_of_all(options()),
          of_members.empty() ? "" : digest_of_all(of_members),
          base::concat(digest_of_indexes() ^ of_dictionaries)};
}

std::optional<std::string> NodeSettings::find_weaker_user(const SettingValues& model) {
  return server::find_weaker_user(users(weakest_password()), model, all_commands());
}

// Whether the members' own options agree.
bool NodeSettings::members_share_password() const {
  const FilesOfNodes all = members();
  const NodeFiles& own = *all.at(cluster_of(node_).identity().node);
  return std::ranges::all_of(all, [&](const auto& each) {
    const NodeFiles& theirs = *each.second;
    return theirs.has_requirepass == own.has_requirepass &&
           (theirs.password_mark == 0 || theirs.password_mark == own.password_mark);
  });
}

std::string NodeSettings::missing_secret_error() {
  for (const auto& [id, files] : members()) {
    if (files->lacks_shard_secret)
      return base::concat("its node ", id.value(), " has no shard-secret");
  }
  return {};
}

// --- Changing.

absl::Status NodeSettings::take(const ShardSettings& wanted, OldLogins logins) {
  if (!may_write_settings(node_)) return absl::UnavailableError("its leader cannot write its log");
  absl::Status status = take_replication(wanted.replication);
  if (absl::IsUnavailable(status)) return status;
  if (absl::Status kept = check_logins(wanted.users); kept.ok()) {
    take_users(wanted.users, logins);
  } else {
    status = std::move(kept);
  }
  take_functions(wanted.functions);
  status.Update(take_options(wanted.options));
  node_.access().refresh();
  node_.keys().changes().seal();
  return status.ok() ? status : absl::OutOfRangeError(status.message());
}

absl::Status NodeSettings::take_indexes(std::string_view wanted) {
  if (!may_write_settings(node_)) return absl::UnavailableError("its leader cannot write its log");
  const bool may_have_indexes = node_.cluster_status().version >= storage::kSearchOptionsVersion;
  KeyChanges& changes = node_.keys().changes();
  bool differs = false;
  const bool is_readable =
      search::take_search_settings(node_.keyspace(), wanted, [&](const storage::Effect& effect) {
        differs = true;
        if (!may_have_indexes) return;
        changes.apply_here(effect);
        changes.seal();
      });
  if (!is_readable) return absl::InvalidArgumentError("it cannot read the indexes");
  return may_have_indexes || !differs
             ? absl::OkStatus()
             : absl::FailedPreconditionError("its format has no indexes: see MEMBER UPGRADE");
}

bool NodeSettings::put_users(const SettingValues& wanted) {
  if (!check_logins(wanted).ok()) return false;
  take_users(wanted, OldLogins::kStay);
  return true;
}

// Other users lack a password only if somebody has said `nopass`. The default user also does where
// requirepass was forgotten, and that must not open the other shards.
absl::Status NodeSettings::check_logins(const SettingValues& wanted) const {
  const std::string why = why_no_first_login(node_.options().values(), node_.access().users(),
                                             node_.cluster_status().members);
  if (!why.empty() && wanted != users(password()))
    return absl::FailedPreconditionError(base::concat("it keeps its users: ", why));
  const auto theirs = wanted.find(kDefaultUser);
  if (theirs == wanted.end() || !lets_more_in(users(password()).at(theirs->first), theirs->second))
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      "it keeps its users, as 'default' would need no password: to allow that, send it ACL "
      "SETUSER");
}

void NodeSettings::take_users(SettingValues wanted, OldLogins logins) {
  const bool shared = has_one_password();
  const SettingValues before = users(weakest_password()), given = wanted;
  if (shared && wanted == before) return;
  // So that a later change of requirepass still has its effect.
  std::string& rules = wanted[std::string(kDefaultUser)];
  User following = User::from_stored(rules);
  if (shared) following.follow_if_same(password());
  if (following.with_own_password(password()).stored_text() == rules)
    rules = following.stored_text();
  std::vector<std::string> names;
  for (const auto& [name, old_rules] : before) names.push_back(name);
  const LoginsOfUsers old_logins = logins_of_users(node_, names);
  Users& own = node_.access().users();
  own.replace_all(wanted);
  for (const auto& [name, old_rules] : before) {
    const auto now = given.find(name);
    if (now == given.end() || now->second == old_rules) continue;
    // The CLIENT KILL that follows `off` reaches only the shard that it is sent to.
    const bool turned_off =
        User::from_stored(old_rules).enabled() && !User::from_stored(now->second).enabled();
    if (logins == OldLogins::kEnd || turned_off || lets_more_in(now->second, old_rules))
      own.end_logins(name);
  }
  copied_password_.note(before.at(std::string(kDefaultUser)), rules);
  node_.access().refresh();
  // Otherwise a later edit of this shard's files would bring the old logins back, at all shards.
  note_withdrawn_logins(node_, old_logins);
}

void NodeSettings::take_functions(const SettingValues& wanted) {
  if (wanted == functions()) return;
  KeyChanges& changes = node_.keys().changes();
  changes.set_system_key(storage::kFunctionsKey, {});
  for (const auto& [name, code] : wanted) {
    std::string rows;
    storage::begin_put(rows);
    storage::append_row({.name = name, .value = code}, storage::RowTail::kValue, rows);
    changes.apply_here({.kind = storage::EffectKind::kChange,
                        .database = storage::kSystemDatabase,
                        .type = storage::ValueType::kHash,
                        .raw = true,
                        .key = storage::kFunctionsKey,
                        .value = rows});
  }
}

bool NodeSettings::data_fits(const SettingValues& wanted) const {
  const auto value_of = [&](std::string_view name) {
    const auto theirs = wanted.find(name);
    return theirs != wanted.end() ? theirs->second
                                  : node_.options().own_default(*OptionTable::find(name));
  };
  const uint64_t limit = base::parse_integer<uint64_t>(value_of("maxmemory")).value_or(0);
  if (limit == 0 || node_.eviction().used_bytes() <= limit) return true;
  // A full shard is a little above its own limit.
  const Options& own = node_.options().values();
  return own.maxmemory != 0 && limit >= own.maxmemory &&
         (own.maxmemory_policy.starts_with("allkeys-") ||
          value_of("maxmemory-policy") == own.maxmemory_policy);
}

absl::Status NodeSettings::take_options(const SettingValues& wanted) {
  SharedOptions& shared = node_.shared_options();
  const SettingValues present = options();
  const bool fits = data_fits(wanted);
  absl::Status status;
  if (!fits)
    status = absl::InvalidArgumentError(
        "its data exceeds that maxmemory: to apply it anyway, send it CONFIG SET");
  for (const Option& option : OptionTable::options()) {
    const std::string name(option.name);
    if (!fits && (name == "maxmemory" || name == "maxmemory-policy")) continue;
    const auto theirs = wanted.find(name), ours = present.find(name);
    if (theirs == wanted.end()) {
      if (ours == present.end()) continue;
      shared.change({{name, std::string(kOwnValue)}});
      // The node's files have a value too.
      if (!node_.options().is_default(option))
        shared.change({{name, node_.options().own_default(option)}});
    } else if (name == kScriptNumbers && *ours != *theirs &&
               node_.keyspace().keys_of_clients() != 0) {
      status.Update(absl::InvalidArgumentError(
          "its data has other script-numbers, which only CONFIG SET changes"));
    } else if (name == kScriptNumbers && node_.options().is_default(option)) {
      if (*ours != *theirs) node_.keys().changes().set_system_key(name, theirs->second);
    } else if (is_alike_at_shards(option) && (ours == present.end() || *ours != *theirs)) {
      const std::string_view words[] = {"CONFIG", "SET", name, theirs->second};
      const OptionChanges changes =
          read_option_changes(node_.options(), words, OptionScope::kOnlyShared);
      if (changes.error.empty()) {
        shared.change(changes.shared);
      } else {
        status.Update(
            absl::InvalidArgumentError(changes.error.substr(changes.error.find(' ') + 1)));
      }
    }
  }
  return status;
}

absl::Status NodeSettings::take_replication(const SettingValues& wanted) {
  Cluster& cluster = cluster_of(node_);
  SettingValues changes;
  absl::Status status;
  for (const auto& [name, value] : replication()) {
    const auto theirs = wanted.find(name);
    if (theirs == wanted.end() || theirs->second == value) continue;
    if (name == kLeastReplicas && base::parse_integer<size_t>(theirs->second) >= cluster.voters()) {
      status = absl::InvalidArgumentError("it has too few voters for min-replicas-to-write");
    } else {
      changes.insert(*theirs);
    }
  }
  const absl::Status changed = cluster.file_edits().change_options(changes);
  return changed.ok() ? status : changed;
}

}  // namespace

std::shared_ptr<OwnSettings> settings_of_node(Node& node) {
  return std::make_shared<NodeSettings>(node);
}

}  // namespace kvorum::server
