// The version of what a cluster writes and what its nodes tell each other: one number for records,
// snapshots, backups, the membership, the identity file and the messages between nodes.
//
// The membership says which version is in force. A leader writes nothing that needs a later version
// (server/cluster/view/cluster_view.h, version()), so that nodes can be upgraded one by one, and
// downgraded again. docs/internals/replication.md, Versions. Pure, any thread.
//
// | version | brought in |
// |---|---|
// | 1 | everything up to December 2026 |
// | 2 | the version in the membership; the birthmark in the identity file |
// | 3 | the time of day in records and answers to candidates |
// | 4 | hashes, lists, sets and sorted sets |
// | 5 | streams; hash fields that expire; records that name their forwarded command |
// | 6 | the system database; evictions that differ from deletes, and reports of used keys |
// | 7 | replies and published messages in records; reports of subscribers |
// | 8 | forwarded commands name their client; confirmed messages; options; events of strings |
// | 9 | streams: active times, released entries, idempotent producers; the score -0; renames; |
// |   | fuller call reports; options for sets and idempotent producers |
// | 10 | users; forwarded commands name their user; the secret is proven by challenge |
// | 11 | regions: notes in records, the tables of bases, links |
// | 12 | records tell expiries from deletes, and name due fields; the state of a source |
// | 13 | regions agree on the time of day |
// |    | the source's server and version, and the offset of its last write |
// |    | notices between regions; their common version; evictions that spare concurrent writes |
// |    | every run leaves an end mark; followers say how far they have synced |
// |    | followers tell the leader that a client's write was lost |
// |    | the write quorum, divergence and the timing can change |
// |    | snapshots say where earlier terms ended |
// |    | nodes report edits of their files; the log notes which were applied |
// | 14 | a restored directory keeps the options of the membership |
// |    | nodes without a leader tell each other whether they can vote |
// |    | peers prove a secret on an open connection, and ask each other to dial again |
// |    | nodes tell each other what their files say |
// |    | the log says that a cluster has left its region |
// |    | a region's leader logs which keys it doubts |
// |    | shards: their map and links |
// | 15 | nodes tell each other of memory and snapshots; the log has the default of maxmemory |
// |    | the archive is compressed, and has a folder for each hour |
// | 16 | a forwarded WATCH is told its place; published messages are sent again after a reset |
// |    | a read index has the time of day and the newest message |
// |    | notify-keyspace-events is an option of the cluster |
// |    | databases from 16 on |
// |    | the definitions of search indexes |
// | 17 | a follower that asks for a read index says that it is not doubtful |
// |    | the log holds requirepass; nodes tell each other the login of their files |
// |    | nodes tell each other which commands they have renamed or disabled |
// |    | the log says where a cluster last ran, and that a future region has been in use |
// |    | a shard's map names its earlier deployments; shards tell each other of changed users |
// |    | the copy for a joining region has the primary's quorums |
#pragma once

#include <cstdint>

