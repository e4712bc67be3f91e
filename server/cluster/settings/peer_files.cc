#include "server/cluster/settings/peer_files.h"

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
    PeerLink* link = cluster_.link_since(peer, peer::Files::kSince);
    if (link == nullptr) return true;  // link_ready() follows, unless its build is too old
    if (link->full()) return false;
    const NodeFiles& own = files_[cluster_.identity().node];
    link->send_bulk(peer::Files{start_, pack_settings(own.on_disk[kUserSettings]),
                                pack_settings(own.on_disk[kOptionSettings]),
                                pack_settings(own.own_options), own.has_requirepass,
                                own.fitting_maxmemory});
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
                  files.fitting_maxmemory};
  if (std::exchange(starts_[from], files.start) != files.start) started_[from] = &files_[from];
  changed_ = true;
}

uint64_t PeerFiles::least_fitting_maxmemory() const {
  uint64_t least = 0;
  for (const auto& [id, files] : files_) {
    const bool counts = id == cluster_.identity().node || cluster_.membership().find(id) != nullptr;
    if (!counts || files.fitting_maxmemory == 0) continue;
    if (least == 0 || files.fitting_maxmemory < least) least = files.fitting_maxmemory;
  }
  return least;
}

FilesOfNodes PeerFiles::linked() const {
  FilesOfNodes files;
  for (const auto& [id, digests] : files_) {
    if (id == cluster_.identity().node || cluster_.ready_link(id) != nullptr) files[id] = &digests;
  }
  return files;
}

}  // namespace kvorum::server
