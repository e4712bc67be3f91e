#include "server/engine/shared_options.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/access/login_change.h"
#include "server/engine/access/safe_login.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/membership_options.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/persistence/persistence.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {

namespace {

OptionValues decode_options(std::string_view text) {
  OptionValues values;
  for (const std::string_view line : base::split(text, "\n")) {
    const size_t blank = line.find(' ');
    if (blank != std::string_view::npos)
      values.emplace(line.substr(0, blank), line.substr(blank + 1));
  }
  return values;
}

std::string encode_options(const OptionValues& values) {
  std::string text;
  for (const auto& [name, value] : values) text += base::concat(name, " ", value, "\n");
  return text;
}

// Null if this build does not know the name or the value: a later build may have written them.
const Option* usable_option(std::string_view name, std::string_view value) {
  const Option* option = OptionTable::find(name);
  if (option == nullptr || option->name != name || !config_set_reaches_all_nodes(*option))
    return nullptr;
  return OptionTable().set(*option, value).ok() ? option : nullptr;
}

bool is_standalone(Node& node) {
  return node.cluster_status().started && !node.cluster_interface().storage().has_peers();
}

// Such a command becomes a membership record, which can hold nothing else.
bool sets_membership(Node& node, const Session& session, resp::Arguments arguments) {
  for (size_t i = 2; i < arguments.size(); i += 2) {
    if (!is_membership_option(base::lower(arguments[i]))) return false;
  }
  return !is_standalone(node) && !session.multi.open && !session.inside.any();
}

std::string why_member_cannot_set(Node& node, std::string_view name) {
  if (!is_membership_option(name)) return config_set_failure(name, "can't set immutable config");
  if (!node.cluster_status().serves()) return node.cluster_interface().why_not_serving();
  return config_set_failure(name, "it needs a command of its own, outside of a transaction");
}

// A standalone node can set the options that describe its cluster, so that it can grow. They have
// to fit together, as at a start.
std::string refusal_of_cluster_options(Node& node, resp::Arguments arguments) {
  std::optional<OptionTable> wanted;
  for (size_t i = 2; i + 1 < arguments.size(); i += 2) {
    const std::string name = base::lower(arguments[i]);
    const bool finds_cluster = name == "cluster-id" || name == "cluster-secret" || name == "peers";
    if (!finds_cluster && !is_membership_option(name)) continue;
    if (!wanted.has_value()) wanted = node.options();
    const Option& option = *OptionTable::find(name);
    const bool same = wanted->set(option, arguments[i + 1]).ok() &&
                      wanted->get(option) == node.options().get(option);
    if (same || is_standalone(node)) continue;
    if (name == "peers" && node.cluster_status().started) {
      // With only itself in the list, a node that has lost its disk would start as a standalone
      // one. A declared list has to be able to undo a growth.
      const size_t fewest = node.options().values().members_follow_peers ? 1 : 2;
      if (base::split(arguments[i + 1], " ,").size() >= fewest) continue;
      return config_set_failure(name, "a member has to list itself and at least one other node");
    }
    if (name != "cluster-secret") return why_member_cannot_set(node, name);
    if (arguments[i + 1].empty()) return config_set_failure(name, "a member cannot remove it");
  }
  const auto problem = wanted.has_value() ? check_cluster_options(wanted->values()) : std::nullopt;
  // A member's write quorum goes by the voters, not by its `peers`.
  if (!problem || (problem->option == "write-quorum" && !is_standalone(node))) return {};
  return config_set_failure(problem->option, problem->text);
}

// Refuses a placeholder, and a first password without a secret. A previous secret may be a
// placeholder: that is how one is replaced without an outage.
std::string refusal_of_login(Node& node, resp::Arguments arguments) {
  Options wanted;
  wanted.cluster_secret = node.options().values().cluster_secret;
  wanted.cluster_previous_secret = node.options().values().cluster_previous_secret;
  for (size_t i = 2; i + 1 < arguments.size(); i += 2) {
    const std::string name = base::lower(arguments[i]);
    const std::string_view value = arguments[i + 1];
    if (name == "cluster-previous-secret") wanted.cluster_previous_secret = value;
    if (name == "cluster-secret") wanted.cluster_secret = value;
    const bool guards = name == "requirepass" || name == "cluster-secret" ||
                        name == "region-secret" || name == "shard-secret";
    if (guards && is_placeholder(value) && value != node.options().get(*OptionTable::find(name)))
      return config_set_failure(name, why_placeholder("the value"));
  }
  if (!read_login_change(arguments).password.has_value()) return {};
  // Before it has started, a node does not know its members.
  const ClusterStatus& cluster = node.cluster_status();
  const size_t members = cluster.started ? cluster.members : node.options().values().peers.size();
  const std::string why = why_no_first_login(wanted, node.access().users(), members);
  return why.empty() ? why : config_set_failure("requirepass", why);
}

// A leader of an older release would answer OK, and set nothing.
std::string refusal_of_module_options(Node& node, resp::Arguments arguments) {
  const ClusterStatus& cluster = node.cluster_status();
  if (cluster.members <= 1 || cluster.version >= storage::kModuleOptionsVersion) return {};
  for (size_t i = 2; i < arguments.size(); i += 2) {
    const Option* option = OptionTable::find(arguments[i]);
    if (option == nullptr || option->section != "modules") continue;
    return config_set_failure(
        option->name, base::concat("it needs format version ", storage::kModuleOptionsVersion,
                                   ": upgrade all nodes, and send MEMBER UPGRADE"));
  }
  return {};
}

bool changes_cluster_login(Node& node, resp::Arguments arguments) {
  const LoginChange change = read_login_change(arguments);
  Users& users = node.access().users();
  if (!change.sets_password) return change.overlap_s.has_value() && users.password().in_log();
  return change.by_hash || users.password().is_shared() || users.default_has_own_password();
}

bool keeps_addresses(const Options& present, const Options& wanted) {
  const auto is_kept = [&](std::string_view address) {
    return std::ranges::any_of(wanted.bind, [&](std::string_view each) {
      const std::string_view old = address.substr(address.starts_with('-')),
                             now = each.substr(each.starts_with('-'));
      const bool is_ipv6 = old.find(':') != std::string_view::npos;
      return now == old || now == (is_ipv6 ? "::*" : "*") || now == (is_ipv6 ? "::" : "0.0.0.0");
    });
  };
  return std::ranges::all_of(present.bind, is_kept);
}

// Returns the error. Except for ports and addresses, an option counts also if it keeps its value:
// that is how Redis is told to read its certificates again.
std::string apply_to_sockets(Node& node, const OptionValues& changes) {
  std::string_view first;
  for (const auto& [name, value] : changes) {
    const Option& option = *OptionTable::find(name);
    if ((name.ends_with("port") || name == "bind") && value == node.options().get(option)) continue;
    if (first.empty() && concerns_sockets(option)) first = name;
  }
  if (first.empty()) return {};
  OptionTable wanted = node.options();
  set_options(wanted, changes);
  // Present connections would stay, so the quorum would end only at some later reconnection.
  if (node.cluster_status().voters > 1 &&
      !keeps_addresses(node.options().values(), wanted.values())) {
    return config_set_failure("bind",
                              "a member of a cluster can only add addresses while it runs, as its "
                              "peers may use any of them; to remove one, restart the node");
  }
  const absl::Status status = node.host().change_sockets(wanted.values());
  return status.ok() ? "" : config_set_failure(first, base::view(status.message()));
}

bool concerns_oom_score(const OptionValues& changes) {
  return changes.contains("oom-score-adj") || changes.contains("oom-score-adj-values");
}

absl::Status apply_oom_score(Node& node, const OptionValues& changes) {
  OptionTable wanted = node.options();
  set_options(wanted, changes);
  return node.host().change_oom_score(wanted.values());
}

void restore_oom_score(Node& node) {
  node.host().change_oom_score(node.options().values()).IgnoreError();
}

// The only way to ask the kernel is to set the score, so this sets it and puts it back.
bool is_oom_score_refused(Node& node, const OptionValues& changes) {
  if (!concerns_oom_score(changes)) return false;
  if (!apply_oom_score(node, changes).ok()) return true;
  restore_oom_score(node);
  return false;
}

// Returns the error; then nothing has changed.
std::string apply_to_host(Node& node, const OptionValues& changes) {
  if (!concerns_oom_score(changes)) return apply_to_sockets(node, changes);
  const absl::Status status = apply_oom_score(node, changes);
  if (!status.ok()) return config_set_failure("oom-score-adj", base::view(status.message()));
  std::string error = apply_to_sockets(node, changes);
  if (!error.empty()) restore_oom_score(node);
  return error;
}

void put_in_force(Node& node, const OptionValues& values) {
  set_options(node.options(), values);
  node.options_changed();
}

}  // namespace

