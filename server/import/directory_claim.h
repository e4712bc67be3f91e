// Servers of Redis can share a `dir`, each with a dbfilename of its own. kvorum's files have fixed
// names, so such servers would take turns at serving one set of data. A small file notes whose
// directory it is. Blocks.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "server/engine/options/options.h"
#include "storage/disk/file_system.h"

namespace kvorum::server {

// It holds the dbfilename.
inline constexpr std::string_view kClaimName = "kvorum-dbfilename";

// Notes the dbfilename if there is no note yet; an error if there is another one. Does nothing
// unless the directory was given as `dir`. REQUIRES: the directory has kvorum's data.
[[nodiscard]] absl::Status claim_directory(storage::FileSystem& files, const Options& options);

}  // namespace kvorum::server
