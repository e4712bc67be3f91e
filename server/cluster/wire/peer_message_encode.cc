// Messages between nodes, on their way out.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/wire/peer_fields.h"
#include "server/cluster/wire/peer_message.h"
#include "server/cluster/wire/peer_words.h"
#include "storage/disk/byte_order.h"

namespace kvorum::server::peer {
namespace {

using replication::MessageKind;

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

std::string encode_ack(std::string_view word, const replication::Message& message) {
  const bool tells_synced = message.synced < message.position.lsn;
  FieldWriter out(word, tells_synced ? 6 : 5);
  out.number(message.term.value())
      .position(message.position)
      .signed_number(message.sent_us)
      .signed_number(message.wall_us);
  if (tells_synced) out.number(message.synced.value());
  return out.take();
}

std::string encode_voted(const replication::Message& message) {
  const bool tells_time = message.time_us != 0;
  FieldWriter out(kVoted, tells_time ? 10 : 9);
  out.number(message.term.value())
      .position(message.position)
      .signed_number(message.sent_us)
      .flag(message.pre_vote)
      .flag(message.granted)
      .position(message.claim)
      .signed_number(message.wall_us);
  if (tells_time) out.signed_number(message.time_us);
  return out.take();
}

std::string encode_message(const replication::Message& message) {
  const uint64_t term = message.term.value();
  switch (message.kind) {
    case MessageKind::kVoteRequest:
      return FieldWriter(kVote, 8)
          .number(term)
          .position(message.position)
          .signed_number(message.sent_us)
          .flag(message.pre_vote)
          .flag(message.transfer)
          .flag(message.everyone)
          .signed_number(message.wall_us)
          .take();
    case MessageKind::kVoteReply:
      return encode_voted(message);
    case MessageKind::kAppend: {
      size_t bytes = 0;
      for (const storage::RecordView& record : message.records) bytes += record.bytes.size();
      std::string out = append_head(message, bytes);
      for (const storage::RecordView& record : message.records) out += record.bytes;
      return out += "\r\n";
    }
    case MessageKind::kAck:
      return encode_ack(kAck, message);
    case MessageKind::kReject:
      return encode_ack(kReject, message);
    case MessageKind::kTimeoutNow:
      return FieldWriter(kTimeoutNow, 2).number(term).signed_number(message.wall_us).take();
  }
  CHECK(false) << "a message of no kind";
  return {};
}

std::string encode_hello(const Hello& hello, bool with_secret) {
  FieldWriter out(kHello, is_long(hello) ? 8 : with_secret ? 7 : 6);
  out.number(hello.version)
      .bytes(hello.cluster_id)
      .number(hello.node.value())
      .id(hello.instance)
      .id(hello.incarnation)
      .number(hello.boot);
  if (with_secret || is_long(hello)) out.bytes(with_secret ? hello.secret : "");
  if (is_long(hello)) out.digest(uint64_t{hello.noted} << kStartBits | hello.start);
  return out.take();
}

std::string encode_forward(const Forward& forward) {
  const size_t optional = forward.oldest_unanswered != 0 ? 3
                          : forward.rolls_back           ? 2
                          : forward.waited_us != 0       ? 1
                                                         : 0;
  size_t fields = 8 + optional + forward.commands.size();
  for (const auto& command : forward.commands) fields += command.size();
  FieldWriter out(kForward, fields);
  out.number(forward.client)
      .number(forward.sequence)
      .number(forward.term.value())
      .number(forward.database)
      .number(forward.protocol)
      .number(forward.write_quorum)
      .flag(forward.transaction)
      .number(forward.commands.size());
  for (const auto& command : forward.commands) {
    out.number(command.size());
    for (const std::string& argument : command) out.bytes(argument);
  }
  if (optional > 0) out.number(forward.waited_us);
  if (optional > 1) out.flag(forward.rolls_back);
  if (optional > 2) out.number(forward.oldest_unanswered);
  return out.take();
}

struct Encode {
  std::string operator()(const replication::Message& message) const {
    return encode_message(message);
  }
  std::string operator()(const Hello& hello) const { return encode_hello(hello, true); }
  std::string operator()(const DirectoryVersion& noted) const {
    return FieldWriter(kVersion, 1).number(noted.version).take();
  }
  std::string operator()(const Birth& birth) const {
    return FieldWriter(kBirth, 3)
        .id(birth.incarnation)
        .digest(birth.hash_seed)
        .bytes(birth.record)
        .take();
  }
  std::string operator()(const Members& members) const {
    return FieldWriter(kMembers, 2)
        .number(members.lsn.value())
        .bytes(replication::encode_membership(members.membership))
        .take();
  }
  std::string operator()(const SnapshotChunk& chunk) const {
    return FieldWriter(kSnapshot, 7, chunk.bytes.size())
        .number(chunk.term.value())
        .position(chunk.cut)
        .number(chunk.total_bytes)
        .number(chunk.offset)
        .flag(chunk.keyspace_only)
        .bytes(chunk.bytes)
        .take();
  }
  std::string operator()(const SnapshotAck& ack) const {
    return FieldWriter(kSnapshotAck, 5)
        .number(ack.term.value())
        .position(ack.cut)
        .number(ack.offset)
        .flag(ack.failed)
        .take();
  }
  std::string operator()(const SnapshotWanted& wanted) const {
    return FieldWriter(kSnapshotWanted, 1).number(wanted.at_least.value()).take();
  }
  std::string operator()(const Sync& sync) const {
    return FieldWriter(kSync, 1).number(sync.through.value()).take();
  }
  std::string operator()(const Standing& standing) const {
    FieldWriter out(kStanding, 4 + standing.silent.size());
    out.number(standing.priority)
        .number(standing.chosen_term.value())
        .number(standing.silent.size());
    for (const storage::NodeId id : standing.silent) out.number(id.value());
    return out.flag(standing.announced).take();
  }
  std::string operator()(const Edits& edits) const {
    return FieldWriter(kEdits, 5)
        .flag(edits.of_users)
        .number(edits.serial)
        .bytes(edits.digests_before)
        .bytes(edits.values)
        .flag(edits.only_note)
        .take();
  }
  std::string operator()(const Edited& edited) const {
    return FieldWriter(kEdited, 4)
        .number(edited.serial)
        .position(edited.record)
        .bytes(edited.outcome)
        .take();
  }
  std::string operator()(const Commands& commands) const {
    return FieldWriter(kCommands, 5, commands.bytes.size())
        .number(commands.stream)
        .number(commands.sequence)
        .number(commands.term.value())
        .number(commands.oldest_unanswered)
        .bytes(commands.bytes)
        .take();
  }
  std::string operator()(const Replies& replies) const {
    return FieldWriter(kReplies, 7, replies.calls.size() + replies.bytes.size())
        .number(replies.stream)
        .number(replies.sequence)
        .position(replies.reflects)
        .flag(replies.cut_off)
        .bytes(replies.calls)
        .bytes(replies.bytes)
        .take();
  }
  std::string operator()(const Messages& messages) const {
    return FieldWriter(kMessages, 2, messages.bytes.size())
        .number(messages.last)
        .bytes(messages.bytes)
        .take();
  }
  std::string operator()(const MessagesAck& ack) const {
    return FieldWriter(kMessagesAck, 1).number(ack.last).take();
  }
  std::string operator()(const Forward& forward) const { return encode_forward(forward); }
  std::string operator()(const Relay& relay) const {
    return FieldWriter(kRelay, 6)
        .number(relay.client)
        .number(relay.sequence)
        .position(relay.reflects)
        .flag(relay.refused)
        .bytes(relay.bytes)
        .take();
  }
  std::string operator()(const Gone& gone) const {
    return FieldWriter(kGone, 1).number(gone.client).take();
  }

