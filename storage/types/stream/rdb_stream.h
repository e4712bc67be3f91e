// Streams in Redis's format. In brackets, what later types have added:
//
//   stream   = nodes, length, last ID, [19: first ID, highest deleted ID, entries ever added],
//              groups, [26: seconds and tokens to keep, producers, tokens ever added, duplicates]
//   producer = name, its tokens, each with its entry's ID
//   node     = its ID, and a listpack: how many entries live, how many are deleted, field names, 0,
//              entries
//   entry    = flags, its ID minus the node's, values for the node's names or names and values,
//              how many elements these were
//   group    = name, last delivered ID, [19: entries read], pending entries, consumers,
//              [27: IDs of pending entries that are released, in their order]
//   consumer = name, when it was seen, [21: when it last got something], IDs of its pending entries
//
// Pure but for the input, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/steps.h"
#include "storage/disk/byte_range.h"
#include "storage/rdb/rdb_format.h"
#include "storage/rdb/rdb_input.h"
#include "storage/types/stream/stream_rows.h"

namespace kvorum::storage {

// Flags of an entry.
inline constexpr uint64_t kRdbEntryDeleted = 1;
inline constexpr uint64_t kRdbEntryHasNamesOfNode = 2;

// Makes the rows (stream_rows.h) of the stream behind `type`. False, with the reason in the input's
// status, if they would have more than `max_bytes` or would not agree with each other.
// `active_times`: what write_active_times() has written for it, or empty.
[[nodiscard]] bool take_stream(RdbInput& input, RdbType type, std::string_view active_times,
                               uint64_t max_bytes, std::string& rows);

// The oldest type from which Redis gets the whole state; for an old one, active times do not count.
// Valkey gets no tokens, and released entries go to a consumer with an empty name. `rows`
// are in the order of their names, as in a snapshot; otherwise their source fails.
[[nodiscard]] RdbType rdb_type_of_stream(ByteRange rows, RdbTarget target);
// Writes the stream as a value of that type, with pauses (rdb_output.h).
base::Steps write_rdb_stream(ByteRange rows, RdbTarget target, std::string& out);
// If the type for RdbTarget::kOldRedis loses active times, writes a kRdbNoteFact with 8 bytes for
// each consumer, in the order in which the value has them.
base::Steps write_active_times(ByteRange rows, std::string& out);

// Type 15 does not say how many entries a group has read. This is what Redis assumes.
[[nodiscard]] inline uint64_t assumed_entries_read(StreamId delivered, uint64_t length,
                                                   StreamId first_entry, StreamId last_id) {
  if (length == 0 || delivered == last_id) return length;
  if (delivered > first_entry) return kUnknownEntriesRead;
  return delivered == first_entry ? 1 : 0;
}

}  // namespace kvorum::storage
