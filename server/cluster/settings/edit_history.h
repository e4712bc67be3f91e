// The values that files have last given each setting, as the log keeps them. They tell a new edit
// from one that the cluster has had already, which a late node must not repeat. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "server/cluster/settings/file_settings.h"
#include "storage/keyspace/users_key.h"

namespace kvorum::server {

using storage::kEditsKey;

// In place of a user's name, which has no blank: see withdrawn_logins.h. All users share this row,
// so the history does not grow with the users that commands add and delete.
inline constexpr std::string_view kWithdrawnLogins = "withdrawn logins";

class EditHistory {
 public:
  explicit EditHistory(std::string_view bytes);
  [[nodiscard]] std::string bytes() const;

  // The digest of the newest value that files have had. Empty if the setting was never edited.
  [[nodiscard]] std::string_view newest(SettingKind kind, std::string_view name) const;
  // How many nodes are known to have had this value in their files, at its last edit.
  [[nodiscard]] size_t nodes_that_had(SettingKind kind, std::string_view name,
                                      std::string_view digest) const;
  // True if a node has reported this value as an edit.
  [[nodiscard]] bool was_reported(SettingKind kind, std::string_view name,
                                  std::string_view digest) const;
  // By name: the digest of the last value that `node` has reported with this serial.
  [[nodiscard]] SettingValues reported_by(SettingKind kind, storage::NodeId node,
                                          uint64_t serial) const;
  // False if this value was brought earlier, after the last one that the node's files are known to
  // have had.
  [[nodiscard]] bool is_new(SettingKind kind, std::string_view name, std::string_view digest,
                            storage::NodeId node, uint64_t serial) const;
  // Notes that `node` has found this value in its files.
  void report(SettingKind kind, std::string_view name, std::string_view digest,
              storage::NodeId node, uint64_t serial);
  // Notes that a command has set this value, so that files which get it later bring nothing new.
  void note_command(SettingKind kind, std::string_view name, std::string_view digest) {
    report(kind, name, digest, storage::kNobody, /*serial=*/0);
  }
  void forget(SettingKind kind, std::string_view name) { edits_[kind].erase(std::string(name)); }
  // Notes which of the newest values the node's files have.
  void note_files(storage::NodeId node, const ByKind<SettingValues>& digests);
  // A command has made the node's file equal to the cluster, so its next edit repeats none.
  void note_file_is_current(SettingKind kind, storage::NodeId node, uint64_t serial);

 private:
  struct Edit {
    std::string digest;
    // The nodes whose files have had it, with the serial of their report. 0: it has not reported.
    // The node 0 stands for a command.
    std::map<uint16_t, uint64_t> nodes;

    [[nodiscard]] size_t real_nodes() const {
      return nodes.size() - nodes.count(storage::kNobody.value());
    }
  };

  // The index of the edit that this report repeats, or edits.size().
  static size_t find_repeated(const std::deque<Edit>& edits, std::string_view digest,
                              storage::NodeId node, uint64_t serial);

  ByKind<std::map<std::string, std::deque<Edit>, std::less<>>> edits_;  // newest first; not empty
};

}  // namespace kvorum::server