  std::string operator()(const Alive&) const { return FieldWriter(kGone, 1).number(0).take(); }
  std::string operator()(const Recall& recall) const {
    return FieldWriter(kRecall, 2).number(recall.client).number(recall.sequence).take();
  }
  std::string operator()(const ReadIndex& request) const {
    return FieldWriter(kReadIndex, 2).number(request.term.value()).number(request.sequence).take();
  }
  std::string operator()(const ReadIndexAck& ack) const {
    const bool tells_users = ack.users != 0;
    FieldWriter out(kReadIndexAck, tells_users ? 5 : 4);
    out.number(ack.term.value()).number(ack.sequence).number(ack.index.value()).flag(ack.refused);
    if (tells_users) out.number(ack.users);
    return out.take();
  }
  std::string operator()(const Published& published) const {
    FieldWriter out(kPublished, published.number == 0 ? 2 : 5);
    out.bytes(published.channel).bytes(published.message);
    if (published.number != 0) out.position(published.record).number(published.number);
    return out.take();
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
      to[6] = static_cast<char>(key.raised);
      to += kUsedKeyBytes;
    }
    return FieldWriter(kUsed, 1).bytes(bytes).take();
  }
  std::string operator()(const DigestReport& report) const {
    return FieldWriter(kDigest, 2).number(report.lsn.value()).digest(report.digest).take();
  }
  std::string operator()(const Differs& differs) const {
    return FieldWriter(kDiffers, 2).number(differs.lsn.value()).digest(differs.majority).take();
  }
  std::string operator()(const Orphans& orphans) const {
    return FieldWriter(kOrphans, 3)
        .number(orphans.term.value())
        .number(orphans.files_left)
        .bytes(orphans.records)
        .take();
  }
  std::string operator()(const OrphansAck& ack) const {
    return FieldWriter(kOrphansAck, 7)
        .number(ack.term.value())
        .position(ack.last)
        .number(ack.merged)
        .number(ack.lost)
        .number(ack.kept)
        .flag(ack.refused)
        .take();
  }
  std::string operator()(const Request& request) const {
    FieldWriter out(kRequest, 3 + request.words.size());
    out.number(request.number).flag(request.resp3).number(request.words.size());
    for (const std::string& word : request.words) out.bytes(word);
    return out.take();
  }
  std::string operator()(const Answer& answer) const {
    return FieldWriter(kAnswer, 2).number(answer.number).bytes(answer.reply).take();
  }
  std::string operator()(const Pause& pause) const {
    return FieldWriter(kPause, 5)
        .number(pause.number)
        .signed_number(pause.ended)
        .signed_number(pause.begun)
        .number(static_cast<uint8_t>(pause.mode))
        .signed_number(pause.left_us)
        .take();
  }
  std::string operator()(const Busy& busy) const {
    return FieldWriter(kBusy, 2)
        .number(static_cast<uint8_t>(busy.with))
        .number(busy.client_node.value())
        .take();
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

std::string encode_hello_answer(const Hello& hello) { return encode_hello(hello, false); }

std::string encode_part(std::string_view bytes, bool last) {
  return FieldWriter(kPart, 2, bytes.size()).flag(last).bytes(bytes).take();
}

}  // namespace kvorum::server::peer
