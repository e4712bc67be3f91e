// Messages between nodes, on their way out.
#include <algorithm>
#include <concepts>
#include <optional>
#include <span>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/wire/peer_fields.h"
#include "server/cluster/wire/peer_message.h"
#include "server/cluster/wire/peer_words.h"
#include "storage/disk/byte_order.h"
#include "storage/keyspace/databases.h"

namespace kvorum::server::peer {
namespace {

using replication::MessageKind;
using Nodes = std::span<const storage::NodeId>;  // their number, then each id

// A field that is left out unless it is `present`.
template <class Field>
std::optional<Field> field_if(bool present, Field field) {
  return present ? std::optional<Field>(field) : std::nullopt;
}

struct FieldSizes {
  size_t fields = 0, string_bytes = 0;

  template <class Field>
  void add(const Field& field) {
    if constexpr (requires { field.has_value(); }) {
      if (field.has_value()) add(*field);
    } else if constexpr (std::same_as<Field, Nodes>) {
      fields += 1 + field.size();
    } else {
      fields += std::same_as<Field, storage::Position> ? 2 : 1;
      if constexpr (requires { field.size(); }) string_bytes += field.size();
    }
  }
};

template <class Field>
void write_field(FieldWriter& out, const Field& field) {
  if constexpr (requires { field.has_value(); }) {
    if (field.has_value()) write_field(out, *field);
  } else if constexpr (std::same_as<Field, Nodes>) {
    out.number(field.size());
    for (const storage::NodeId id : field) out.number(id.value());
  } else if constexpr (requires { typename Field::rep; }) {  // Term, Lsn, NodeId
    out.number(field.value());
  } else if constexpr (std::same_as<Field, storage::Position>) {
    out.position(field);
  } else if constexpr (std::signed_integral<Field>) {
    out.signed_number(field);
  } else if constexpr (std::unsigned_integral<Field>) {  // flags too
    out.number(field);
  } else {
    out.bytes(field);
  }
}

// A whole message. The type of each field decides how it is written.
template <class... Field>
std::string encode_fields(std::string_view word, const Field&... fields) {
  FieldSizes sizes;
  (sizes.add(fields), ...);
  FieldWriter out(word, sizes.fields, sizes.string_bytes);
  (write_field(out, fields), ...);
  return out.take();
}

// Up to the length line of the records.
std::string append_head(const replication::Message& message, size_t records_bytes) {
  return FieldWriter(kAppend, 7)
      .number(message.term.value())
      .position(message.position)
      .number(message.commit.value())
      .signed_number(message.sent_us)
      .signed_number(message.wall_us)
      .length(records_bytes)
      .take();
}

std::string encode_message(const replication::Message& message) {
  switch (message.kind) {
    case MessageKind::kVoteRequest:
      return encode_fields(kVote, message.term, message.position, message.sent_us, message.pre_vote,
                           message.transfer, message.everyone, message.wall_us);
    case MessageKind::kVoteReply:
      return encode_fields(kVoted, message.term, message.position, message.sent_us,
                           message.pre_vote, message.granted, message.claim, message.wall_us,
                           field_if(message.time_us != 0, message.time_us));
    case MessageKind::kAppend: {
      size_t bytes = 0;
      for (const storage::RecordView& record : message.records) bytes += record.bytes.size();
      std::string out = append_head(message, bytes);
      for (const storage::RecordView& record : message.records) out += record.bytes;
      return out += "\r\n";
    }
    case MessageKind::kAck:
    case MessageKind::kReject:
      return encode_fields(message.kind == MessageKind::kAck ? kAck : kReject, message.term,
                           message.position, message.sent_us, message.wall_us,
                           field_if(message.synced < message.position.lsn, message.synced));
    case MessageKind::kTimeoutNow:
      return encode_fields(kTimeoutNow, message.term, message.wall_us);
    case MessageKind::kCountable:
      return encode_fields(kCountable, message.term, message.position, message.commit,
                           message.countable);
  }
  CHECK(false) << "a message of no kind";
  return {};
}

std::string encode_hello(const Hello& hello, std::string_view secret) {
  return encode_fields(kHello, hello.version, hello.cluster_id, hello.node, hex(hello.instance),
                       hex(hello.incarnation), hello.boot, secret,
                       hex(uint64_t{hello.noted} << kStartBits | hello.start));
}

struct Encode {
  std::string operator()(const replication::Message& message) const {
    return encode_message(message);
  }
  std::string operator()(const Hello& hello) const { return encode_hello(hello, hello.secret); }
  std::string operator()(const DirectoryVersion& noted) const {
    return encode_fields(kVersion, noted.version);
  }
  std::string operator()(const Birth& birth) const {
    return encode_fields(kBirth, hex(birth.incarnation), hex(birth.hash_seed), birth.record);
  }
  std::string operator()(const Members& members) const {
    return encode_fields(kMembers, members.lsn, replication::encode_membership(members.membership));
  }
  std::string operator()(const SnapshotChunk& chunk) const {
    return encode_fields(kSnapshot, chunk.term, chunk.cut, chunk.total_bytes, chunk.offset,
                         chunk.keyspace_only, chunk.bytes);
  }
  std::string operator()(const SnapshotAck& ack) const {
    return encode_fields(kSnapshotAck, ack.term, ack.cut, ack.offset, ack.failed);
  }
  std::string operator()(const SnapshotWanted& wanted) const {
    return encode_fields(kSnapshotWanted, wanted.at_least);
  }
  std::string operator()(const LogWanted& wanted) const {
    return encode_fields(kLogWanted, wanted.first, wanted.last);
  }
  std::string operator()(const LogRecords& answer) const {
    return encode_fields(kLogRecords, answer.first, answer.records);
  }
  std::string operator()(const Sync& sync) const { return encode_fields(kSync, sync.through); }
  std::string operator()(const Standing& standing) const {
    const bool renames = !standing.renamed.empty();
    const bool has_size = renames || standing.data_bytes != 0;
    const bool has_role = has_size || standing.witness;
    const bool archives = has_role || standing.archives_from != storage::Lsn{0};
    const bool declares = archives || standing.declared != 0;
    const bool has_more = declares || standing.snapshot != Standing::Snapshot::kNone ||
                          standing.archive_hold != storage::Lsn{0};
    FieldWriter out(kStanding,
                    (has_more ? 7 + declares + archives + has_role + has_size + renames : 4) +
                        standing.silent.size() + standing.renamed.size());
    out.number(standing.priority)
        .number(standing.chosen_term.value())
        .number(standing.silent.size());
    for (const storage::NodeId id : standing.silent) out.number(id.value());
    out.flag(standing.announced);
    if (has_more) {
      out.flag(standing.snapshot == Standing::Snapshot::kWaiting);
      out.flag(standing.snapshot == Standing::Snapshot::kWriting);
      out.number(standing.archive_hold.value());
    }
    if (declares) out.number(standing.declared);
    if (archives) out.number(standing.archives_from.value());
    if (has_role) out.flag(standing.witness);
    if (has_size) out.number(standing.data_bytes);
    if (renames) out.number(standing.renamed.size());
    for (const std::string& name : standing.renamed) out.bytes(name);
    return out.take();
  }
  std::string operator()(const Leaderless& report) const {
    const replication::VoterState& state = report.state;
    return encode_fields(kLeaderless, hex(state.instance), state.voter, state.last, state.claim,
                         state.claim_unknown, state.waives_doubt);
  }
  std::string operator()(const Files& files) const {
    const auto with = [&](auto... more) {
      return encode_fields(kFiles, files.start, files.users, files.options, files.own_options,
                           files.has_requirepass, /*unused*/ uint64_t{0}, more...);
    };
    if (!files.password.empty() || files.has_users) {
      return with(files.usable_memory, files.lacks_shard_secret, files.password_mark,
                  files.password, files.has_users);
    }
    if (files.password_mark != 0)
      return with(files.usable_memory, files.lacks_shard_secret, files.password_mark);
    if (files.lacks_shard_secret) return with(files.usable_memory, true);
    return files.usable_memory == 0 ? with() : with(files.usable_memory);
  }
  std::string operator()(const Edits& edits) const {
    return encode_fields(kEdits, edits.of_users, edits.serial, edits.digests_before, edits.values,
                         edits.only_note);
  }
  std::string operator()(const Edited& edited) const {
    return encode_fields(kEdited, edited.serial, edited.record, edited.outcome);
  }
  std::string operator()(const Commands& commands) const {
    return encode_fields(kCommands, commands.stream, commands.sequence, commands.term,
                         commands.oldest_unanswered, commands.bytes);
  }
  std::string operator()(const Replies& replies) const {
    return encode_fields(kReplies, replies.stream, replies.sequence, replies.reflects,
                         replies.cut_off, replies.calls, replies.bytes,
                         field_if(replies.after != storage::Position(), replies.after));
  }
  std::string operator()(const Messages& messages) const {
    return encode_fields(kMessages, messages.last, messages.bytes, messages.start, messages.first,
                         messages.waited_us, messages.lost, messages.lost_age_us);
  }
  std::string operator()(const MessagesAck& ack) const {
    return encode_fields(kMessagesAck, ack.last);
  }
  std::string operator()(const Relay& relay) const {
    return encode_fields(kRelay, relay.client, relay.sequence, relay.reflects,
                         /*refused=*/relay.sequence != Relay::kEnded, std::string_view());
  }
  std::string operator()(const Gone& gone) const { return encode_fields(kGone, gone.client); }

