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
// |    | a shard's leader logs its unconfirmed messages; shards tell each other of lost ones |
// |    | the copy for a joining region has the primary's quorums |
// |    | a joining region says whether it has a password |
// |    | the log notes a backup from before REGION CREATE or SHARD CREATE |
// |    | the leader says when a forwarded command waits for a key |
// |    | a follower confirms that it has received the page of a cursor |
// |    | the file kvorum-dump has the digest of the dumped keyspace |
// |    | an archive's history notes the others that it has run beside |
// |    | a leader asks other members for the log that its archive lacks |
// |    | the options of search and Bloom filters are options of the cluster |
// |    | the log notes what of a source's search has not come along |
// |    | a search field may be named like an option |
// |    | indexes with FOLD, FILTER, LANGUAGE_FIELD or SKIPINITIALSCAN |
// |    | synonyms, dictionaries and suggestions |
#pragma once

#include <cstdint>

namespace kvorum::storage {

// Data of every version from this one on opens. old_formats.h has what that takes.
inline constexpr uint32_t kOldestReadVersion = 1;
// That of the last release. Below it a node serves no clients, and no program that knows less is a
// peer, so code may take everything up to here for granted. Each release moves it up.
inline constexpr uint32_t kOldestRunningVersion = 16;
inline constexpr const char* kOldestRunningRelease = "0.7.0";

// Since when the log holds requirepass, and a login in any member's files reaches it.
inline constexpr uint32_t kClusterPasswordVersion = 17;
// Since when a shard's map names its earlier deployments, and changes of users spread among shards.
inline constexpr uint32_t kShardHistoryVersion = 17;
// Since when every leader of a shard logs its unconfirmed messages before it leaves.
inline constexpr uint32_t kMessageHandOverVersion = 17;
// Since when a record counts the messages that did not fit into it.
inline constexpr uint32_t kOmittedMessagesVersion = 17;
// Since when the log says where a cluster last ran, and whether it is a copy.
inline constexpr uint32_t kAddressesVersion = 17;
// Since when a joining region takes the primary's quorums.
inline constexpr uint32_t kCopiedQuorumsVersion = 17;
// Since when a new cluster with a region's name and secret waits for REGION CREATE.
inline constexpr uint32_t kRegionInUseVersion = 17;
// Since when a leader's call reports have notes, and a follower sends RECEIVED.
inline constexpr uint32_t kCallNotesVersion = 17;
// Since when a field of a search index may be named like an option, an index may have FOLD, FILTER,
// LANGUAGE_FIELD or SKIPINITIALSCAN, and there are synonyms and dictionaries.
inline constexpr uint32_t kSearchOptionsVersion = 17;
// Since when a key can hold suggestions.
inline constexpr uint32_t kSuggestionsVersion = 17;
// Since when the file kvorum-dump has a digest.
inline constexpr uint32_t kDumpDigestVersion = 17;
// Since when an archive has `beside-` objects.
inline constexpr uint32_t kArchiveBesideVersion = 17;
// Since when the log may hold the options of [modules].
inline constexpr uint32_t kModuleOptionsVersion = 17;
// Since when the log notes the source's indexes that were left out.
inline constexpr uint32_t kSearchObstaclesVersion = 17;

// The newest version that this build knows.
[[nodiscard]] uint32_t newest_version();

}  // namespace kvorum::storage
