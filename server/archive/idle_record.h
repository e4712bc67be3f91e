// Tells the records that a cluster logs although nobody writes. Pure, any thread.
#pragma once

#include "storage/log/record.h"

namespace kvorum::server {

// True if a restore gives the same data without this record: a no-op, a digest, the heartbeat of a
// region, or the offset after a source's ping.
[[nodiscard]] bool is_idle_record(const storage::RecordView& record);

}  // namespace kvorum::server
