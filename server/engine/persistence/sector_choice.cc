#include "server/engine/persistence/sector_choice.h"

#include <algorithm>

#include "base/text.h"
#include "storage/disk/file_system.h"
#include "storage/log/frame.h"
#include "storage/log/segment.h"

namespace kvorum::server {

uint64_t choose_sector_bytes(Host& host, const Options& options) {
  const storage::SectorSize device =
      host.file_system().sector_size(storage::join_path(options.data_dir, "lock"));
  const bool given = options.sector_size != 0;
  const uint64_t bytes =
      given ? options.sector_size : std::min(device.bytes, storage::kMaxSectorBytes);
  if (bytes < device.bytes) {
    host.log(LogLevel::kWarning,
             base::concat("the log is written for smaller sectors than the disk may have, so a "
                          "power cut may destroy acknowledged writes: ",
                          bytes, " bytes instead of ", device.bytes, " (", device.source, ")"));
  } else {
    host.log(LogLevel::kInfo, base::concat("sectors of ", bytes, " bytes (",
                                           given ? "as sector-size says" : device.source, ")"));
  }
  return bytes;
}

}  // namespace kvorum::server
