// What nodes tell each other, as RESP arrays on the client port: REPLCONF HELLO, VOTE, APPEND, ACK
// … docs/internals/replication.md has the table of messages. Pure functions; bytes in, messages
// out.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "replication/cannot_elect.h"
#include "replication/membership.h"
#include "replication/message.h"
#include "resp/parser.h"
#include "server/engine/keys/used_key.h"
#include "server/engine/session/client_pause.h"
#include "server/engine/session/subscription.h"
#include "storage/disk/cluster_version.h"
#include "storage/disk/types.h"
#include "storage/log/record.h"
#include "storage/values/digest.h"

namespace kvorum::server::peer {

// Longer messages travel in parts of this many bytes, which short ones overtake.
inline constexpr size_t kPartBytes = 64 * 1024;
// A message of this many bytes still travels whole: kPartBytes of records with its other fields.
inline constexpr size_t kMaxWholeBytes = kPartBytes + 1024;
// No message is longer, put together: the longest record with its other fields.
inline constexpr size_t kMaxMessageBytes = storage::kMaxRecordPayloadBytes + kPartBytes;

// Says who dials; the dialled node answers with its own, as an array of the same strings. A later
// version may have more fields after these: they are ignored.
struct Hello {
  uint32_t version = storage::newest_version();  // the newest that this node knows
  // Only in our own, and not sent: the cluster's version. Nodes that do not know it are refused.
  uint32_t cluster_version = storage::kOldestReadVersion;
  std::string cluster_id;
  std::string secret;  // on the wire: a proof of it (links/challenge.h)
  storage::NodeId node{0};
  storage::InstanceId instance{};
  storage::Incarnation incarnation{};  // zeros: never a member of a cluster
  uint64_t boot = 0;
  // Sent as one field:
  uint32_t noted = storage::kOldestReadVersion;  // its directory's version: 16 bits
  uint64_t start = 0;                            // drawn when the process started: 48 bits
};

// The sender's data directory has this version now (storage/log/identity.h).
struct DirectoryVersion {
  uint32_t version = 0;
};

// The birth of a cluster, from its founder to everybody who has said "never a member".
struct Birth {
  storage::Incarnation incarnation{};
  uint64_t hash_seed = 0;
  std::string record;  // the first record of the log, as encoded: the membership
};

// The newest membership that the sender knows to be committed. With it a node whose log is behind
// finds the members, and a node that was removed learns that.
struct Members {
  storage::Lsn lsn{0};  // in force there
  replication::Membership membership;
};

struct SnapshotChunk {
  storage::Term term{0};  // of the leader that sends it
  storage::Position cut;
  uint64_t total_bytes = 0;
  uint64_t offset = 0;
  bool keyspace_only = false;  // it answers SnapshotWanted: the receiver's log stays
  std::string bytes;
};

struct SnapshotAck {
  storage::Term term{0};
  storage::Position cut;
  uint64_t offset = 0;  // everything before it has arrived; total_bytes: verified, durable, loaded
  bool failed = false;
};

// The archive needs these committed records, which the sender's log lacks (log_borrower.h).
struct LogWanted {
  static constexpr uint32_t kSince = 17;

