#include "server/cluster/settings/peer_files.h"

#include "storage/disk/cluster_version.h"

namespace kvorum::server {

void PeerFiles::set_own(NodeFiles own) {
  NodeFiles& known = files_[cluster_.identity().node];
  if (known == own) return;
  known = std::move(own);
  changed_ = true;
  for (const auto& [peer, link] : cluster_.links()) untold_.insert(peer);
}

void PeerFiles::tell_peers() {
  std::erase_if(untold_, [&](storage::NodeId peer) {
    PeerLink* link = cluster_.ready_link(peer);
    if (link == nullptr) return true;  // link_ready() follows
    if (link->full()) return false;
    const NodeFiles& own = files_[cluster_.identity().node];
    const bool knows_login = link->version() >= storage::kClusterPasswordVersion;
    const Requirepass password = knows_login ? own.requirepass : Requirepass();
    link->send_bulk(peer::Files{.start = start_,
                                .users = pack_settings(own.on_disk[kUserSettings]),
                                .options = pack_settings(own.on_disk[kOptionSettings]),
                                .own_options = pack_settings(own.own_options),
                                .has_requirepass = own.has_requirepass,
                                .usable_memory = own.usable_memory,
                                .lacks_shard_secret = own.lacks_shard_secret,
                                .password_mark = own.password_mark,
                                .password = password ? hex_of_password(*password) : "",
                                .has_users = knows_login && own.has_users});
    return true;
  });
}

void PeerFiles::receive(storage::NodeId from, const peer::Files& files) {
  auto users = unpack_settings(files.users), options = unpack_settings(files.options),
       own = unpack_settings(files.own_options);
  if (!users.has_value() || !options.has_value() || !own.has_value()) return;
  files_[from] = {{*std::move(users), *std::move(options)},
                  *std::move(own),
                  files.has_requirepass,
                  files.usable_memory,
                  files.lacks_shard_secret,
                  files.password_mark,
                  password_of_hex(files.password),
                  files.has_users};
  if (std::exchange(starts_[from], files.start) != files.start) started_[from] = &files_[from];
  changed_ = true;
}

const NodeFiles* PeerFiles::last_of(storage::NodeId node) const {
  const auto found = files_.find(node);
  return found == files_.end() ? nullptr : &found->second;
}

FilesOfNodes PeerFiles::linked() const {
  FilesOfNodes files;
  for (const auto& [id, digests] : files_) {
    if (id == cluster_.identity().node || cluster_.ready_link(id) != nullptr) files[id] = &digests;
  }
  return files;
}

}  // namespace kvorum::server
