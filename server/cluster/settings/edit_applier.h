// At the leader, writes to the log the edits that a node has found in its configuration files.
// Belongs to the loop.
#pragma once

#include <functional>
#include <optional>

#include "server/cluster/settings/file_settings.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class EditHistory;
class Node;

// Appends the membership to the log.
using ProposeMembership = std::function<void(const replication::Membership&)>;

// nullopt: the edits cannot all be applied yet, and the node has to retry.
[[nodiscard]] std::optional<peer::Edited> apply_edits(Node& node, const ClusterView& cluster,
                                                      const ProposeMembership& propose,
                                                      storage::NodeId from,
                                                      const peer::Edits& edits);
// Gives the named cluster-wide options these values, or their defaults, in the open record.
// kUnavailable: not now. After any other error the options of the membership stay as they are.
// REQUIRES: may_write_settings().
[[nodiscard]] absl::Status change_options(Node& node, const ClusterView& cluster,
                                          const ProposeMembership& propose,
                                          const std::vector<std::string>& names,
                                          const SettingValues& values);

// Gives the cluster a requirepass that no edit has brought, without an overlap, in the open record.
// It is noted in the history of edits, so that a file which gets it later does not bring it back
// after it was withdrawn. REQUIRES: this node leads.
void set_cluster_password(Node& node, const Requirepass& password);
// Makes each value of requirepass a new edit again, in the open record.
void forget_password_edits(Node& node);

// Adds it to the open record, if it has changed. REQUIRES: this node leads.
void store_history(Node& node, const EditHistory& history);
// See EditHistory::note_files. False: nothing can be written now.
[[nodiscard]] bool note_files_in_history(Node& node, const FilesOfNodes& files);

// Whether this node leads, and may make a record of settings now.
[[nodiscard]] bool may_write_settings(Node& node);

}  // namespace kvorum::server
