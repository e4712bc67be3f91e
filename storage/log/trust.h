// Decides at each start whether a node still has all that it acknowledged, from what its last run
// stored (end_mark.h) and what recovery found. The server and kvorum-wal verify share the table.
// Torn and damaged frames are judged before, by recovery_table.h. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "storage/log/end_mark.h"
#include "storage/log/identity.h"
#include "storage/log/recovery.h"

namespace kvorum::storage {

// What the directory is known to lack.
enum class Lack : uint8_t {
  kNothing,
  kLastWrites,  // records that were not synced, or the last batch
  kSynced,      // more than a power cut can take
  kEverything,  // a log was begun, and neither log nor snapshot is left
};

// Where the last run left what it had acknowledged.
enum class Kept : uint8_t {
  kOnDisk,
  kInCache,      // partly in the kernel's cache, which is intact
  kInLostCache,  // partly in the kernel's cache, which may have been lost
  kUnknown,      // the end mark is gone
};

struct Evidence {
  bool member = false;  // of a cluster: other nodes have the records too
  Lack lack = Lack::kNothing;
  bool copied = false;
  Kept kept = Kept::kOnDisk;
};

enum class Trust : uint8_t {
  kWhole,
  kWarned,       // starts with what it has, as nobody has more
  kRefused,      // does not start
  kDoubtful,     // does not vote until it has caught up
  kDamaged,      // like kDoubtful, and may have lost a membership change
  kNewInstance,  // starts as a wiped node does
};

// An input that is not set matches every value.
struct TrustRow {
  bool member = false;
  Lack lack = Lack::kNothing;
  std::optional<bool> copied;
  std::optional<Kept> kept;
  Trust trust = Trust::kWhole;
  std::string_view reason;

  [[nodiscard]] bool matches(const Evidence& evidence) const;
};

[[nodiscard]] std::span<const TrustRow> trust_rows();
// Exactly one row matches.
[[nodiscard]] const TrustRow& decide_trust(const Evidence& evidence);

// What the node has read from its data directory at startup.
struct Findings {
  const std::string& directory;
  const Identity& identity;
  const RecoveredLog& log;
  std::optional<EndMark> mark;
  bool has_snapshot = false;
  bool member = false;
  // A guess, used only if the last run was a build without end marks.
  Kept kept_by_older_build = Kept::kOnDisk;
  bool first_start_unfinished = false;  // so it may have left a segment and no mark
};

struct TrustVerdict {
  Trust trust = Trust::kWhole;
  bool copied = false;
  std::string reason;  // names the directory, what it lacks, and what follows; empty for kWhole
};

[[nodiscard]] TrustVerdict judge_directory(const Findings& findings);

// Adds to `log` what Wal::start and the replica have to know of the verdict and the mark.
void apply_trust(Trust trust, const std::optional<EndMark>& mark, RecoveredLog& log);

// True if no segment is left, not even after a damaged one. Any segment would still show the node's
// vote and how far its log went, so that it could stay a voter.
[[nodiscard]] bool is_empty(const RecoveredLog& log);

}  // namespace kvorum::storage
