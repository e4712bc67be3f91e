// The rows of [archive]. None can be changed by a client, as the location chooses what rclone does.
#include <cstdint>
#include <string_view>
#include <vector>

#include "server/engine/options/option_row.h"
#include "storage/archive/location.h"
#include "storage/restore/point.h"

namespace kvorum::server {

absl::Status check_archive_value(const Option& option, std::string_view text) {
  if (option.section != "archive" || text.empty()) return absl::OkStatus();
  if (option.name == "restore-until") return storage::parse_point(text).status();
  return option.secret ? storage::parse_archive_location(text).status() : absl::OkStatus();
}

std::vector<OptionRow> archive_rows() {
  using enum OptionType;
  constexpr int64_t kCenturyS = int64_t{100} * 365 * 86'400;
  return {
      {{"archive", "archive", "", kString, false, true, 0, 0, "",
        "Directory, or remote of rclone, that gets snapshots and the log; empty: no archive.",
        "location"},
       &Options::archive},
      {{"archive", "archive-keep-for", "", kSeconds, false, false, 1, kCenturyS, "",
        "Seconds for which every moment can be restored from the archive.", "keep-for"},
       &Options::archive_keep_for_s},
      {{"archive", "archive-interval", "", kSeconds, false, false, 1, 3600, "",
        "Seconds between uploads of the log.", "interval"},
       &Options::archive_interval_s},
      {{"archive", "restore-from", "", kString, false, true, 0, 0, "",
        "Archive that a new cluster starts from. A node that has data, or can join a cluster, "
        "ignores it."},
       &Options::restore_from},
      {{"archive", "restore-until", "", kString, false, false, 0, 0, "",
        "Last lsn or time that restore-from restores; empty: the end of the archive."},
       &Options::restore_until},
      {{"archive", "restore-history", "", kString, false, false, 0, 0, "",
        "Id of the history that restore-from restores, if the archive has several. A:B restores A, "
        "and leaves out B, which was restored from it."},
       &Options::restore_history},
      {{"archive", "restore-optional", "", kBoolean, false, false, 0, 0, "",
        "Start empty if the store of restore-from answers that it has no history."},
       &Options::restore_optional},
  };
}

}  // namespace kvorum::server
