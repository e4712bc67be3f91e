// Applies edits of this node's configuration files to the cluster. The data directory records the
// users and cluster-wide options last read from the files. Differences found at the next start are
// resent to the leader until committed; without that record nothing is sent. Belongs to the loop.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/cluster/settings/edit_applier.h"
#include "server/cluster/settings/file_settings.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"

namespace kvorum::server {

class Node;

class FileEdits {
 public:
  // REQUIRES: the node's options are still those of its files and flags.
  FileEdits(Node& node, const ClusterView& cluster, ProposeMembership propose);

  // Looks for edits. Call once the data is loaded. Blocks on the disk.
  void start();
  void tick();
  // At the leader: queues the edits for the next tick, so that they are applied outside a command.
  void receive(storage::NodeId from, const peer::Edits& edits) {
    received_[{from, edits.of_users}] = edits;
  }
  void receive(const peer::Edited& answer);
  // An edit is not in force yet, and writing the file would destroy it.
  [[nodiscard]] bool has_pending(SettingKind kind) const;
  // Notes what ACL LOAD has read or ACL SAVE has written, if anything.
  void look_at_user_file();
  // Call after CONFIG REWRITE, so that its changes are not mistaken for an operator's edit.
  void options_rewritten();
  // The names of the users and options whose values in the files differ from the cluster's.
  [[nodiscard]] std::vector<std::string> differences() const;

 private:
  struct Pending {
    peer::Edits edits;
    int64_t ask_us = 0;         // monotonic
    int64_t pause_us = 20'000;  // retry backoff
    std::optional<peer::Edited> answer = {};
  };

  const SettingValues& of_files(SettingKind kind) const;
  std::string path() const;
  void find_edits(SettingKind kind);
  void pursue(SettingKind kind, Pending& pending);
  void note_as_read(SettingKind kind);
  void admit_logins();
  void save();
  void serve_others();

  Node& node_;
  const ClusterView& cluster_;
  const ProposeMembership propose_;
  SettingValues options_;  // the cluster-wide options that the files or flags set
  AllSettingsRead read_;
  std::array<std::optional<Pending>, kSettingKinds.size()> pending_;
  std::map<std::pair<storage::NodeId, bool>, peer::Edits> received_;
  uint64_t user_file_updates_ = 0;
  std::optional<int64_t> logins_wait_until_us_;
  bool unsaved_ = false, compared_ = false;
  int64_t retry_save_us_ = 0;  // 0: no attempt has failed
};

}  // namespace kvorum::server