const Command& SharedOptions::row_for(const Session& session, resp::Arguments arguments) {
  using namespace command_flag;
  const Command& row = *find_subcommand(*node_.commands().find("config"), "set");
  // Without kAdmin, as its record tells whether it was executed: it may be sent to the next leader.
  // A membership record does not tell that, and kOfMembers prevents a second attempt.
  constexpr uint64_t kWriting = kWrite | kSetsOptions | kNoScript | kSkipMonitor;
  if (sets_membership(node_, session, arguments)) {
    membership_row_ = row;
    membership_row_.flags = kWriting | kOfMembers;
    membership_row_.kind = Kind::kWrite;
    return membership_row_;
  }
  const OptionScope scope =
      session.proxy.client != nullptr ? OptionScope::kOnlyShared : OptionScope::kBoth;
  // After a mistake there are no changes, so the client's own node answers with the error.
  if (!refusal_of(arguments).empty()) return row;
  const OptionChanges changes = read_option_changes(node_.options(), arguments, scope);
  // A follower sets its score after the leader's OK, which is too late to report a refusal.
  if (!is_logged(changes, arguments) || is_oom_score_refused(node_, changes.own)) return row;
  writing_row_ = row;
  writing_row_.flags = kWriting;
  writing_row_.kind = Kind::kWrite;
  return writing_row_;
}