  storage::Lsn first{0}, last{0};
};

// The answer: some of them, from the first on.
struct LogRecords {
  storage::Lsn first{0};
  std::string records;  // whole, as encoded; each was verified. Empty: the sender lacks the first
};

// The leader asks a follower to sync its log now, for WAITAOF.
struct Sync {
  storage::Lsn through{0};
};

// Sent to all peers whenever it changes (standings.h).
struct Standing {
  uint32_t priority = 0;         // the sender's replica-priority
  storage::Term chosen_term{0};  // its leader was chosen on purpose, whatever the priorities say
  std::vector<storage::NodeId> silent = {};  // from a leader: connected, but not answering
  bool announced = true;                     // the sender's replica-announced
  enum class Snapshot : uint8_t { kNone, kWaiting, kWriting };  // see snapshot_turns.h
  Snapshot snapshot = Snapshot::kNone;                          // not sent if kNone
  storage::Lsn archive_hold{0};                                 // see archive_hold.h
  uint64_t declared = 0;          // not sent if 0; see declared_members.h
  storage::Lsn archives_from{0};  // the oldest record that the sender could upload; not sent if 0
  bool witness = false;           // not sent if false, unless data_bytes is
  uint64_t data_bytes = 0;        // upper bound on the sender's snapshot size; not sent if 0
  static constexpr uint32_t kRenamedSince = 17;
  std::vector<std::string> renamed = {};  // see peer_renames.h; not sent if empty
  bool operator==(const Standing&) const = default;
};

// Repeated to all peers while the sender has no leader (leader_watch.h).
struct Leaderless {
  replication::VoterState state;
};

// The digests of the users and cluster-wide options of the sender: see NodeFiles.
struct Files {
  uint64_t start = 0;                       // as in Hello
  std::string users, options, own_options;  // see pack_settings
  bool has_requirepass = false;
  uint64_t usable_memory = 0;       // not sent if 0
  bool lacks_shard_secret = false;  // likewise
  uint32_t password_mark = 0;       // likewise
  std::string password = {};        // in hex; since kClusterPasswordVersion; not sent if empty
  bool has_users = false;           // likewise
};

// A node's files have changed since it last read them (file_edits.h).
struct Edits {
  bool of_users = false;               // or else of options
  uint64_t serial = 0;                 // of the last reading
  std::string digests_before, values;  // see pack_settings
  bool only_note = false;              // a command has made file and cluster equal already
};

// The leader's answer: the edits are settled once `record` is committed.
struct Edited {
  uint64_t serial = 0;
  storage::Position record;
  std::string outcome;  // for the log
};

// A differing node asks for a snapshot of at least this lsn, for its keyspace alone.
struct SnapshotWanted {
  storage::Lsn at_least{0};
};

// Commands of one client, from its node to the leader.
struct Commands {
  static constexpr size_t kMaxUnderWay = 16'384;  // of one stream

  uint64_t stream = 0;             // the follower's name for its client, never used twice
  uint64_t sequence = 0;           // of the first of them: 1, 2, 3 … in each stream
  storage::Term term{0};           // of the leader they are meant for: another one refuses them
  uint64_t oldest_unanswered = 0;  // the follower has the replies before it
  std::string bytes;               // packed_commands.h
  size_t count = 0;                // of commands in `bytes`; not sent
};

// What has become of them. Both `calls` and `bytes` go on where the last message has left off, and
// may end in the middle of an entry or a reply.
struct Replies {
  static constexpr size_t kMaxBytes = kPartBytes / 2;  // of each of the two

  uint64_t stream = 0;
  uint64_t sequence = 0;       // the replies up to this one are whole now
  storage::Position reflects;  // what the follower must have applied before it reads for the client
  bool cut_off = false;        // the client has passed a limit at the leader, and is to be closed
  std::string calls;           // call_report.h
  std::string bytes;
  // They were sent ahead, and count only once this record is committed. Not sent if it is zeros.
  storage::Position after = {};
};

// Refuses forwarded commands, or ends their stream.
struct Relay {
  // In place of a sequence: the stream has ended, and has no record after `reflects`.
  static constexpr uint64_t kEnded = 0;

