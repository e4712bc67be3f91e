// The kinds of faults that a simulation has, and how often each has struck. A campaign in which one
// never did proves nothing about it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace kvorum::simulation {

enum class Fault : uint8_t {
  kCrash,
  kPowerCut,
  kPowerCutInsideWrite,
  kPowerCutEverywhere,
  kCleanStop,
  kWipe,
  kPause,
  kLongCommand,
  kTransfer,
  kPartition,
  kOneWayPartition,
  kBridge,
  kIsolate,
  kConnectionBreak,
  kDelay,
  kSlowFollower,
  kMessageDrop,
  kMessageDuplicate,
  kMessageReorder,
  kSlowDisk,
  kStuckDisk,
  kDiskFull,
  kFailedSync,
  kBitFlip,
  kClockJump,
  kClockDrift,
  kMemberChange,
  kOptionChange,
  kSuspend,
  kOutage,
  kFaultsInARow,
  kBackup,
  kFsyncPolicy,
  kKillInsideWrite,
  kPriority,
  kWitnessTurned,  // into a data node, or back
  // Not drawn: consequences of the drawn faults, and upgrades.
  kElection,
  kEarlyCampaign,              // after the leader's connection has ended
  kEarlyCampaignBesideLeader,  // such a campaign, though a node still leads
  kLogTruncated,
  kLogReplaced,  // by a snapshot
  kUnknownOutcome,
  kRefused,
  kWatchTouched,
  kForwarded,
  kIndexedRead,  // linearizable, at a follower
  kTokenTaken,   // at another connection than the one that it was given to
  kQuorumChanged,
  kDivergenceChanged,
  kTimingChanged,
  kMemberAdded,
  kLearnerAdded,
  kMemberPromoted,
  kMemberRemoved,
  kLeaderRemoved,
  kMemberAddedAgain,
  kCachedKeyDropped,
  kCacheEmptied,
  kOrphanMerged,
  kOrphansJudged,  // a file of them
  kOtherBuild,     // a node is stopped and comes back as an older or a newer build
  kVersionRaised,
  kOldBuildRefused,  // by a directory of a newer version
  kWaiterServed,     // at a follower, after half of its time or more
  kScriptAnswered,
  kRolledBack,
  kRetryAnswered,  // after an unknown outcome
  kReplyFromLog,
  kMessageHeard,  // of a script or transaction
  kPlannedChanges,
  kUserChanged,
  kRightUsed,
  kRightDenied,
  kChangesRead,
  kChangesSnapshot,  // read to its end
  kChangesGone,      // NOPOSITION
  kBackupChecked,
  kListingAtFollower,  // KEYS or SCAN, checked by the model
  kScriptReadAtFollower,
  kMajorityServed,  // while the other nodes stayed down
  kSlowPreferredNode,
  kStoreOutage,
  kStoreCallFailed,
  kStoreCallLate,
  kArchivePruned,
  kArchiveRestored,
  kCaretaker,
  kSnapshotAtWitness,
  kFirstLoss,  // one for each DataLoss::Kind, in that order
  kCount = kFirstLoss + 10,
};
inline constexpr size_t kFaultCount = static_cast<size_t>(Fault::kCount);
inline constexpr size_t kDrawnFaultCount = static_cast<size_t>(Fault::kElection);

inline constexpr std::array<std::string_view, kFaultCount> kFaultNames = {
    "crash",
    "power cut",
    "power cut inside a write",
    "power cut everywhere",
    "clean stop",
    "wiped disk",
    "pause",
    "long command",
    "leadership transfer",
    "partition",
    "one-way partition",
    "bridge partition",
    "isolated node",
    "broken connection",
    "delayed network",
    "slow follower",
    "dropped message",
    "duplicated message",
    "reordered message",
    "slow disk",
    "stuck disk",
    "full disk",
    "failed fsync",
    "flipped bit",
    "clock jump",
    "clock drift",
    "change of members",
    "change of options",
    "suspended machine",
    "majority away",
    "faults in a row",
    "backup",
    "fsync policy changed",
    "kill inside a write",
    "priority changed",
    "witness turned into a data node or back",
    "election",
    "early campaign",
    "early campaign beside a leader",
    "log truncated",
    "log replaced by a snapshot",
    "outcome unknown",
    "command refused",
    "watched key touched",
    "command forwarded",
    "linearizable read at a follower",
    "token taken",
    "write quorum changed",
    "divergence changed",
    "timing changed",
    "member added",
    "learner for good added",
    "learner promoted",
    "member removed",
    "leader removed",
    "removed member added again",
    "cached key invalidated",
    "whole cache invalidated",
    "orphan merged",
    "orphans judged",
    "other build",
    "version raised",
    "old build refused",
    "waiter served at a follower",
    "script answered",
    "rolled back",
    "retry with a request id answered",
    "reply from the log",
    "message of a script or transaction heard",
    "planned changes judged",
    "user changed",
    "right used",
    "right denied",
    "changes read",
    "snapshot of changes read",
    "position of changes gone",
    "backup checked",
    "keys listed at a follower",
    "reading script at a follower",
    "majority served",
    "preferred node with a slow disk",
    "outage of the archive's store",
    "failed call of the store",
    "late call of the store",
    "archive pruned",
    "archive restored",
    "witness elected",
    "snapshot stored at a witness",
    "old copy in a new directory",
    "old copy over the directory",
    "old copy of the changed files",
    "missing segment",
    "empty segment",
    "shortened segment",
    "missing segment and end mark",
    "power cut without fsync",
    "new mount without fsync",
    "failed write-back",
};

struct FaultCounters {
  std::array<uint64_t, kFaultCount> struck{};

  void count(Fault fault) { ++struck[static_cast<size_t>(fault)]; }
  uint64_t of(Fault fault) const { return struck[static_cast<size_t>(fault)]; }
  void add(const FaultCounters& other) {
    for (size_t i = 0; i < kFaultCount; ++i) struck[i] += other.struck[i];
  }
};

}  // namespace kvorum::simulation
