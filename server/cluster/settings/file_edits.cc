#include "server/cluster/settings/file_edits.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/access/password.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/options/membership_options.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/shared_options.h"
#include "storage/disk/whole_file.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"

namespace kvorum::server {
namespace {

size_t slot_of(SettingKind kind) { return static_cast<size_t>(kind); }

SettingValues named_cluster_options(const OptionTable& table) {
  SettingValues values;
  for (const Option& option : OptionTable::options()) {
    if (!is_shared(option) && !is_membership_option(option.name)) continue;
    if (table.has_origin(option) || !table.is_default(option)) {
      values.emplace(option.name, table.get(option));
    }
  }
  return values;
}

// Dropping a line that had the default changes nothing.
void ignore_dropped_defaults(const SettingValues& values, SettingValues& before) {
  std::erase_if(before, [&](const auto& each) {
    const Option* option = OptionTable::find(each.first);
    return option == nullptr ||
           (!values.contains(each.first) &&
            each.second == digest_of_setting(OptionTable::default_value(*option)));
  });
}

// A forgotten flag must not delete all users of the cluster, nor an empty file open its default
// user.
bool has_lost_its_users(Node& node, const SettingValues& before) {
  const Options& options = node.options().values();
  if (options.aclfile.empty()) return options.user_lines.empty();
  const Users& users = node.access().users();
  return !users.in_files() &&
         std::ranges::count(edited_names(before, users.of_files()), kDefaultUser) != 0;
}

std::string with_password(std::string_view rules, std::string_view requirepass) {
  return User::from_stored(rules).with_own_password(requirepass).stored_text();
}

// Without its line, the default user would be open at every node that has no requirepass. And the
// same line with `nopass` reads differently once requirepass is added or removed.
bool keeps_default_user(Node& node, const SettingValues& before) {
  const Options& options = node.options().values();
  if (options.aclfile.empty()) {
    return std::ranges::none_of(options.user_lines, [](const UserLine& line) {
      return !line.words.empty() && line.words[0] == kDefaultUser;
    });
  }
  const std::string& rules = node.access().users().of_files().find(kDefaultUser)->second;
  const auto was = [noted = before.find(kDefaultUser), &before](const std::string& text) {
    return noted != before.end() && noted->second == digest_of_setting(text);
  };
  if (options.requirepass.empty()) return was(with_password(rules, ""));
  if (rules == User::unchanged_default().stored_text()) {
    const bool was_open = was(with_password(rules, ""));
    return node.cluster_interface().storage().has_peers() && !was_open;
  }
  User without_requirepass = User::from_stored(rules);
  without_requirepass.follow_if_same("");
  return was(without_requirepass.stored_text());
}

// Users whose rules differ from the last reading, though nobody has written new ones for them.
void ignore_unedited_users(Node& node, const SettingValues& options_before,
                           const SettingValues& options_now, SettingValues& before) {
  const Options& options = node.options().values();
  const Users& users = node.access().users();
  const auto ignore = [&](const std::string& name) {
    const auto rules = users.of_files().find(name);
    if (rules != users.of_files().end()) before[name] = digest_of_setting(rules->second);
  };
  if (keeps_default_user(node, before)) ignore(std::string(kDefaultUser));
  // The same line gives other channels under another acl-pubsub-default.
  const std::string option = "acl-pubsub-default";
  if (std::ranges::count(edited_names(options_before, options_now), option) == 0) return;
  RuleContext earlier = users.rule_context();
  earlier.all_channels = options_before.contains(option) &&
                         options_before.at(option) == digest_of_setting("allchannels");
  for (const auto& [name, rules] :
       configured_users(node.host().file_system(), options, earlier).value_or(UserRules())) {
    if (before.contains(name) && before.at(name) == digest_of_setting(rules)) ignore(name);
  }
}

}  // namespace

FileEdits::FileEdits(Node& node, const ClusterView& cluster, ProposeMembership propose)
    : node_(node),
      cluster_(cluster),
      propose_(std::move(propose)),
      options_(named_cluster_options(node.options())) {}

const SettingValues& FileEdits::of_files(SettingKind kind) const {
  return kind == SettingKind::kUsers ? node_.access().users().of_files() : options_;
}

std::string FileEdits::path() const {
  return storage::join_path(node_.log().disk().directory(), storage::kSettingsReadName);
}

void FileEdits::start() {
  const auto bytes = storage::read_whole_file(node_.host().file_system(), path());
  const auto stored = decode_settings_read(bytes.value_or(""), cluster_.identity().instance);
  if (stored.has_value()) read_ = *stored;
  if (!stored.has_value() && !absl::IsNotFound(bytes.status())) {
    node_.host().log(LogLevel::kWarning,
                     base::concat("edits of this node's files cannot be noticed at this start: ",
                                  bytes.ok() ? "settings-read is damaged, or from a copy"
                                             : base::view(bytes.status().message())));
  }
  for (const SettingKind kind : kSettingKinds) stored ? find_edits(kind) : note_as_read(kind);
}

void FileEdits::find_edits(SettingKind kind) {
  const bool of_users = kind == SettingKind::kUsers;
  const Options& options = node_.options().values();
  const SettingValues& values = of_files(kind);
  SettingValues before = read_[slot_of(kind)].digests;
  if (!of_users) {
    ignore_dropped_defaults(values, before);
  } else if (has_lost_its_users(node_, before)) {
    if (edited_names(before, values).empty()) return;
    return node_.host().log(LogLevel::kWarning,
                            "the configuration has no users any more, and those of the cluster "
                            "stay: delete them with ACL DELUSER");
  } else {
    ignore_unedited_users(node_, read_[slot_of(SettingKind::kOptions)].digests, options_, before);
  }
  const std::vector<std::string> names = edited_names(before, values);
  if (names.empty()) {
    if (before != read_[slot_of(kind)].digests) note_as_read(kind);
    return;
  }
  pending_[slot_of(kind)] = Pending{
      {of_users, read_[slot_of(kind)].serial, pack_settings(before), pack_settings(values)}};
  if (!of_users) return;
  Users& users = node_.access().users();
  users.set_edited(names);
  if (users.known() && !users.in_log()) return;  // the files hold already
  // For a while clients get -LOADING. They would give up if their new password were called wrong.
  users.set_awaits_edit(true);
  logins_wait_until_us_ = node_.clock().monotonic_us() + 1000 * options.write_timeout_ms;
}

void FileEdits::serve_others() {
  for (const auto& [sender, edits] : std::exchange(received_, {})) {
    const auto answer = apply_edits(node_, cluster_, propose_, sender.first, edits);
    if (answer.has_value()) cluster_.send_to(sender.first, *answer);
  }
}

bool FileEdits::has_pending(SettingKind kind) const {
  const std::optional<Pending>& pending = pending_[slot_of(kind)];
  return pending.has_value() && !pending->edits.only_note;
}

// The other nodes usually get the same file, and must not apply it again at their next start.
void FileEdits::look_at_user_file() {
  const uint64_t updates = node_.access().users().file_updates();
  if (std::exchange(user_file_updates_, updates) == updates) return;
  constexpr SettingKind kKind = SettingKind::kUsers;
  const SettingsRead before = read_[slot_of(kKind)];
  note_as_read(kKind);
  save();
  if (node_.cluster_status().members == 1) return;
  pending_[slot_of(kKind)] =
      Pending{{/*of_users=*/true, before.serial, pack_settings(before.digests),
               pack_settings(of_files(kKind)), /*only_note=*/true}};
}

void FileEdits::tick() {
  if (!received_.empty()) serve_others();
  const int64_t now_us = node_.clock().monotonic_us();
  look_at_user_file();
  bool settled = true;
  for (const SettingKind kind : kSettingKinds) {
    std::optional<Pending>& pending = pending_[slot_of(kind)];
    if (pending.has_value()) pursue(kind, *pending);
    settled &= !pending.has_value();
  }
  if (now_us >= logins_wait_until_us_.value_or(INT64_MAX)) admit_logins();
  if (unsaved_ && now_us >= retry_save_us_ && !node_.log().disk().full()) save();
  if (compared_ || !settled || cluster_.leader() == storage::kNobody ||
      node_.log().applied().term != cluster_.term()) {
    return;
  }
  compared_ = true;
  if (const std::vector<std::string> names = differences(); !names.empty()) {
    node_.host().log(LogLevel::kWarning,
                     base::concat("this node's files differ from the settings in force: ",
                                  list_of_names(names)));
  }
}

void FileEdits::pursue(SettingKind kind, Pending& pending) {
  if (pending.answer.has_value()) {
    const storage::Position record = pending.answer->record;
    if (node_.log().commit() < record || node_.log().applied() < record) return;
    if (cluster_.replica().log().ever_contained(record)) {
      if (pending.edits.only_note) return pending_[slot_of(kind)].reset();
      node_.host().log(
          LogLevel::kInfo,
          base::concat("the ", pending.edits.of_users ? "users" : "options",
                       " in this node's files were edited; ", pending.answer->outcome));
      return note_as_read(kind);
    }
    pending.answer.reset();
  }
  const int64_t now_us = node_.clock().monotonic_us();
  if (now_us < pending.ask_us || node_.cluster_status().membership_busy) return;
  if (cluster_.leads()) {
    pending.answer =
        apply_edits(node_, cluster_, propose_, cluster_.identity().node, pending.edits);
  } else {
    PeerLink* link = cluster_.link_since(cluster_.leader(), peer::Edits::kSince);
    if (link == nullptr || link->full()) return;
    link->send_bulk(pending.edits);
  }
  pending.ask_us = now_us + pending.pause_us;
  pending.pause_us = std::min<int64_t>(2 * pending.pause_us, 1'000'000);
}

void FileEdits::receive(const peer::Edited& answer) {
  for (std::optional<Pending>& pending : pending_) {
    if (pending && pending->edits.serial == answer.serial && !pending->answer) {
      pending->answer = answer;
    }
  }
}

void FileEdits::note_as_read(SettingKind kind) {
  SettingsRead& read = read_[slot_of(kind)];
  read = {node_.host().random(), of_files(kind)};
  for (auto& [name, value] : read.digests) value = digest_of_setting(value);
  pending_[slot_of(kind)].reset();
  unsaved_ = true;
  if (kind != SettingKind::kUsers) return;
  node_.access().users().set_edited({});
  if (logins_wait_until_us_.has_value()) admit_logins();
}

void FileEdits::admit_logins() {
  logins_wait_until_us_.reset();
  node_.access().users().set_awaits_edit(false);
  node_.access().logins().review(nullptr);
}

void FileEdits::save() {
  unsaved_ = false;
  auto status = std::make_shared<absl::Status>();
  node_.host().run(
      Lane::kBackground,
      [&files = node_.host().file_system(), path = path(), status,
       bytes = encode_settings_read(read_, cluster_.identity().instance)] {
        *status = storage::replace_file(files, path, bytes);
      },
      [this, status] {
        if (status->ok()) return;
        unsaved_ = true;
        if (std::exchange(retry_save_us_, node_.clock().monotonic_us() + 1'000'000) != 0) return;
        node_.host().log(LogLevel::kWarning,
                         base::concat("cannot write the file settings-read: ", status->message()));
      });
}

void FileEdits::options_rewritten() {
  const OptionTable& table = node_.options();
  SettingValues rewritten = named_cluster_options(table);
  for (const auto& [name, value] : options_) {
    // At the next start a flag overrides the file again.
    if (table.origin(*OptionTable::find(name)).starts_with("--")) rewritten[name] = value;
  }
  options_ = std::move(rewritten);
  if (!cluster_.started()) return;
  const uint64_t serial = read_[slot_of(SettingKind::kOptions)].serial;
  note_as_read(SettingKind::kOptions);
  save();  // the node may stop before its next tick
  // A node that is cut off, or whose flags say something else, has not caught up with all edits.
  const bool linked = cluster_.leads() || cluster_.ready_link(cluster_.leader()) != nullptr;
  if (node_.cluster_status().members == 1 || !linked || options_ != named_cluster_options(table))
    return;
  pending_[slot_of(SettingKind::kOptions)] =
      Pending{{/*of_users=*/false, serial, "", "", /*only_note=*/true}};
}

std::vector<std::string> FileEdits::differences() const {
  std::vector<std::string> names;
  const bool member = node_.cluster_interface().storage().has_peers();
  for (const auto& [name, value] : options_) {
    const bool of_cluster =
        is_membership_option(name) ? member : node_.shared_options().has_clusters_value(name);
    if (of_cluster && node_.options().get(*OptionTable::find(name)) != value) names.push_back(name);
  }
  const std::string& password = node_.options().values().requirepass;
  const std::shared_ptr<Account> account = node_.access().users().find(kDefaultUser);
  if (!password.empty() && account != nullptr &&
      !account->user().accepts({Evidence::kPassword, hash_password(password)}, password)) {
    names.emplace_back("requirepass");
  }
  // An aclfile lists all users. Lines of the configuration speak only of those that they name.
  const bool lists_all = !node_.options().values().aclfile.empty();
  UserRules present = node_.access().users().all();
  for (const auto& [name, rules] : of_files(SettingKind::kUsers)) {
    const auto user = present.extract(name);
    const bool named = lists_all || rules != User::unchanged_default().stored_text();
    const bool same =
        !user.empty() && (user.mapped() == rules ||
                          with_password(user.mapped(), password) == with_password(rules, password));
    if (named && !same) names.push_back("user " + name);
  }
  const SettingValues& named_before = read_[slot_of(SettingKind::kUsers)].digests;
  for (const auto& [name, rules] : present) {
    if (lists_all || named_before.contains(name)) names.push_back("user " + name);
  }
  return names;
}

}  // namespace kvorum::server