std::string SharedOptions::refusal_of(resp::Arguments arguments) const {
  if (std::string error = refusal_of_cluster_options(node_, arguments); !error.empty())
    return error;
  if (std::string error = refusal_of_login(node_, arguments); !error.empty()) return error;
  if (std::string error = refusal_of_module_options(node_, arguments); !error.empty()) return error;
  // It acts at this node, and the other options may go to the leader.
  for (size_t i = 2; arguments.size() > 4 && i < arguments.size(); i += 2) {
    if (is_word(arguments[i], "keep-lsn"))
      return config_set_failure("keep-lsn", "set it in a CONFIG SET without other options");
  }
  const ClusterStatus& cluster = node_.cluster_status();
  if (cluster.serves()) return {};
  // Only this node's value would change, and the log may have another, or be about to replace it.
  const OptionChanges changes = read_option_changes(node_.options(), arguments, OptionScope::kBoth);
  const bool is_shared_with_peers =
      node_.cluster_interface().storage().has_peers() &&
      (read_login_change(arguments).sets_password || !changes.shared.empty());
  if (is_shared_with_peers || (cluster.started && is_logged(changes, arguments)))
    return node_.cluster_interface().why_not_serving();
  return {};
}

bool SharedOptions::is_logged(const OptionChanges& changes, resp::Arguments arguments) const {
  if (changes.error.empty() && changes_cluster_login(node_, arguments)) return true;
  return std::ranges::any_of(changes.shared,
                             [&](const auto& each) { return goes_into_log(each.first); });
}

bool SharedOptions::goes_into_log(std::string_view name) const {
  // A standalone node has values in its log if it was restored from a cluster, or is what is left
  // of one. They would win over a value that is not logged.
  return has_clusters_value(name) || node_.cluster_status().members > 1;
}

void SharedOptions::change(const OptionValues& changes) {
  OptionValues values = decode_options(stored_);
  for (const auto& [name, value] : changes) {
    if (value == kOwnValue) {
      values.erase(name);
    } else {
      values[name] = value;
    }
  }
  // The key stays when it is empty: a delete that a deposed leader made could be merged later.
  const std::string text = encode_options(values);
  node_.keys().change({.kind = storage::EffectKind::kSet,
                       .database = storage::kSystemDatabase,
                       .key = kOptionsKey,
                       .value = text});
  refresh();
}

void SharedOptions::share_own_values() {
  OptionValues values;
  for (const auto& [name, value] : own_values()) {
    const Option& option = *OptionTable::find(name);
    if (config_set_reaches_all_nodes(option) && !node_.options().is_default(option))
      values.emplace(name, value);
  }
  if (values.empty()) return;
  change(values);
  node_.keys().changes().seal();
}

std::string SharedOptions::set_own(const OptionValues& changes) {
  // keep-lsn acts once and keeps no value, or CONFIG REWRITE would make each start repeat it.
  OptionValues lasting = changes;
  if (const auto asked = lasting.extract("keep-lsn"); !asked.empty() && asked.mapped() != "0") {
    const storage::Lsn lsn{base::parse_integer<uint64_t>(asked.mapped()).value_or(0)};
    if (node_.options().values().keep_moments_for_s == 0)
      return config_set_failure(
          "keep-lsn", "keep-moments-for is 0, so this node keeps no earlier data for recovery");
    if (!node_.cluster_status().started || !node_.persistence().retention().keep_moment(lsn))
      return base::concat("NOLSN This node does not have the data of lsn ", lsn.value());
  }
  if (std::string error = apply_to_host(node_, lasting); !error.empty()) return error;
  put_own_in_force(lasting);
  return {};
}