  uint64_t client = 0;
  uint64_t sequence = 0;  // certainly not executed, and nothing after it: may be sent again
  storage::Position reflects = {};
};

// A follower's reads wait for the leader's commit position (read_index.h).
struct ReadIndex {
  storage::Term term{0};  // of the leader it is meant for: another one refuses it
  uint64_t sequence = 0;  // identifies the request, even across restarts of the follower
  // The sender is not doubtful, so it has never been in a later term. Not sent in COUNT.
  static constexpr uint32_t kVouchesSince = 17;
  bool vouches = false;
};

struct ReadIndexAck {
  storage::Term term{0};  // of the request, as is the sequence
  uint64_t sequence = 0;
  storage::Lsn index{0};  // everything answered before the request came is at or before it
  bool refused = false;   // not the leader, or not any more: ask the current one
  uint64_t users = 0;     // the leader's Users::revision(); 0: not told
  int64_t time_us = 0;    // the time of day; 0: not told
  uint64_t message = 0;   // number of the newest message that the follower is yet to confirm, or 0
  // Not 0: these voters may have committed more than `index` by counting, up to this record.
  storage::Lsn countable{0};
  std::vector<storage::NodeId> counting = {};
};

// Asks another follower, beside the leader, for Replica::counted(). If that is not known, there is
// no answer.
struct Count {
  ReadIndex request;
};
struct Counted {
  ReadIndex request;
  storage::Lsn lsn{0};
};

// The follower's client is gone: forget its session.
struct Gone {
  uint64_t client = 0;  // never 0
};

// The follower is alive, though its answer to the leader waits for the disk. It is sent as the GONE
// of client 0, which every build passes over.
struct Alive {};

// The follower wants a command back: the leader refuses it if it still waits. If the leader does
// not have the stream, it says where its log ends (Relay::kEnded).
struct Recall {
  uint64_t client = 0;
  uint64_t sequence = 0;
};

// The follower has the stream's replies up to this one, and passes them on to its client. Sent only
// to a leader that has asked for it (CallReport::Note::kWantsReceipt).
struct Received {
  uint64_t stream = 0;
  uint64_t sequence = 0;
};

// Published messages, in order. The sender numbers them from its start.
struct Messages {
  uint64_t last = 0;  // number of the last of them
  std::string bytes;  // packed_messages.h

  // What a receiver needs to take messages that are sent again after a reset:
  uint64_t start = 0;       // the sender's Hello::start
  uint64_t first = 0;       // number of the first message in `bytes`; the others follow by one
  int64_t waited_us = 0;    // how long the last of them has waited for the link; 0: it has not
  uint64_t lost = 0;        // number of the newest message that the sender has given up, or 0
  int64_t lost_age_us = 0;  // how long ago that was published
};

// The subscribers here have been given the messages up to this one.
struct MessagesAck {
  uint64_t last = 0;
};

// How many subscribers these names have at the sender now. On a new connection all counts are 0.
struct Subscribers {
  static constexpr size_t kMaxCounts = 512;
  // Longer names are not reported: with each new connection they would hold up the log's records.
  static constexpr size_t kMaxNameBytes = 64 * 1024;

  struct Count {
    Subscription kind = Subscription::kChannel;
    std::string name;
    uint32_t subscribers = 0;
  };
  std::vector<Count> counts;
};

// A sample of the keys that were used at the sender, for eviction.
struct Used {
  std::vector<UsedKey> keys;  // at most kMaxUsedKeys
};

// The keyspace's digest at a digest record.
struct DigestReport {
  storage::Lsn lsn{0};
  storage::Digest digest = 0;
};

// The leader's verdict: your keyspace differs from a majority's at this lsn.
struct Differs {
  storage::Lsn lsn{0};
  storage::Digest majority = 0;
};

// Records that their node had to drop and that were never committed, for the leader to merge
// (orphan_merge.h). Without records: how much is to come.
struct Orphans {
  storage::Term term{0};    // of the leader it is meant for: another one ignores it
  uint64_t files_left = 0;  // not yet offered whole; counts only without records
  std::string records;      // whole, as encoded; each was verified
};

struct OrphansAck {
  storage::Term term{0};
  storage::Position last;  // of the records: they are judged, and what was merged is committed
  uint64_t merged = 0;     // records that won
  uint64_t lost = 0;       // newer ones are in their place
  uint64_t kept = 0;       // cannot be merged
  bool refused = false;    // not now: come again
};

// An operator's command that concerns the receiver, such as SCRIPT KILL (node_requests.h).
struct Request {
  static constexpr size_t kMaxWords = 64;
  static constexpr size_t kMaxWordBytes = 256;

