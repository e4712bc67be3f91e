#include "server/cluster/settings/file_edits.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/settings/edit_history.h"
#include "server/cluster/settings/risky_edits.h"
#include "server/engine/access/access.h"
#include "server/engine/access/password.h"
#include "server/engine/access/safe_login.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/options/memory_limit.h"
#include "server/engine/shared_options.h"
#include "storage/disk/whole_file.h"
#include "storage/keyspace/system_string.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"

namespace kvorum::server {
namespace {

SettingValues digests_without(const FileSettings& settings, const std::vector<std::string>& names) {
  SettingValues digests = fields_of(settings, &FileSetting::digest);
  for (const std::string& name : names) digests.erase(name);
  return digests;
}

}  // namespace

FileEdits::FileEdits(Node& node, const ClusterView& cluster, uint64_t start,
                     ProposeMembership propose)
    : node_(node),
      cluster_(cluster),
      propose_(std::move(propose)),
      peer_files_(cluster, start),
      memory_(node, cluster, peer_files_) {
  settings_[kOptionSettings] = settings_in(node.options());
}

// --- Finding edits.

void FileEdits::start() {
  Users& users = node_.access().users();
  settings_[kUserSettings] = settings_in(users.of_files());
  const auto bytes = storage::read_whole_file(node_.host().file_system(), path());
  const auto stored = decode_settings_read(bytes.value_or(""), cluster_.identity().instance);
  if (!stored.has_value() && !absl::IsNotFound(bytes.status())) {
    node_.host().log(LogLevel::kWarning,
                     base::concat("cannot detect edits of this node's configuration files at this "
                                  "start; apply any with ACL LOAD or CONFIG SET: ",
                                  bytes.ok() ? "settings-read is damaged, or from a copy"
                                             : base::view(bytes.status().message())));
  }
  for (const SettingKind kind : kSettingKinds) {
    read_[kind] = stored ? (*stored)[kind] : SettingsRead{node_.host().random(), settings_[kind]};
  }
  // Otherwise the first start after an upgrade would take an unchanged requirepass for an edit.
  if (!read_[kOptionSettings].notes_login_options) {
    for (const std::string_view name : {kPasswordOption, kOverlapOption})
      copy_setting(settings_[kOptionSettings], std::string(name), read_[kOptionSettings].settings);
  }
  is_new_directory_ = !stored.has_value();
  on_disk_ = settings_;
  tell_own_files();
  for (const SettingKind kind : kSettingKinds) {
    recall_unnoted_edits(kind);
    // Lines that only read differently are noted anew. The serial stays: it may be in the log.
    read_[kind].settings =
        settings_without(kind, edited_names(kind, read_[kind].settings, settings_[kind]));
    review(kind);
  }
  unsaved_ = bytes.value_or("") != encode_settings_read(read_, cluster_.identity().instance);
  // Peers read their files again when they hear of this start, and may then confirm a held edit.
  constexpr int64_t kConfirmationUs = 2'000'000;
  started_us_ = node_.clock().monotonic_us();
  warn_us_ = started_us_ + kConfirmationUs;
  notice_cluster_login(node_, cluster_, peer_files_, reading());
  if (!changes_users()) return;
  users.set_edited(due_[kUserSettings]);
  if (users.known() && !users.in_log()) return;  // the files hold already
  // For a while clients get -LOADING. They would give up if their new password were called wrong.
  users.set_awaits_edit(true);
  logins_wait_until_us_ =
      node_.clock().monotonic_us() + 1000 * node_.options().values().write_timeout_ms;
}

// Blocks on the disk. A file that cannot be read or parsed counts as unchanged.
const ByKind<FileSettings>& FileEdits::read_files_again() {
  on_disk_ = settings_;
  if (const std::optional<OptionTable> table = node_.host().read_configuration()) {
    on_disk_[kOptionSettings] = settings_in(*table);
    // The log has only the hash. Without the text, CONFIG REWRITE would write the old password
    // back.
    const std::string& password = table->values().requirepass;
    if (const ClusterPassword& in_force = node_.access().users().password();
        in_force.in_log() && in_force.current() == requirepass_of(password)) {
      node_.shared_options().set_own_value(*OptionTable::find(kPasswordOption), password);
    }
    RuleContext context = node_.access().users().rule_context();
    context.all_channels = table->values().acl_pubsub_default == "allchannels";
    const auto users = configured_users(node_.host().file_system(), table->values(), context);
    if (users.ok()) on_disk_[kUserSettings] = settings_in(*users);
  }
  tell_own_files();
  return on_disk_;
}

// A node can stop after the log has taken its report and before settings-read says so. The next
// edit starts from the reported value, or putting the old file back would be no edit. True if the
// edits have to be reviewed.
bool FileEdits::recall_unnoted_edits(SettingKind kind) {
  const EditHistory history(storage::system_string(node_.keyspace(), kEditsKey));
  SettingValues reported = history.reported_by(kind, cluster_.identity().node, read_[kind].serial);
  // A value that the files still have is simply reported again.
  std::erase_if(reported, [&](const auto& each) {
    return each.second == digest_in(settings_[kind], each.first);
  });
  for (const auto& [name, digest] : reported) {
    read_[kind].settings.erase(name);
    if (digest != kNoSetting) read_[kind].settings[name].digest = digest;
  }
  return !reported.empty();
}

// The node that starts may see no edit itself: a line was added and removed since its last start.
// And a removed option must not return to an own value that no file has any more.
void FileEdits::take_edits_of(const FilesOfNodes& started) {
  const ByKind<FileSettings>& now = read_files_again();
  for (const SettingKind kind : kSettingKinds) {
    for (const std::string& name : edited_names(kind, settings_[kind], now[kind])) {
      const auto agrees = [&](const auto& peer) {
        return digest_in(peer.second->on_disk[kind], name) == digest_in(now[kind], name);
      };
      if (std::ranges::none_of(started, agrees)) continue;
      copy_setting(now[kind], name, settings_[kind]);
      use_own_value(kind, name, /*held=*/false);
    }
    review(kind);
  }
}

// A held edit is not in force at this node either, because the node may become the leader.
void FileEdits::use_own_value(SettingKind kind, const std::string& name, bool held) {
  if (kind == kUserSettings) {
    if (held) node_.access().users().withhold(name);
    return node_.access().refresh();
  }
  const Option& option = *OptionTable::find(name);
  const auto line = settings_[kind].find(name);
  const std::string value = held || line == settings_[kind].end()
                                ? node_.options().own_default(option)
                                : line->second.value;
  if (is_shared(option)) node_.shared_options().set_own_value(option, value);
  // This node may be the first to report a new requirepass, and reports its overlap with it.
  if (name == kOverlapOption) CHECK(node_.options().set(option, value).ok());
}

void FileEdits::take_login_edit(const std::string& name) {
  copy_setting(settings_in(node_.options()), name, settings_[kOptionSettings]);
  if (!cluster_.started()) return;
  read_files_again();
  review(kOptionSettings);
}

void FileEdits::follow_memory_limits() {
  if (!memory_.tick()) return;
  const std::string name = "maxmemory";
  use_own_value(kOptionSettings, name, std::ranges::count(held_[kOptionSettings], name) != 0);
}

// Sorts the edits into those that are due and those that are held.
void FileEdits::review(SettingKind kind) {
  // Removing maxmemory at a witness is no edit: the keys may not fit the data nodes' own values.
  if (kind == kOptionSettings && !node_.role().holds_data && !settings_[kind].contains("maxmemory"))
    unsaved_ |= read_[kind].settings.erase("maxmemory") != 0;
  due_[kind] = edited_names(kind, read_[kind].settings, settings_[kind]);
  const Names held =
      edits_to_hold(node_, cluster_, peer_files_.linked(), kind, settings_[kind], due_[kind]);
  const std::set<std::string> is_held(held.begin(), held.end());
  std::erase_if(due_[kind], [&](const std::string& name) { return is_held.contains(name); });
  for (const std::string& name : std::exchange(held_[kind], held)) {
    if (!is_held.contains(name)) use_own_value(kind, name, /*held=*/false);
  }
  for (const std::string& name : held) use_own_value(kind, name, /*held=*/true);
  if (kind == kOptionSettings) {
    // Options are reviewed twice a second, and telling copies the digests of all users.
    const NodeFiles& told = *peer_files_.linked().at(cluster_.identity().node);
    if (told.own_options != digests_without(settings_[kind], held)) {
      tell_own_files();
    }
  }
  if (kind == kUserSettings && due_[kind].empty()) node_.access().users().set_edited({});
  if (logins_wait_until_us_.has_value() && !changes_users()) admit_logins();
}

bool FileEdits::replaces_default_passwords() const {
  return std::ranges::contains(due_[kOptionSettings], kPasswordOption) &&
         settings_[kOptionSettings].contains(kPasswordOption) &&
         node_.access().users().default_has_own_password();
}

bool FileEdits::changes_users() const {
  return has_pending(kUserSettings) || replaces_default_passwords();
}

bool FileEdits::may_report(SettingKind kind) const {
  if (kind == kOptionSettings) return knows_other_files();
  // If both were edited, the default user's line wins over requirepass, as in Redis. So it is last.
  return !std::ranges::contains(due_[kUserSettings], kDefaultUser) ||
         !std::ranges::contains(due_[kOptionSettings], kPasswordOption);
}

// The node's settings as if these edits had not been made.
FileSettings FileEdits::settings_without(SettingKind kind, const Names& edits) const {
  FileSettings settings = settings_[kind];
  for (const std::string& name : edits) copy_setting(read_[kind].settings, name, settings);
  return settings;
}

void FileEdits::tick() {
  const int64_t now_us = node_.clock().monotonic_us();
  look_at_user_file();
  if (const FilesOfNodes started = peer_files_.take_started(); !started.empty())
    take_edits_of(started);
  const storage::Entry* history = node_.keyspace().find(storage::kSystemDatabase, kEditsKey);
  if (history != nullptr && std::exchange(history_stamp_, history->stamp()) != history->stamp()) {
    history_outdated_ = true;
    review_us_ = 0;  // a removed value may bring back one of this node's that has to be held
    read_files_again();
    for (const SettingKind kind : kSettingKinds) {
      if (recall_unnoted_edits(kind)) review(kind);
    }
  }
  if (told_ != own_login()) tell_own_files();
  peer_files_.tell_peers();
  if (peer_files_.take_changed()) {
    history_outdated_ = true;
    review_us_ = 0;
  }
  follow_memory_limits();
  // Only then does this node know which users and options are in force.
  const bool caught_up = cluster_.leader() != storage::kNobody &&
                         node_.log().applied().term == cluster_.term() &&
                         node_.log().applied() >= node_.log().commit();
  const bool reviews = caught_up && now_us >= review_us_;
  if (reviews) review_us_ = now_us + 500'000;  // a command or a link may have changed what is held
  for (const SettingKind kind : kSettingKinds) {
    const bool ready = caught_up && !reports_[kind];
    const bool begins = ready && has_pending(kind) && may_report(kind);
    if (begins || (ready && reviews && (kind == kOptionSettings || !held_[kind].empty())))
      review(kind);
    if (begins && has_pending(kind))
      begin_report(kind, settings_without(kind, held_[kind]), /*only_note=*/false);
    if (reports_[kind].has_value()) advance_report(kind, *reports_[kind]);
  }
  serve_as_leader();
  if (caught_up) bring_first_password(node_, cluster_, peer_files_, reading());
  if (caught_up && !reports_[kUserSettings] && must_report_first_users(node_, cluster_)) {
    begin_report(kUserSettings, settings_without(kUserSettings, held_[kUserSettings]),
                 /*only_note=*/false);
  }
  notice_cluster_login(node_, cluster_, peer_files_, reading());
  if (now_us >= logins_wait_until_us_.value_or(INT64_MAX)) admit_logins();
  if (unsaved_ && node_.access().logins().knows_cluster_login() && now_us >= retry_save_us_ &&
      !node_.log().disk().full())
    save();
  if (caught_up && warn_us_.has_value()) warn_of_differences();
}

// --- Reporting them.

// The leader takes for an edit each value that does not have its digest in `before`.
void FileEdits::begin_report(SettingKind kind, FileSettings settings, bool only_note) {
  SettingValues values = fields_of(settings, &FileSetting::value);
  for (const std::string& name : held_[kind]) values.erase(name);
  if (kind == kUserSettings) values.emplace(kDefaultUser, User::unchanged_default().stored_text());
  if (kind == kOptionSettings && std::ranges::contains(due_[kind], kPasswordOption))
    values[std::string(kOverlapOption)] =
        std::to_string(node_.options().values().requirepass_overlap_s);
  SettingValues before;
  for (const auto& [name, value] : values) before[name] = digest_of_setting(value);
  for (const std::string& name : edited_names(kind, read_[kind].settings, settings)) {
    before.erase(name);
    if (read_[kind].settings.contains(name)) before[name] = read_[kind].settings[name].digest;
  }
  reports_[kind] = Report{{kind == kUserSettings, read_[kind].serial, pack_settings(before),
                           pack_settings(values), only_note},
                          std::move(settings),
                          has_pending(kind)};
}

void FileEdits::advance_report(SettingKind kind, Report& report) {
  if (report.answer.has_value()) {
    const storage::Position record = report.answer->record;
    if (node_.log().commit() < record || node_.log().applied() < record) return;
    if (cluster_.replica().log().ever_contained(record)) {
      if (!report.edits.only_note) {
        if (report.has_edits) {
          node_.host().log(
              LogLevel::kInfo,
              base::concat("the ", kind == kUserSettings ? "users" : "options",
                           " in this node's files were edited; ", report.answer->outcome));
        }
        note_as_read(kind, std::move(report.settings));
      }
      return reports_[kind].reset();
    }
    report.answer.reset();
  }
  const int64_t now_us = node_.clock().monotonic_us();
  if (now_us < report.ask_us || node_.cluster_status().membership_busy) return;
  if (cluster_.leads()) {
    report.answer = apply_edits(node_, cluster_, propose_, cluster_.identity().node, report.edits);
  } else {
    PeerLink* link = cluster_.ready_link(cluster_.leader());
    if (link == nullptr || link->full() || !peer_files_.has_told(cluster_.leader())) return;
    link->send_bulk(report.edits);
  }
  report.ask_us = now_us + report.pause_us;
  report.pause_us = std::min<int64_t>(2 * report.pause_us, 1'000'000);
}

void FileEdits::receive(const peer::Edited& answer) {
  for (std::optional<Report>& report : reports_) {
    if (report && report->edits.serial == answer.serial && !report->answer) report->answer = answer;
  }
}

void FileEdits::note_as_read(SettingKind kind, FileSettings settings) {
  read_[kind] = {node_.host().random(), std::move(settings)};
  review(kind);
  save();  // the node may stop before its next tick
}

// --- The files of other nodes.

FileEdits::OwnLogin FileEdits::own_login() const {
  const Options& options = node_.options().values();
  return {.requirepass = options.requirepass,
          .has_users = node_.access().users().in_files(),
          .lacks_cluster_secret = lacks_secret(options),
          .lacks_shard_secret = options.shard_secret.empty()};
}

void FileEdits::tell_own_files() {
  told_ = own_login();
  NodeFiles own{{fields_of(on_disk_[kUserSettings], &FileSetting::digest),
                 fields_of(on_disk_[kOptionSettings], &FileSetting::digest)},
                digests_without(settings_[kOptionSettings], held_[kOptionSettings]),
                !told_.requirepass.empty(),
                usable_memory(node_.options().values()),
                told_.lacks_shard_secret};
  if (!told_.lacks_cluster_secret && !is_placeholder(told_.requirepass))
    own.requirepass = requirepass_of(told_.requirepass);
  own.has_users = told_.has_users;
  if (!own.lacks_shard_secret) {
    const PasswordHash hash =
        hash_password(storage::hex(cluster_.identity().incarnation) + told_.requirepass);
    for (size_t i = 0; i < 3; ++i)
      own.password_mark = own.password_mark << 8 | static_cast<uint8_t>(hash[i]);
    ++own.password_mark;
  }
  peer_files_.set_own(std::move(own));
}

// Whether an option may be removed depends on them. A node that is down is not waited for long.
bool FileEdits::knows_other_files() const {
  constexpr int64_t kPatienceUs = 1'000'000;
  return peer_files_.linked().size() >= node_.cluster_status().members ||
         node_.clock().monotonic_us() >= started_us_ + kPatienceUs;
}

void FileEdits::serve_as_leader() {
  for (const auto& [sender, edits] : std::exchange(received_, {})) {
    const auto answer = apply_edits(node_, cluster_, propose_, sender.first, edits);
    if (answer.has_value()) cluster_.send_to(sender.first, *answer);
  }
  if (!cluster_.leads()) history_outdated_ = true;
  if (cluster_.leads() && history_outdated_ && history_stamp_.has_value()) {
    history_outdated_ = !note_files_in_history(node_, peer_files_.linked());
  }
}

FileReading FileEdits::reading() const {
  return {.is_new_directory = is_new_directory_,
          .password_is_edited = std::ranges::contains(due_[kOptionSettings], kPasswordOption),
          .knows_other_files = [this] { return knows_other_files(); }};
}

absl::Status FileEdits::change_options(const SettingValues& values) {
  Names names;
  for (const auto& [name, value] : values) names.push_back(name);
  return server::change_options(node_, cluster_, propose_, names, values);
}

// --- Commands that read or write the files.

// The other nodes usually get the same file, and must not apply it again at their next start.
void FileEdits::look_at_user_file() {
  const Users& users = node_.access().users();
  if (std::exchange(user_file_updates_, users.file_updates()) == users.file_updates()) return;
  settings_[kUserSettings] = settings_in(users.of_files());
  held_[kUserSettings].clear();
  begin_report(kUserSettings, settings_[kUserSettings], /*only_note=*/true);
  note_as_read(kUserSettings, settings_[kUserSettings]);
  read_files_again();
}

absl::Status FileEdits::rewrite_configuration() {
  if (!cluster_.started()) {
    absl::Status status = node_.host().rewrite_configuration();
    const std::optional<OptionTable> table = node_.host().read_configuration();
    if (status.ok() && table.has_value()) settings_[kOptionSettings] = settings_in(*table);
    return status;
  }
  const ByKind<FileSettings> before = read_files_again();
  if (absl::Status status = node_.host().rewrite_configuration(); !status.ok()) return status;
  const ByKind<FileSettings> after = read_files_again();
  // It removes a line for the default user that only repeated an earlier requirepass.
  for (const std::string& name :
       edited_names(kUserSettings, before[kUserSettings], after[kUserSettings])) {
    copy_setting(after[kUserSettings], name, settings_[kUserSettings]);
    copy_setting(after[kUserSettings], name, read_[kUserSettings].settings);
  }
  settings_[kOptionSettings] = after[kOptionSettings];
  held_[kOptionSettings].clear();
  for (const Option& option : OptionTable::options()) {
    if (!node_.shared_options().has_clusters_value(option.name)) continue;
    use_own_value(kOptionSettings, std::string(option.name), /*held=*/false);
  }
  read_[kOptionSettings].settings = settings_[kOptionSettings];
  // A node that is cut off, or whose flags say something else, has not caught up with all edits.
  const bool linked = cluster_.leads() || cluster_.ready_link(cluster_.leader()) != nullptr;
  const auto is_in_force = [&](const auto& each) {
    if (each.first == kPasswordOption)
      return node_.access().users().password().current() == password_of_hex(each.second.value);
    return node_.options().get(*OptionTable::find(each.first)) == each.second.value;
  };
  if (linked && std::ranges::all_of(settings_[kOptionSettings], is_in_force)) {
    begin_report(kOptionSettings, settings_[kOptionSettings], /*only_note=*/true);
  }
  note_as_read(kOptionSettings, settings_[kOptionSettings]);
  return absl::OkStatus();
}

// --- Warnings, logins and the file settings-read.

std::vector<SettingDifference> FileEdits::differences() const {
  return find_differences(node_, cluster_, settings_, peer_files_.linked());
}

void FileEdits::warn_of_differences() {
  Names held;
  for (const SettingKind kind : kSettingKinds) {
    if (has_pending(kind)) return;
    held.insert(held.end(), held_[kind].begin(), held_[kind].end());
  }
  if (!held.empty() && node_.clock().monotonic_us() < *warn_us_) return;
  warn_us_.reset();
  if (!held.empty()) {
    node_.host().log(LogLevel::kWarning,
                     base::concat("edits in this node's files wait, and are not in force: ",
                                  list_of_names(held)));
  }
  Names names;
  for (const SettingDifference& each : differences()) {
    if (each.alarm)
      names.push_back(base::concat(each.kind == kUserSettings ? "user " : "", each.name));
  }
  if (names.empty()) return;
  node_.host().log(
      LogLevel::kWarning,
      base::concat("this node's files differ from the settings in force: ", list_of_names(names)));
}

void FileEdits::admit_logins() {
  logins_wait_until_us_.reset();
  node_.access().users().set_awaits_edit(false);
  node_.access().logins().review(nullptr);
}

std::string FileEdits::path() const {
  return storage::join_path(node_.log().disk().directory(), storage::kSettingsReadName);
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

}  // namespace kvorum::server
