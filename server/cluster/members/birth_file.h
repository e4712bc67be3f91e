// The founding record of the cluster with its incarnation and hash seed, in the file `birth` of a
// member's data directory. Members offer it to nodes that come later. The file is written before
// the identity names the incarnation, so every member has it. If the identity names none, a crash
// has interrupted the birth, and the file does not count. Called at birth and at start; blocks.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/cluster/wire/peer_message.h"
#include "storage/disk/file_system.h"

namespace kvorum::server {

// Durable when it returns OK; replaces what was there.
[[nodiscard]] absl::Status save_birth(storage::FileSystem& files, const std::string& directory,
                                      const peer::Birth& birth);

// kNotFound: there is none. kDataLoss: it is damaged.
[[nodiscard]] absl::StatusOr<peer::Birth> load_birth(storage::FileSystem& files,
                                                     const std::string& directory);

}  // namespace kvorum::server