  uint64_t number = 0;  // higher than that of the sender's last one
  bool resp3 = false;
  std::vector<std::string> words;
};

// To a Request or a Pause.
struct Answer {
  uint64_t number = 0;
  std::string reply;  // as a client gets it; empty for a Pause
};

// What the sender knows of CLIENT PAUSE (cluster_pause.h).
struct Pause {
  static constexpr int64_t kMost = INT64_MAX / 2;  // of stamps and times

  uint64_t number = 0;  // for the Answer; 0: none is wanted
  int64_t ended = 0;    // stamp: the pauses up to this one are over
  int64_t begun = 0;    // stamp of the newest pause
  ClientPause::Mode mode = ClientPause::Mode::kNone;
  int64_t left_us = 0;
};

// A script has begun to keep the sender busy, or does so no longer (busy_nodes.h).
struct Busy {
  enum class With : uint8_t { kNothing, kScript, kFunction };

  With with = With::kNothing;
  storage::NodeId client_node{0};  // that the script's client is connected to
};

// A part of a message longer than kPartBytes: the parts of one link, put together, are the whole
// RESP array.
struct Part {
  bool last = false;
  std::string bytes;
};

using Message =
    std::variant<replication::Message, Hello, DirectoryVersion, Birth, Members, SnapshotChunk,
                 SnapshotAck, SnapshotWanted, Commands, Replies, Messages, MessagesAck, Relay, Gone,
                 Alive, Recall, ReadIndex, ReadIndexAck, Count, Counted, Subscribers, Used,
                 DigestReport, Differs, Orphans, OrphansAck, Request, Answer, Pause, Busy, Sync,
                 Standing, Leaderless, Files, Edits, Edited, Part, Received, LogWanted, LogRecords>;

// A replication::Message is sent with the fields that its kind uses (replication/message.h) and
// wall_us. `from` and `to` are not sent: the link knows them. An append's records are not in
// `head`: they follow as `records`, then `tail` ends the array.
[[nodiscard]] std::string encode(const Message& message);
struct EncodedAppend {
  std::string head;  // up to and with the bulk's length line
  std::string tail;  // "\r\n"
};
// REQUIRES: message.kind == kAppend, message.records is empty.
[[nodiscard]] EncodedAppend encode_append(const replication::Message& message,
                                          size_t records_bytes);

// `arguments`: REPLCONF, the word, its fields. The records of an append are decoded with the
// incarnation (each checksum verified) and point into `arguments`. Errors name the word, the field,
// what was expected and what came, made printable and cut; of a HELLO, which holds the secret,
// nothing is quoted.
[[nodiscard]] absl::StatusOr<Message> decode(const storage::Incarnation& incarnation,
                                             resp::Arguments arguments);
// True for a word that is a message between nodes (not LISTENING-PORT, CAPA, GETACK … of Redis).
[[nodiscard]] bool is_peer_word(std::string_view word);

// As encode(hello), but with an empty secret: it asks for a challenge, and is what proofs cover.
[[nodiscard]] std::string encode_without_secret(const Hello& hello);

// One part of a long message: REPLCONF PART … around a piece of its bytes.
[[nodiscard]] std::string encode_part(std::string_view bytes, bool last);

// Puts the parts of one connection together. Holds one message at a time.
class PartAssembler {
 public:
  PartAssembler();

  // True: the message is whole, arguments() is what decode takes. After an error the connection is
  // of no use any more.
  [[nodiscard]] absl::StatusOr<bool> add(const Part& part);
  // Valid until the next add(). REQUIRES: add() said true.
  resp::Arguments arguments() const { return parser_.arguments(); }
  // Frees the memory of a message that has been dealt with; else the next one reuses it.
  void release() { parser_.release_memory(); }

 private:
  resp::Parser parser_;
};

}  // namespace kvorum::server::peer
