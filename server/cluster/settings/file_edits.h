// Makes an edit of this node's files take effect. The data directory notes what the files said of
// the users and the cluster's options. What differs at the next start is sent to the leader until
// it is committed. A directory without that note sends nothing. Belongs to the loop.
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

  // When the data is loaded. Blocks on the disk.
  void start();
  void tick();
  // At the leader. They are applied with the next tick, outside of any command.
  void receive(storage::NodeId from, const peer::Edits& edits) {
    received_[{from, edits.of_users}] = edits;
  }
  void receive(const peer::Edited& answer);
  // An edit is not in force yet, and writing the file would destroy it.
  [[nodiscard]] bool has_pending(SettingKind kind) const;
  // Notes what ACL LOAD has read or ACL SAVE has written, if anything.
  void look_at_user_file();
  // CONFIG REWRITE has put the values in force into the file, which is no edit.
  void options_rewritten();
  // The users and options of which the files say something else than the cluster.
  [[nodiscard]] std::vector<std::string> differences() const;

 private:
  struct Pending {
    peer::Edits edits;
    int64_t ask_us = 0;         // monotonic
    int64_t pause_us = 20'000;  // after the next question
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
  SettingValues options_;  // those of the cluster that the files or flags name
  AllSettingsRead read_;
  std::array<std::optional<Pending>, kSettingKinds.size()> pending_;
  std::map<std::pair<storage::NodeId, bool>, peer::Edits> received_;
  uint64_t user_file_updates_ = 0;
  std::optional<int64_t> logins_wait_until_us_;
  bool unsaved_ = false, compared_ = false;
  int64_t retry_save_us_ = 0;  // 0: no attempt has failed
};

}  // namespace kvorum::server