namespace kvorum::storage {

// Since when a cluster can hold collections.
inline constexpr uint32_t kCollectionsVersion = 4;
// Since when it can hold streams, and hash fields that expire.
inline constexpr uint32_t kStreamsVersion = 5;
inline constexpr uint32_t kFieldExpiryVersion = 5;
// Since when a record names the forwarded command that made it.
inline constexpr uint32_t kRecordSourceVersion = 5;
// Since when the log holds more than keys (kSystemDatabase).
inline constexpr uint32_t kSystemDatabaseVersion = 6;
// Since when the log tells evictions from deletes, and nodes report which keys are used.
inline constexpr uint32_t kEvictionVersion = 6;
// Since when a record holds what its command has answered and published.
inline constexpr uint32_t kRecordOutputVersion = 7;
// Since when all nodes recognise a published message that comes twice, so that PUBLISH can go
// through the leader.
inline constexpr uint32_t kMessageIdVersion = 8;
// Since when the log holds options of the cluster.
inline constexpr uint32_t kSharedOptionsVersion = 8;
// Since when the log tells every keyspace event: those of strings, and of writes that change
// nothing.
inline constexpr uint32_t kAllEventsVersion = 8;
// Since when a stream holds the active times of consumers, pending entries without a consumer, and
// the IDs by which it recognises a repeated XADD.
inline constexpr uint32_t kStreamExtrasVersion = 9;
// Since when a sorted set can hold the score -0.
inline constexpr uint32_t kNegativeZeroVersion = 9;
// Since when a follower tells the leader what rename-command has changed.
inline constexpr uint32_t kCommandNamesVersion = 9;
// Since when the leader tells a client's node of large requests and replies, and of the keys that
// its scripts read.
inline constexpr uint32_t kFullCallReportVersion = 9;
// Since when every leader knows the options set-max-listpack-* and stream-idmp-*.
inline constexpr uint32_t kNewerOptionsVersion = 9;
// Since when the log holds users, and the leader is told whose commands are forwarded.
inline constexpr uint32_t kUsersVersion = 10;
// Since when nodes prove the cluster's secret by challenge, and do not send it.
inline constexpr uint32_t kChallengeVersion = 10;
// Since when a cluster can be a region.
inline constexpr uint32_t kRegionsVersion = 11;

// Since when the log alone tells every change, and a cluster can follow a Redis or Valkey.
inline constexpr uint32_t kMigrationVersion = 12;
// Since when the log says which server and version the source is.
inline constexpr uint32_t kSourceServerVersion = 13;
// Since when the log says at which offset the source has last changed data.
inline constexpr uint32_t kSourceFailoverVersion = 13;
// Since when regions judge by the time that most of their clocks agree on.
inline constexpr uint32_t kRegionTimeVersion = 13;
// Since when regions send each other notices, and an eviction spares concurrent writes.
inline constexpr uint32_t kRegionEvictionVersion = 13;
// Since when a quorum read waits for the merge of its keys.
inline constexpr uint32_t kReadersWaitVersion = 13;
// Since when a region's greeting names the other regions.
inline constexpr uint32_t kGreetingMembersVersion = 13;
// Since when the log says that a copied directory still has to be checked against other regions.
inline constexpr uint32_t kDirectoryCheckVersion = 13;
// Since when the log says that a cluster has left its region.
inline constexpr uint32_t kRegionLeftVersion = 14;
// Since when a region's leader logs which keys it doubts.
inline constexpr uint32_t kStoredDoubtVersion = 14;
// Since when a directory without an end mark has lost it. Older builds ignore the file.
inline constexpr uint32_t kEndMarkVersion = 13;
// Since when a follower tells the leader that its client's last write was lost.
inline constexpr uint32_t kLostWriteVersion = 13;
// Since when the options in the membership can change, and a forwarded write without CLIENT QUORUM
// goes by the leader's write quorum.
inline constexpr uint32_t kMembershipOptionsVersion = 13;
// Since when a snapshot says where earlier terms ended.
inline constexpr uint32_t kTermEndsVersion = 13;
// Since when a cluster can be a shard.
inline constexpr uint32_t kShardsVersion = 14;
// Since when no node holds the data twice, so that memory-limit can give it more than half.
inline constexpr uint32_t kMemoryShareVersion = 15;
// Since when moves compare users and functions, and a shard stores that it was drained.
inline constexpr uint32_t kAlikeShardsVersion = 15;
// Since when an archive is compressed, and its log lies in a folder for each hour.
inline constexpr uint32_t kArchiveHoursVersion = 15;
// Since when there are JSON documents and Bloom filters.
inline constexpr uint32_t kModuleTypesVersion = 15;
// Since when scripts spell numbers in the shortest form, unless the data says otherwise.
inline constexpr uint32_t kShortestNumbersVersion = 15;
// Since when a leader tells a follower after which record its client's WATCH holds.
inline constexpr uint32_t kWatchLsnVersion = 16;
// Since when notify-keyspace-events is an option of the cluster.
inline constexpr uint32_t kSharedEventsVersion = 16;
// Since when every node takes a CLIENT KILL that also names other nodes' clients.
inline constexpr uint32_t kClientScopeVersion = 16;
// Since when a record can remove a range of a sorted set, equal elements of a list, or pending
// entries of a stream, without naming them.
inline constexpr uint32_t kRangeChangesVersion = 16;
// Since when followers count the voters' syncs, and get the replies of writes ahead.
inline constexpr uint32_t kCountingVersion = 16;
// Since when a segment may begin before the end of the last one is synced.
inline constexpr uint32_t kEarlyStartVersion = 16;
// Since when there are more than 16 databases.
inline constexpr uint32_t kHighDatabasesVersion = 16;
// Since when a shard notes that its default user has a copied password.
inline constexpr uint32_t kCopiedPasswordVersion = 16;
// Since when a change of a document can have several edits, and all their verbs.
inline constexpr uint32_t kDocumentEditsVersion = 16;
// Since when a Bloom filter can have more than 512 MiB, and the effect of its COPY names its type.
inline constexpr uint32_t kLargeFiltersVersion = 16;
// Since when a member can be a witness.
inline constexpr uint32_t kWitnessVersion = 16;
// Since when a leader tells a follower what the `$` of its client's XREAD stands for.
inline constexpr uint32_t kLastIdsVersion = 16;
// Since when the log holds the definitions of search indexes.
inline constexpr uint32_t kSearchVersion = 16;
// Since when the log holds requirepass, and a login in any member's files reaches it.
inline constexpr uint32_t kClusterPasswordVersion = 17;
// Since when a shard's map names its earlier deployments, and changes of users spread among shards.
inline constexpr uint32_t kShardHistoryVersion = 17;
// Since when the log says where a cluster last ran, and whether it is a copy.
inline constexpr uint32_t kAddressesVersion = 17;
// Since when a joining region takes the primary's quorums.
inline constexpr uint32_t kCopiedQuorumsVersion = 17;
// Since when a new cluster with a region's name and secret waits for REGION CREATE.
inline constexpr uint32_t kRegionInUseVersion = 17;
// The oldest version that this build can read, write and speak.
inline constexpr uint32_t kOldestVersion = 1;
// The newest one.
[[nodiscard]] uint32_t newest_version();

}  // namespace kvorum::storage
