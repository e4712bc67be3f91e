#include "server/cluster/wire/peer_message.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/cluster/wire/packed_commands.h"
#include "server/cluster/wire/packed_messages.h"
#include "server/cluster/wire/peer_fields.h"
#include "server/cluster/wire/peer_words.h"
#include "storage/disk/byte_order.h"
#include "storage/keyspace/databases.h"
#include "storage/keyspace/effect.h"

namespace kvorum::server::peer {
namespace {

using replication::MessageKind;
using storage::Lsn;
using storage::NodeId;
using storage::Term;

// The decoders read their fields; the caller asks the reader whether all were right.

replication::Message message_of(MessageKind kind, FieldReader& fields) {
  replication::Message message;
  message.kind = kind;
  message.term = fields.named<Term>("term");
  return message;
}

Message decode_vote(FieldReader& fields, const storage::Incarnation&) {
  replication::Message message = message_of(MessageKind::kVoteRequest, fields);
  message.position = fields.position("last position");
  message.sent_us = fields.number<int64_t>("attempt");
  message.pre_vote = fields.flag("pre-vote");
  message.transfer = fields.flag("transfer");
  message.everyone = fields.flag("everyone");
  message.wall_us = fields.number<int64_t>("wall clock");
  return message;
}

Message decode_voted(FieldReader& fields, const storage::Incarnation&) {
  replication::Message message = message_of(MessageKind::kVoteReply, fields);
  message.position = fields.position("last position");
  message.sent_us = fields.number<int64_t>("attempt");
  message.pre_vote = fields.flag("pre-vote");
  message.granted = fields.flag("granted");
  // The largest position means that the voter does not know how far.
  message.claim.term = Term{fields.number<uint64_t>("claim")};
  message.claim.lsn = Lsn{fields.number<uint64_t>("claim")};
  message.wall_us = fields.number<int64_t>("wall clock");
  if (fields.left() > 0) message.time_us = fields.number<int64_t>("time of day");
  return message;
}

std::string_view name(storage::RecordError error) {
  if (error == storage::RecordError::kTruncated) return "a piece of one";
  if (error == storage::RecordError::kChecksum) return "one whose checksum is wrong";
  return "a malformed one";
}

// Whole records, each verified; nothing where there are none or the field is wrong.
std::vector<storage::RecordView> take_records(FieldReader& fields, std::string_view all,
                                              const storage::Incarnation& incarnation) {
  constexpr size_t kUsualRecordBytes = 100, kMostExpected = 1024;
  std::vector<storage::RecordView> records;
  records.reserve(std::min(all.size() / kUsualRecordBytes, kMostExpected));
  storage::RecordView record;
  for (std::string_view bytes = all; !bytes.empty() && !fields.failed();) {
    const size_t at = all.size() - bytes.size();
    const storage::RecordError error = storage::decode_record(incarnation, bytes, record);
    if (error == storage::RecordError::kNone) {
      records.push_back(record);
    } else {
      fields.fail("records", "whole records of this cluster",
                  base::concat(name(error), " at byte ", at, " of ", all.size()));
    }
  }
  return records;
}

Message decode_append(FieldReader& fields, const storage::Incarnation& incarnation) {
  replication::Message message = message_of(MessageKind::kAppend, fields);
  message.position = fields.position("previous position");
  message.commit = fields.named<Lsn>("commit");
  message.sent_us = fields.number<int64_t>("sending clock");
  message.wall_us = fields.number<int64_t>("wall clock");
  message.records = take_records(fields, fields.bytes("records"), incarnation);
  return message;
}

replication::Message answer_to_append(MessageKind kind, FieldReader& fields) {
  replication::Message message = message_of(kind, fields);
  message.position = fields.position("position");
  message.sent_us = fields.number<int64_t>("sending clock");
  message.wall_us = fields.number<int64_t>("wall clock");
  return message;
}

Message decode_ack(FieldReader& fields, const storage::Incarnation&) {
  replication::Message message = answer_to_append(MessageKind::kAck, fields);
  if (fields.left() == 0) return message;
  message.synced = fields.named<Lsn>("synced");
  if (!fields.failed() && message.synced >= message.position.lsn) {
    fields.fail("synced", "less than is acknowledged", std::to_string(message.synced.value()));
  }
  return message;
}

Message decode_reject(FieldReader& fields, const storage::Incarnation&) {
  return answer_to_append(MessageKind::kReject, fields);
}

Message decode_sync(FieldReader& fields, const storage::Incarnation&) {
  return Sync{fields.named<Lsn>("through")};
}

Message decode_standing(FieldReader& fields, const storage::Incarnation&) {
  Standing standing;
  standing.priority = fields.number<uint32_t>("priority");
  standing.chosen_term = fields.named<Term>("chosen term");
  standing.silent.resize(fields.number<uint16_t>("silent nodes"));
  for (storage::NodeId& id : standing.silent) id = storage::NodeId{fields.number<uint16_t>("node")};
  standing.announced = fields.flag("announced");
  if (fields.left() > 0) {
    if (fields.flag("waits for a snapshot")) standing.snapshot = Standing::Snapshot::kWaiting;
    if (fields.flag("writes a snapshot")) standing.snapshot = Standing::Snapshot::kWriting;
    standing.archive_hold = fields.named<Lsn>("archive hold");
  }
  if (fields.left() > 0) standing.declared = fields.number<uint64_t>("declared members");
  if (fields.left() > 0) standing.archives_from = fields.named<Lsn>("archives from");
  if (fields.left() > 0) standing.witness = fields.flag("witness");
  if (fields.left() > 0) standing.data_bytes = fields.number<uint64_t>("data bytes");
  if (fields.left() > 0) standing.renamed.resize(fields.number<uint16_t>("renamed commands"));
  for (std::string& name : standing.renamed) name = fields.bytes("command");
  return standing;
}

Message decode_leaderless(FieldReader& fields, const storage::Incarnation&) {
  replication::VoterState state;
  state.instance = fields.id("instance");
  state.voter = fields.flag("voter");
  state.last = fields.position("last");
  state.claim = fields.position("claim");
  state.claim_unknown = fields.flag("claim unknown");
  state.waives_doubt = fields.flag("waives doubt");
  return Leaderless{state};
}

Message decode_files(FieldReader& fields, const storage::Incarnation&) {
  Files files;
  files.start = fields.number<uint64_t>("start");
  files.users = fields.bytes("users");
  files.options = fields.bytes("options");
  files.own_options = fields.bytes("own options");
  files.has_requirepass = fields.flag("has requirepass");
  (void)fields.number<uint64_t>("unused");  // release 0.7.0 has a field here
  if (fields.left() > 0) files.usable_memory = fields.number<uint64_t>("usable memory");
  if (fields.left() > 0) files.lacks_shard_secret = fields.flag("lacks shard secret");
  if (fields.left() > 0) files.password_mark = fields.number<uint32_t>("password mark");
  if (fields.left() > 0) files.password = fields.bytes("password");
  if (fields.left() > 0) files.has_users = fields.flag("has users");
  return files;
}

Message decode_edits(FieldReader& fields, const storage::Incarnation&) {
  Edits edits;
  edits.of_users = fields.flag("of users");
  edits.serial = fields.number<uint64_t>("serial");
  edits.digests_before = fields.bytes("digests before");
  edits.values = fields.bytes("values");
  edits.only_note = fields.flag("only note");
  return edits;
}

Message decode_edited(FieldReader& fields, const storage::Incarnation&) {
  Edited edited;
  edited.serial = fields.number<uint64_t>("serial");
  edited.record = fields.position("record");
  edited.outcome = fields.bytes("outcome");
  return edited;
}

Message decode_timeout_now(FieldReader& fields, const storage::Incarnation&) {
  replication::Message message = message_of(MessageKind::kTimeoutNow, fields);
  message.wall_us = fields.number<int64_t>("wall clock");
  return message;
}

Message decode_countable(FieldReader& fields, const storage::Incarnation&) {
  replication::Message message = message_of(MessageKind::kCountable, fields);
  message.position = fields.position("durable position");
  message.commit = fields.named<Lsn>("commit");
  message.countable = fields.named<Lsn>("countable");
  return message;
}

Message decode_hello(FieldReader& fields, const storage::Incarnation&) {
  fields.quote_nothing();
  Hello hello;
  hello.version = fields.number<uint32_t>("version");
  hello.cluster_id = fields.bytes("cluster id");
  hello.node = fields.named<NodeId>("node id");
  hello.instance = fields.id("instance");
  hello.incarnation = fields.id("incarnation");
  hello.boot = fields.number<uint64_t>("boot");
  hello.secret = fields.bytes("secret");
  const uint64_t directory = fields.digest("directory");
  hello.noted = static_cast<uint32_t>(directory >> kStartBits);
  hello.start = directory & ((uint64_t{1} << kStartBits) - 1);
  if (hello.version > storage::newest_version()) fields.skip_the_rest();
  if (hello.node == NodeId{0}) fields.fail("node id", "1 or more", "0");
  return hello;
}

Message decode_version(FieldReader& fields, const storage::Incarnation&) {
  return DirectoryVersion{fields.number<uint32_t>("version")};
}

Message decode_birth(FieldReader& fields, const storage::Incarnation&) {
  Birth birth;
  birth.incarnation = fields.id("incarnation");
  birth.hash_seed = fields.digest("hash seed");
  birth.record = fields.bytes("record");
  return birth;
}

Message decode_members(FieldReader& fields, const storage::Incarnation&) {
  Members members;
  members.lsn = fields.named<Lsn>("lsn");
  const std::string_view bytes = fields.bytes("membership");
  if (!fields.failed() && !replication::decode_membership(bytes, members.membership)) {
    fields.fail_bytes("membership", "a membership", bytes);
  }
  return members;
}

Message decode_snapshot(FieldReader& fields, const storage::Incarnation&) {
  SnapshotChunk chunk;
  chunk.term = fields.named<Term>("term");
  chunk.cut = fields.position("cut");
  chunk.total_bytes = fields.number<uint64_t>("total bytes");
  chunk.offset = fields.number<uint64_t>("offset");
  chunk.keyspace_only = fields.flag("keyspace only");
  chunk.bytes = fields.bytes("bytes");
  if (chunk.offset > chunk.total_bytes || chunk.bytes.size() > chunk.total_bytes - chunk.offset) {
    fields.fail("bytes", base::concat("no more than ", chunk.total_bytes, " in all"),
                base::concat(chunk.bytes.size(), " from ", chunk.offset));
  }
  return chunk;
}

Message decode_snapshot_ack(FieldReader& fields, const storage::Incarnation&) {
  SnapshotAck ack;
  ack.term = fields.named<Term>("term");
  ack.cut = fields.position("cut");
  ack.offset = fields.number<uint64_t>("offset");
  ack.failed = fields.flag("failed");
  return ack;
}

Message decode_snapshot_wanted(FieldReader& fields, const storage::Incarnation&) {
  return SnapshotWanted{fields.named<Lsn>("at least")};
}

Message decode_log_wanted(FieldReader& fields, const storage::Incarnation&) {
  return LogWanted{fields.named<Lsn>("first"), fields.named<Lsn>("last")};
}

Message decode_log_records(FieldReader& fields, const storage::Incarnation& incarnation) {
  LogRecords answer;
  answer.first = fields.named<Lsn>("first");
  answer.records = fields.bytes("records");
  take_records(fields, answer.records, incarnation);
  return answer;
}

Message decode_packed_commands(FieldReader& fields, const storage::Incarnation&) {
  Commands commands;
  commands.stream = fields.number<uint64_t>("stream");
  commands.sequence = fields.number<uint64_t>("sequence", storage::kMaxCount);
  commands.term = fields.named<Term>("term");
  commands.oldest_unanswered = fields.number<uint64_t>("oldest unanswered", commands.sequence);
  commands.bytes = fields.copy("commands");
  commands.count = count_commands(commands.bytes);
  // They are not quoted: one of them may set a password.
  if (commands.count == 0) fields.fail("commands", "one or more whole commands", "something else");
  return commands;
}

Message decode_replies(FieldReader& fields, const storage::Incarnation&) {
  Replies replies;
  replies.stream = fields.number<uint64_t>("stream");
  replies.sequence = fields.number<uint64_t>("sequence");
  replies.reflects = fields.position("reflected position");
  replies.cut_off = fields.flag("cut off");
  replies.calls = fields.bytes("calls");
  replies.bytes = fields.bytes("bytes");
  if (fields.left() > 0) replies.after = fields.position("awaited position");
  return replies;
}

Message decode_messages(FieldReader& fields, const storage::Incarnation&) {
  Messages messages;
  messages.last = fields.number<uint64_t>("last");
  messages.bytes = fields.copy("messages");
  std::string_view rest = messages.bytes;
  for (PackedMessage message; take_message(rest, message);) {
  }
  if (!rest.empty()) fields.fail_bytes("messages", "whole messages", rest);
  const auto age = [&](std::string_view field) {
    return static_cast<int64_t>(fields.number<uint64_t>(field, INT64_MAX / 8));
  };
  messages.start = fields.number<uint64_t>("start");
  messages.first = fields.number<uint64_t>("first");
  messages.waited_us = age("waited");
  messages.lost = fields.number<uint64_t>("lost");
  messages.lost_age_us = age("age of the lost");
  return messages;
}

Message decode_messages_ack(FieldReader& fields, const storage::Incarnation&) {
  return MessagesAck{fields.number<uint64_t>("last")};
}

Message decode_relay(FieldReader& fields, const storage::Incarnation&) {
  Relay relay;
  relay.client = fields.number<uint64_t>("client");
  relay.sequence = fields.number<uint64_t>("sequence");
  relay.reflects = fields.position("reflected position");
  fields.flag("refused");  // follows from the sequence
  fields.bytes("empty field");
  return relay;
}

Message decode_gone(FieldReader& fields, const storage::Incarnation&) {
  const auto client = fields.number<uint64_t>("client");
  if (client == 0) return Alive{};
  return Gone{client};
}

Message decode_recall(FieldReader& fields, const storage::Incarnation&) {
  return Recall{fields.number<uint64_t>("client"), fields.number<uint64_t>("sequence")};
}

Message decode_received(FieldReader& fields, const storage::Incarnation&) {
  return Received{fields.number<uint64_t>("stream"), fields.number<uint64_t>("sequence")};
}

ReadIndex take_request(FieldReader& fields) {
  ReadIndex request;
  request.term = fields.named<Term>("term");
  request.sequence = fields.number<uint64_t>("sequence");
  return request;
}

Message decode_read_index(FieldReader& fields, const storage::Incarnation&) {
  ReadIndex request = take_request(fields);
  if (fields.left() > 0) request.vouches = fields.flag("vouches");
  return request;
}

Message decode_count(FieldReader& fields, const storage::Incarnation&) {
  return Count{take_request(fields)};
}

Message decode_counted(FieldReader& fields, const storage::Incarnation&) {
  return Counted{take_request(fields), fields.named<Lsn>("lsn")};
}

Message decode_read_index_ack(FieldReader& fields, const storage::Incarnation&) {
  ReadIndexAck ack;
  ack.term = fields.named<Term>("term");
  ack.sequence = fields.number<uint64_t>("sequence");
  ack.index = fields.named<Lsn>("index");
  ack.refused = fields.flag("refused");
  if (fields.left() > 0) ack.users = fields.number<uint64_t>("users");
  if (fields.left() > 0) {
    ack.time_us = static_cast<int64_t>(fields.number<uint64_t>("time of day", INT64_MAX));
    ack.message = fields.number<uint64_t>("message");
  }
  if (fields.left() > 0) {
    ack.countable = fields.named<Lsn>("countable");
    ack.counting.resize(fields.number<uint8_t>("counting voters"));
    for (NodeId& id : ack.counting) id = fields.named<NodeId>("node");
  }
  return ack;
}

Message decode_subscribers(FieldReader& fields, const storage::Incarnation&) {
  constexpr uint8_t kLastKind = std::size(kSubscriptionKinds) - 1;
  Subscribers report;
  const auto counts = fields.number<uint64_t>("counts", Subscribers::kMaxCounts);
  while (report.counts.size() < counts && !fields.failed()) {
    const auto kind = static_cast<Subscription>(fields.number<uint8_t>("kind", kLastKind));
    const std::string_view name = fields.bytes("name");
    if (name.size() > Subscribers::kMaxNameBytes) {
      fields.fail_bytes("name", base::concat("up to ", Subscribers::kMaxNameBytes, " bytes"), name);
      break;
    }
    report.counts.push_back({kind, std::string(name), fields.number<uint32_t>("subscribers")});
  }
  return report;
}

Message decode_used(FieldReader& fields, const storage::Incarnation&) {
  Used used;
  std::string_view rest = fields.bytes("keys");
  while (rest.size() >= kUsedKeyBytes && used.keys.size() < kMaxUsedKeys) {
    const auto byte = [&](size_t at) { return static_cast<uint8_t>(rest[at]); };
    used.keys.push_back({storage::load_little_endian<storage::HashPrefix>(rest.data()),
                         storage::database_of_bytes(byte(4), byte(6)), byte(5),
                         (byte(6) & 1) != 0});
    rest.remove_prefix(kUsedKeyBytes);
  }
  if (!rest.empty()) {
    fields.fail_bytes("keys", base::concat("up to ", kMaxUsedKeys, " used keys"), rest);
  }
  return used;
}

Message decode_digest(FieldReader& fields, const storage::Incarnation&) {
  DigestReport report;
  report.lsn = fields.named<Lsn>("lsn");
  report.digest = fields.digest("digest");
  return report;
}

Message decode_differs(FieldReader& fields, const storage::Incarnation&) {
  Differs differs;
  differs.lsn = fields.named<Lsn>("lsn");
  differs.majority = fields.digest("digest");
  return differs;
}

Message decode_orphans(FieldReader& fields, const storage::Incarnation& incarnation) {
  Orphans orphans;
  orphans.term = fields.named<Term>("term");
  orphans.files_left = fields.number<uint64_t>("files left");
  orphans.records = fields.bytes("records");
  take_records(fields, orphans.records, incarnation);
  return orphans;
}

Message decode_orphans_ack(FieldReader& fields, const storage::Incarnation&) {
  OrphansAck ack;
  ack.term = fields.named<Term>("term");
  ack.last = fields.position("last position");
  ack.merged = fields.number<uint64_t>("merged");
  ack.lost = fields.number<uint64_t>("lost");
  ack.kept = fields.number<uint64_t>("kept");
  ack.refused = fields.flag("refused");
  return ack;
}

Message decode_request(FieldReader& fields, const storage::Incarnation&) {
  Request request;
  request.number = fields.number<uint64_t>("number");
  request.resp3 = fields.flag("RESP3");
  const auto words = fields.number<uint64_t>("words", Request::kMaxWords);
  if (!fields.failed() && words == 0) fields.fail("words", "1 or more", "0");
  while (request.words.size() < words && !fields.failed()) {
    request.words.emplace_back(fields.bytes("word"));
  }
  return request;
}

Message decode_answer(FieldReader& fields, const storage::Incarnation&) {
  return Answer{fields.number<uint64_t>("number"), fields.copy("reply")};
}

Message decode_pause(FieldReader& fields, const storage::Incarnation&) {
  const auto time = [&](std::string_view field) {
    return static_cast<int64_t>(fields.number<uint64_t>(field, Pause::kMost));
  };
  Pause pause;
  pause.number = fields.number<uint64_t>("number");
  pause.ended = time("ended");
  pause.begun = time("begun");
  pause.mode = static_cast<ClientPause::Mode>(
      fields.number<uint8_t>("mode", static_cast<uint8_t>(ClientPause::Mode::kAll)));
  pause.left_us = time("time left");
  return pause;
}

Message decode_busy(FieldReader& fields, const storage::Incarnation&) {
  Busy busy;
  busy.with = static_cast<Busy::With>(
      fields.number<uint8_t>("with", static_cast<uint8_t>(Busy::With::kFunction)));
  busy.client_node = fields.named<NodeId>("client's node");
  return busy;
}

Message decode_part(FieldReader& fields, const storage::Incarnation&) {
  Part part;
  part.last = fields.flag("last");
  part.bytes = fields.bytes("bytes");
  return part;
}

struct Word {
  std::string_view word;
  Message (*decode)(FieldReader& fields, const storage::Incarnation& incarnation);
};

constexpr Word kWords[] = {
    {kAppend, decode_append},
    {kAck, decode_ack},
    {kPart, decode_part},
    {kCommands, decode_packed_commands},
    {kReplies, decode_replies},
    {kMessages, decode_messages},
    {kMessagesAck, decode_messages_ack},
    {kRelay, decode_relay},
    {kGone, decode_gone},
    {kReadIndex, decode_read_index},
    {kReadIndexAck, decode_read_index_ack},
    {kCountable, decode_countable},
    {kCount, decode_count},
    {kCounted, decode_counted},
    {kRecall, decode_recall},
    {kReceived, decode_received},
    {kSubscribers, decode_subscribers},
    {kUsed, decode_used},
    {kVote, decode_vote},
    {kVoted, decode_voted},
    {kReject, decode_reject},
    {kTimeoutNow, decode_timeout_now},
    {kHello, decode_hello},
    {kVersion, decode_version},
    {kBirth, decode_birth},
    {kMembers, decode_members},
    {kSnapshot, decode_snapshot},
    {kSnapshotAck, decode_snapshot_ack},
    {kSnapshotWanted, decode_snapshot_wanted},
    {kLogWanted, decode_log_wanted},
    {kLogRecords, decode_log_records},
    {kSync, decode_sync},
    {kStanding, decode_standing},
    {kLeaderless, decode_leaderless},
    {kFiles, decode_files},
    {kEdits, decode_edits},
    {kEdited, decode_edited},
    {kDigest, decode_digest},
    {kDiffers, decode_differs},
    {kOrphans, decode_orphans},
    {kOrphansAck, decode_orphans_ack},
    {kRequest, decode_request},
    {kAnswer, decode_answer},
    {kPause, decode_pause},
    {kBusy, decode_busy},
};

const Word* find_word(std::string_view text) {
  for (const Word& word : kWords) {
    if (base::equal_ignoring_case(word.word, text)) return &word;
  }
  return nullptr;
}

}  // namespace

absl::StatusOr<Message> decode(const storage::Incarnation& incarnation, resp::Arguments arguments) {
  if (arguments.size() < 2 || !base::equal_ignoring_case(arguments[0], "REPLCONF")) {
    return absl::InvalidArgumentError(
        base::concat("expected REPLCONF and a word, got ",
                     arguments.empty() ? "nothing" : quoted(arguments[0])));
  }
  const Word* word = find_word(arguments[1]);
  if (word == nullptr) {
    return absl::InvalidArgumentError(
        base::concat("REPLCONF: expected a message between nodes, got ", quoted(arguments[1])));
  }
  FieldReader fields(arguments);
  Message message = word->decode(fields, incarnation);
  if (absl::Status status = fields.finish(); !status.ok()) return status;
  return message;
}

bool is_peer_word(std::string_view word) { return find_word(word) != nullptr; }

}  // namespace kvorum::server::peer
