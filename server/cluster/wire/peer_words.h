// What the encoder and the decoder of messages between nodes share (docs/internals/replication.md,
// Messages).
#pragma once

#include <cstddef>
#include <string_view>

namespace kvorum::server::peer {

inline constexpr std::string_view kVote = "VOTE";
inline constexpr std::string_view kVoted = "VOTED";
inline constexpr std::string_view kAppend = "APPEND";
inline constexpr std::string_view kAck = "ACK";
inline constexpr std::string_view kReject = "REJECT";
inline constexpr std::string_view kTimeoutNow = "TIMEOUT-NOW";
inline constexpr std::string_view kCountable = "COUNTABLE";
inline constexpr std::string_view kHello = "HELLO";
inline constexpr std::string_view kVersion = "VERSION";
inline constexpr std::string_view kBirth = "BIRTH";
inline constexpr std::string_view kMembers = "MEMBERS";
inline constexpr std::string_view kSnapshot = "SNAPSHOT";
inline constexpr std::string_view kSnapshotAck = "SNAPSHOT-ACK";
inline constexpr std::string_view kSnapshotWanted = "SNAPSHOT-WANTED";
inline constexpr std::string_view kLogWanted = "LOG-WANTED";
inline constexpr std::string_view kLogRecords = "LOG-RECORDS";
inline constexpr std::string_view kSync = "SYNC";
inline constexpr std::string_view kStanding = "STANDING";
inline constexpr std::string_view kLeaderless = "LEADERLESS";
inline constexpr std::string_view kFiles = "FILES";
inline constexpr std::string_view kEdits = "EDITS";
inline constexpr std::string_view kEdited = "EDITED";
inline constexpr std::string_view kCommands = "COMMANDS";
inline constexpr std::string_view kReplies = "REPLIES";
inline constexpr std::string_view kMessages = "MESSAGES";
inline constexpr std::string_view kMessagesAck = "MESSAGES-ACK";
inline constexpr std::string_view kRelay = "RELAY";
inline constexpr std::string_view kGone = "GONE";
inline constexpr std::string_view kRecall = "RECALL";
inline constexpr std::string_view kReceived = "RECEIVED";
inline constexpr std::string_view kReadIndex = "READ-INDEX";
inline constexpr std::string_view kReadIndexAck = "READ-INDEX-ACK";
inline constexpr std::string_view kCount = "COUNT";
inline constexpr std::string_view kCounted = "COUNTED";
inline constexpr std::string_view kSubscribers = "SUBSCRIBERS";
inline constexpr std::string_view kUsed = "USED";
inline constexpr std::string_view kDigest = "DIGEST";
inline constexpr std::string_view kDiffers = "DIFFERS";
inline constexpr std::string_view kOrphans = "ORPHANS";
inline constexpr std::string_view kOrphansAck = "ORPHANS-ACK";
inline constexpr std::string_view kRequest = "REQUEST";
inline constexpr std::string_view kAnswer = "ANSWER";
inline constexpr std::string_view kPause = "PAUSE";
inline constexpr std::string_view kBusy = "BUSY";
inline constexpr std::string_view kPart = "PART";

// Places among the arguments of HELLO, which are the same in every version.
inline constexpr size_t kHelloVersionAt = 2, kHelloNodeAt = 4, kHelloSecretAt = 8;
// Low bits of the field after the secret: Hello::start. The others are the directory's version.
inline constexpr int kStartBits = 48;

// Of each key in USED: prefix (4), the database's low byte, frequency, and a byte with `raised`
// in its lowest bit and the rest of the database above.
inline constexpr size_t kUsedKeyBytes = 7;

}  // namespace kvorum::server::peer