  std::string operator()(const Alive&) const { return encode_fields(kGone, 0); }
  std::string operator()(const Recall& recall) const {
    return encode_fields(kRecall, recall.client, recall.sequence);
  }
  std::string operator()(const Received& received) const {
    return encode_fields(kReceived, received.stream, received.sequence);
  }
  std::string operator()(const ReadIndex& request) const {
    return encode_fields(kReadIndex, request.term, request.sequence,
                         field_if(request.vouches, request.vouches));
  }
  std::string operator()(const ReadIndexAck& ack) const {
    const bool counts = ack.countable != storage::Lsn{0};
    const bool tells_time = counts || ack.time_us != 0 || ack.message != 0;
    return encode_fields(kReadIndexAck, ack.term, ack.sequence, ack.index, ack.refused,
                         field_if(tells_time || ack.users != 0, ack.users),
                         field_if(tells_time, ack.time_us), field_if(tells_time, ack.message),
                         field_if(counts, ack.countable), field_if(counts, Nodes(ack.counting)));
  }
  std::string operator()(const Count& count) const {
    return encode_fields(kCount, count.request.term, count.request.sequence);
  }
  std::string operator()(const Counted& counted) const {
    return encode_fields(kCounted, counted.request.term, counted.request.sequence, counted.lsn);
  }
  std::string operator()(const Subscribers& report) const {
    FieldWriter out(kSubscribers, 1 + 3 * report.counts.size());
    out.number(report.counts.size());
    for (const Subscribers::Count& count : report.counts) {
      out.number(static_cast<uint8_t>(count.kind)).bytes(count.name).number(count.subscribers);
    }
    return out.take();
  }
  std::string operator()(const Used& used) const {
    std::string bytes(used.keys.size() * kUsedKeyBytes, '\0');
    char* to = bytes.data();
    for (const UsedKey& key : used.keys) {
      storage::store_little_endian(to, key.prefix);
      to[4] = static_cast<char>(key.database);
      to[5] = static_cast<char>(key.frequency);
      to[6] = storage::flag_with_high_byte(key.raised, key.database);
      to += kUsedKeyBytes;
    }
    return encode_fields(kUsed, bytes);
  }
  std::string operator()(const DigestReport& report) const {
    return encode_fields(kDigest, report.lsn, hex(report.digest));
  }
  std::string operator()(const Differs& differs) const {
    return encode_fields(kDiffers, differs.lsn, hex(differs.majority));
  }
  std::string operator()(const Orphans& orphans) const {
    return encode_fields(kOrphans, orphans.term, orphans.files_left, orphans.records);
  }
  std::string operator()(const OrphansAck& ack) const {
    return encode_fields(kOrphansAck, ack.term, ack.last, ack.merged, ack.lost, ack.kept,
                         ack.refused);
  }
  std::string operator()(const Request& request) const {
    FieldWriter out(kRequest, 3 + request.words.size());
    out.number(request.number).flag(request.resp3).number(request.words.size());
    for (const std::string& word : request.words) out.bytes(word);
    return out.take();
  }
  std::string operator()(const Answer& answer) const {
    return encode_fields(kAnswer, answer.number, answer.reply);
  }
  std::string operator()(const Pause& pause) const {
    return encode_fields(kPause, pause.number, pause.ended, pause.begun,
                         static_cast<uint8_t>(pause.mode), pause.left_us);
  }
  std::string operator()(const Busy& busy) const {
    return encode_fields(kBusy, static_cast<uint8_t>(busy.with), busy.client_node);
  }
  std::string operator()(const Part& part) const { return encode_part(part.bytes, part.last); }
};

}  // namespace

std::string encode(const Message& message) { return std::visit(Encode(), message); }

EncodedAppend encode_append(const replication::Message& message, size_t records_bytes) {
  CHECK(message.kind == MessageKind::kAppend);
  CHECK(message.records.empty());
  return {append_head(message, records_bytes), "\r\n"};
}

std::string encode_without_secret(const Hello& hello) { return encode_hello(hello, ""); }

std::string encode_part(std::string_view bytes, bool last) {
  return encode_fields(kPart, last, bytes);
}

}  // namespace kvorum::server::peer
