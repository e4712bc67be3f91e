// Brings edits of this node's configuration files to the cluster. An edit is a difference from what
// the data directory has noted of the files. It is due when this node starts with it, or another
// node starts with the same value. docs/reference/configuration.md has the rule. Belongs to the
// loop.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/cluster/settings/cluster_memory.h"
#include "server/cluster/settings/edit_applier.h"
#include "server/cluster/settings/file_settings.h"
#include "server/cluster/settings/first_login.h"
#include "server/cluster/settings/peer_files.h"
#include "server/cluster/settings/setting_differences.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"

namespace kvorum::server {

class Node;

class FileEdits {
 public:
  // REQUIRES: the node's options are still those of its files and flags. `start`: differs for each
  // process.
  FileEdits(Node& node, const ClusterView& cluster, uint64_t start, ProposeMembership propose);

  // Looks for edits. Call once the data is loaded. Blocks on the disk.
  void start();
  void tick();
  PeerFiles& peer_files() { return peer_files_; }
  const ClusterMemory& memory() const { return memory_; }
  // Messages are only stored here, so that their effects happen outside a command.
  void receive(storage::NodeId from, const peer::Edits& edits) {
    received_[{from, edits.of_users}] = edits;
  }
  void receive(const peer::Edited& answer);

  // An edit is on its way to the cluster, and writing the file would destroy it.
  [[nodiscard]] bool has_pending(SettingKind kind) const { return !due_[kind].empty(); }
  // Notes what ACL LOAD has read or ACL SAVE has written, if anything.
  void look_at_user_file();
  // Call it when option-dir has changed this node's own requirepass or requirepass-overlap.
  void take_login_edit(const std::string& name);
  // As if the files had brought them; see edit_applier.h.
  [[nodiscard]] absl::Status change_options(const SettingValues& values);
  // CONFIG REWRITE. What it changes in the file is no edit.
  [[nodiscard]] absl::Status rewrite_configuration();
  [[nodiscard]] std::vector<SettingDifference> differences() const;

 private:
  using Names = std::vector<std::string>;
  struct Report {
    peer::Edits edits;
    FileSettings settings;      // what to note once it is committed
    bool has_edits = false;     // not if it only brings the first users
    int64_t ask_us = 0;         // monotonic
    int64_t pause_us = 20'000;  // retry backoff
    std::optional<peer::Edited> answer = {};
  };
  // What the peers are told of this node's login. Commands can change it without an edit.
  struct OwnLogin {
    std::string requirepass;
    bool has_users = false, lacks_cluster_secret = false, lacks_shard_secret = true;
    bool operator==(const OwnLogin&) const = default;
  };

  const ByKind<FileSettings>& read_files_again();
  bool recall_unnoted_edits(SettingKind kind);
  void take_edits_of(const FilesOfNodes& started);
  void use_own_value(SettingKind kind, const std::string& name, bool held);
  void follow_memory_limits();
  void review(SettingKind kind);
  // These three look only at the edits that are due.
  bool replaces_default_passwords() const;
  bool changes_users() const;
  bool may_report(SettingKind kind) const;
  FileSettings settings_without(SettingKind kind, const Names& edits) const;
  void begin_report(SettingKind kind, FileSettings settings, bool only_note);
  void advance_report(SettingKind kind, Report& report);
  void note_as_read(SettingKind kind, FileSettings settings);
  OwnLogin own_login() const;
  void tell_own_files();
  FileReading reading() const;
  void serve_as_leader();
  bool knows_other_files() const;
  void warn_of_differences();
  void admit_logins();
  std::string path() const;
  void save();

  Node& node_;
  const ClusterView& cluster_;
  const ProposeMembership propose_;

  ByKind<FileSettings> settings_;  // as read at the start, with the edits that were taken since
  ByKind<FileSettings> on_disk_;   // as last read
  ByKind<SettingsRead> read_;
  ByKind<Names> due_, held_;  // each edit between read_ and settings_ is in one of them
  ByKind<std::optional<Report>> reports_;
  uint64_t user_file_updates_ = 0;
  int64_t started_us_ = 0, review_us_ = 0;  // monotonic, like the times below

  PeerFiles peer_files_;
  ClusterMemory memory_;
  std::map<std::pair<storage::NodeId, bool>, peer::Edits> received_;
  std::optional<storage::Stamp> history_stamp_;
  bool history_outdated_ = true;  // it may lack what peer_files_ says

  std::optional<int64_t> logins_wait_until_us_, warn_us_;
  OwnLogin told_;
  bool is_new_directory_ = false;  // see FileReading
  bool unsaved_ = false;
  int64_t retry_save_us_ = 0;  // 0: no attempt has failed
};

}  // namespace kvorum::server