void SharedOptions::put_own_in_force(const OptionValues& values) {
  for (const auto& [name, value] : values) {
    if (old_secrets_until_us_.erase(name) != 0)
      node_.options().unmark_from_directory(*OptionTable::find(name));
  }
  put_in_force(node_, values);
}

void SharedOptions::limit_old_secret(std::string_view name) {
  // The other nodes get a new secret at other times, so the old one stays valid for so long.
  constexpr int64_t kSecretOverlapUs = 600'000'000;
  set_secret_limit(std::string(name), node_.clock().monotonic_us() + kSecretOverlapUs);
}

void SharedOptions::set_secret_limit(const std::string& name, int64_t until_us) {
  const Option& option = *OptionTable::find(name);
  if (node_.options().get(option).empty()) return;
  old_secrets_until_us_[name] = until_us;
  // After CONFIG REWRITE and a restart, the secret would count as named by the user.
  node_.options().mark_from_directory(option);
}

void SharedOptions::clear_expired_secrets() {
  if (old_secrets_until_us_.empty()) return;
  OptionValues cleared;
  for (const auto& [name, until_us] : old_secrets_until_us_) {
    if (node_.clock().monotonic_us() >= until_us) cleared.emplace(name, "");
  }
  if (!cleared.empty()) put_own_in_force(cleared);
}

void SharedOptions::set_own_value(const Option& option, const std::string& value) {
  if (const auto own = overridden_.find(option.name); own != overridden_.end()) {
    own->second = value;
  } else if (node_.options().get(option) != value) {
    put_in_force(node_, {{std::string(option.name), value}});
  }
}

OptionValues SharedOptions::own_values() const {
  OptionValues values;
  for (const Option& option : OptionTable::options()) {
    if (is_membership_option(option.name) && !is_standalone(node_)) continue;
    if (option.changeable && !has_clusters_value(option.name))
      values.emplace(option.name, node_.options().get(option));
  }
  return values;
}

void SharedOptions::set_at_leader(std::span<const std::vector<std::string>> commands,
                                  storage::Position record) {
  for (const std::vector<std::string>& command : commands) {
    if (command.size() < 2 || !is_word(command[0], "config") || !is_word(command[1], "set"))
      continue;
    const std::vector<std::string_view> words(command.begin(), command.end());
    const OptionChanges changes = read_option_changes(node_.options(), words, OptionScope::kBoth);
    if (!is_logged(changes, words) || !refusal_of(words).empty()) continue;
    put_own_in_force(changes.own);
    if (changes.keeps_old_secret) limit_old_secret("cluster-previous-secret");
    warn_without_meaning(node_.host(), changes);
  }
  awaited_ = std::max(awaited_, record.lsn);
  awaited_until_us_ =
      node_.clock().monotonic_us() + 1000 * node_.options().values().write_timeout_ms;
}

bool SharedOptions::behind() const {
  return node_.log().applied().lsn < awaited_ && node_.clock().monotonic_us() < awaited_until_us_;
}

void SharedOptions::refresh() {
  const storage::Entry* entry = node_.keyspace().find(storage::kSystemDatabase, kOptionsKey);
  const bool present = entry != nullptr && entry->type() == storage::ValueType::kString;
  const std::string_view stored = present ? entry->string() : std::string_view();
  if (stored == stored_) return;
  stored_ = stored;
  RecordLog& log = node_.log();
  log.note_settings_change(log.record_open() ? log.next().lsn : log.last().lsn);
  const OptionValues before = std::exchange(overridden_, {});
  OptionValues wanted = before;  // for the options that the key no longer has
  for (const auto& [name, value] : decode_options(stored_)) {
    const Option* option = usable_option(name, value);
    if (option == nullptr) continue;
    const auto own = before.find(name);
    if (own == before.end()) log_override(*option, value);
    overridden_[name] = own == before.end() ? node_.options().get(*option) : own->second;
    wanted[name] = value;
  }
  put_in_force(node_, wanted);
}

void SharedOptions::log_override(const Option& option, std::string_view value) const {
  const OptionTable& options = node_.options();
  if (options.is_default(option) || options.get(option) == value) return;
  node_.host().log(LogLevel::kWarning,
                   base::concat("CONFIG SET has given the cluster ", option.name, " ", value,
                                ", which overrides this node's own value ", options.get(option)));
}

bool SharedOptions::has_clusters_value(std::string_view name) const {
  return overridden_.contains(name);
}

std::string SharedOptions::names() const {
  std::string text;
  for (const auto& [name, value] : overridden_) text += base::concat(text.empty() ? "" : ",", name);
  return text;
}

}  // namespace kvorum::server
