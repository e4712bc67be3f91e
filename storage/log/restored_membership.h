// The file `restored-membership`: the membership that the data had before kvorum-wal restore made a
// new cluster of it. The new cluster takes over its options, but not its members, so the snapshot
// cannot hold it. Blocks on the disk; any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

inline constexpr std::string_view kRestoredMembershipName = "restored-membership";

// `membership`: the payload of a membership record.
[[nodiscard]] absl::Status save_restored_membership(FileSystem& files, const std::string& directory,
                                                    std::string_view membership);
// Empty if there is no such file. kDataLoss: it is damaged.
[[nodiscard]] absl::StatusOr<std::string> load_restored_membership(FileSystem& files,
                                                                   const std::string& directory);

}  // namespace kvorum::storage
