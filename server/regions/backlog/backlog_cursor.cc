#include "server/regions/backlog/backlog_cursor.h"

#include "base/text.h"

namespace kvorum::server {

BacklogCursor::Stop BacklogCursor::read(storage::Lsn last,
                                        absl::FunctionRef<void(const storage::RegionRecord&)> visit,
                                        absl::FunctionRef<bool()> enough) {
  if (!malformed_.ok()) return Stop::kFailed;
  const Stop stop = scan_.read(last, [&](const storage::RecordView& record) {
    if (notes_.read(record, visit)) return !enough();
    malformed_ = absl::DataLossError(
        base::concat("the record at lsn ", position().value(), " has a malformed note"));
    return false;
  });
  return malformed_.ok() ? stop : Stop::kFailed;
}

}  // namespace kvorum::server
