#include "tools/print.h"

#include <cstdio>
#include <utility>

#include "base/text.h"
#include "storage/disk/hlc.h"
#include "storage/keyspace/users_key.h"
#include "storage/log/identity.h"
#include "storage/log/record_output.h"
#include "storage/types/quoted_bytes.h"
#include "storage/values/type_methods.h"
#include "tools/index_definitions.h"
#include "tools/json.h"
#include "tools/print_regions.h"

namespace kvorum::tools {
namespace {

using storage::Effect;
using storage::EffectKind;

std::string time(storage::Hlc hlc) {
  return base::concat("time ", storage::HybridLogicalClock::wall_ms(hlc), " ms logic ",
                      hlc.value() & 0xffff);
}

std::string expiry(const Effect& effect) {
  return effect.expiry_ms == 0 ? "none" : std::to_string(effect.expiry_ms) + " ms";
}

// The internal tables are shown as 16 to 18. A client's database with such a number is marked.
bool looks_internal(int table) {
  return storage::is_high_database(table) &&
         table < storage::kShortOfSystem + storage::kInternalTables;
}

std::string table_name(int table) {
  return base::concat("db ", storage::shown_number(table),
                      looks_internal(table) ? " (of clients)" : "");
}

// Database and key.
std::string place(int database, std::string_view key) {
  return base::concat(table_name(database), " ", quoted(key));
}

// A weak password can be found from its hash, and dumps are passed around.
std::string_view shown_change(const Effect& effect) {
  const bool of_users = effect.database == storage::kSystemDatabase &&
                        (effect.key == storage::kUsersKey || effect.key == storage::kPasswordKey ||
                         effect.key == storage::kEditsKey);
  return of_users ? "(redacted)" : effect.value;
}

}  // namespace

void print_line(std::string_view line) {
  std::fwrite(line.data(), 1, line.size(), stdout);
  std::fputc('\n', stdout);
}

std::string_view name_of(storage::FrameKind kind) {
  switch (kind) {
    case storage::FrameKind::kSegmentStart:
      return "segment-start";
    case storage::FrameKind::kRecords:
      return "records";
    case storage::FrameKind::kHardState:
      return "hard-state";
    case storage::FrameKind::kCleanStop:
      return "clean-stop";
  }
  return "unknown";
}

std::string_view name_of(storage::RecordKind kind) {
  switch (kind) {
    case storage::RecordKind::kEffects:
      return "effects";
    case storage::RecordKind::kNoop:
      return "noop";
    case storage::RecordKind::kMembership:
      return "membership";
    case storage::RecordKind::kDigest:
      return "digest";
  }
  return "unknown";
}

std::string_view name_of(EffectKind kind) {
  switch (kind) {
    case EffectKind::kSet:
      return "set";
    case EffectKind::kSplice:
      return "splice";
    case EffectKind::kSetExpiry:
      return "set-expiry";
    case EffectKind::kDelete:
      return "delete";
    case EffectKind::kRename:
      return "rename";
    case EffectKind::kMove:
      return "move";
    case EffectKind::kCopy:
      return "copy";
    case EffectKind::kSwapDatabases:
      return "swap-databases";
    case EffectKind::kFlush:
      return "flush";
    case EffectKind::kMerge:
      return "merge";
    case EffectKind::kRegionNote:
      return "region-note";
    case EffectKind::kForgetTombstones:
      return "forget-tombstones";
    case EffectKind::kChange:
      return "change";
  }
  return "unknown";
}

std::string_view effect_name(const Effect& effect) {
  if (effect.expired) return "expire";
  return effect.evicted ? "evict" : name_of(effect.kind);
}

std::string quoted(std::string_view bytes) { return storage::quoted_bytes(bytes); }

std::string describe(const storage::FrameHeader& header) {
  std::string text = base::concat("frame ", name_of(header.kind), " segment ", header.segment,
                                  " offset ", header.offset, " boot ", header.boot, " batch ",
                                  header.batch, " synced-up-to ", header.synced_up_to, " commit ",
                                  header.commit.value(), " bytes ", header.payload_bytes);
  if (header.kind == storage::FrameKind::kRecords) {
    text += base::concat(" lsn ", header.first_lsn.value(), " to ", header.last.lsn.value(),
                         " term ", header.last.term.value());
  }
  return text;
}

std::string describe(const storage::SegmentStart& start) {
  return base::concat(
      "format ", start.format_version, " node ", start.node.value(), " incarnation ",
      storage::hex(start.incarnation), " instance ", storage::hex(start.instance), " kernel-boot ",
      storage::hex(start.kernel_boot), " ", describe(start.hard_state, start.membership),
      " previous-segment ", start.previous_segment, " previous-end ", start.previous_end,
      " last-hlc ", start.last_hlc.value(), " recycled-bytes ", start.recycled_bytes, " claim ",
      start.claim.lsn.value(), " of term ", start.claim.term.value(),
      start.claim_unknown ? " and unknown" : "", start.cut_by_damage ? " by damage" : "");
}

std::string describe(const storage::HardState& state, storage::Lsn membership) {
  return base::concat("term ", state.term.value(), " voted-for ", state.voted_for.value(),
                      " membership ", membership.value());
}

std::string describe(const storage::RecordHeader& header, size_t payload_bytes) {
  return base::concat(
      "record ", header.lsn.value(), " term ", header.term.value(), " ", time(header.stamp.hlc),
      " origin ", header.stamp.origin.value(), " ", name_of(header.kind), " bytes ", payload_bytes,
      header.time_ms == 0 ? std::string() : base::concat(" time-of-day ", header.time_ms, " ms"),
      header.source.stream == 0
          ? std::string()
          : base::concat(" forwarded ", header.source.stream, "/", header.source.sequence));
}

namespace {

// Empty if the effect is not on a string, or does not say its event.
std::string_view string_event(const Effect& effect) {
  if (effect.type != storage::ValueType::kString) return {};
  if (effect.event == storage::CollectionEvent::kStringSilent) return "none";
  if (effect.event == storage::CollectionEvent::kStringSetAndExpire) return "set,expire";
  return event_name(effect);
}

std::string describe_string_event(const Effect& effect) {
  const std::string_view event = string_event(effect);
  return event.empty() ? std::string() : base::concat(" event ", event);
}

}  // namespace

std::string describe(const Effect& effect) {
  const std::string from = place(effect.database, effect.key);
  if (const auto state = describe_region_state(effect)) return "set " + from + ": " + *state;
  if (const auto change = describe_index_change(effect))
    return base::concat(name_of(effect.kind), " ", from, ": ", *change);
  if (!is_built_in(effect.type) && effect.kind != EffectKind::kCopy) {
    const std::string_view event = event_name(effect);
    return base::concat(name_of(effect.kind), " ", from, event.empty() ? "" : " by ", event,
                        effect.expiry_ms == 0 ? std::string() : " expiry " + expiry(effect), ": ",
                        methods_of(effect.type).describe(effect));
  }
  switch (effect.kind) {
    case EffectKind::kSet:
      return base::concat("set ", from, " = ", quoted(shown_change(effect)), " expiry ",
                          expiry(effect), effect.raw ? " raw" : "", describe_string_event(effect));
    case EffectKind::kSplice:
      return base::concat("splice ", from, " offset ", effect.offset, " bytes ",
                          quoted(effect.value), " new length ", effect.length,
                          describe_string_event(effect));
    case EffectKind::kChange:
      return base::concat("change ", from, " by ", event_name(effect), " ",
                          quoted(shown_change(effect)));
    case EffectKind::kSetExpiry:
      return base::concat("set-expiry ", from, " expiry ", expiry(effect));
    case EffectKind::kDelete:
      return base::concat(effect.evicted   ? "evict"
                          : effect.expired ? "expire"
                                           : "delete",
                          " ", from);
    case EffectKind::kRename:
      return base::concat("rename ", from, " to ", quoted(effect.other_key));
    case EffectKind::kMove:
      return base::concat("move ", from, " to ", table_name(effect.other_database));
    case EffectKind::kCopy:
      return base::concat("copy ", from, " to ", place(effect.other_database, effect.other_key));
    case EffectKind::kSwapDatabases:
      return base::concat("swap-databases ", effect.database, " ", effect.other_database);
    case EffectKind::kFlush:
      return effect.database == storage::kAllDatabases
                 ? std::string("flush all databases")
                 : base::concat("flush ", table_name(effect.database));
    case EffectKind::kMerge:
      return base::concat("merge of an orphan's ", time(effect.stamp.hlc), " origin ",
                          effect.stamp.origin.value());
    case EffectKind::kRegionNote:
      return base::concat("region-note ", note_kind(effect), " bytes ", effect.value.size());
    case EffectKind::kForgetTombstones:
      return base::concat("forget-tombstones up to ", time(effect.stamp.hlc));
  }
  return "unknown effect";
}

namespace {

// The command that has published it, and its channel.
std::pair<std::string_view, std::string_view> published_by(
    const storage::RecordedMessage& message) {
  const std::string_view name = message.channel;
  if (name == storage::RecordedMessage::kOmitted) return {"omitted", "messages"};
  return {name.starts_with('s') ? "spublish" : "publish", name.substr(name.empty() ? 0 : 1)};
}

std::string describe_output(const storage::RecordView& record) {
  storage::RecordOutput output = storage::output_of(record);
  std::string text;
  while (const auto reply = storage::take_reply(output.replies)) {
    const uint64_t sequence = record.header.source.sequence - reply->commands_before;
    text += base::concat(" reply ", sequence, " ", quoted(reply->bytes));
  }
  while (const auto message = storage::take_message(output.messages)) {
    const auto [command, channel] = published_by(*message);
    text += base::concat(" ", command, " ", quoted(channel), " ", quoted(message->text));
  }
  return text;
}

void add_output(const storage::RecordView& record, JsonObject& object) {
  storage::RecordOutput output = storage::output_of(record);
  JsonList replies, messages;
  while (const auto reply = storage::take_reply(output.replies)) {
    const uint64_t sequence = record.header.source.sequence - reply->commands_before;
    replies.json(JsonObject().number("sequence", sequence).text("reply", reply->bytes));
  }
  while (const auto message = storage::take_message(output.messages)) {
    const auto [command, channel] = published_by(*message);
    messages.json(JsonObject().text(command, channel).text("text", message->text));
  }
  if (!replies.empty()) object.json("replies", replies);
  if (!messages.empty()) object.json("messages", messages);
}

// The region records in the note of `record`. False: it is malformed.
bool read_note(const storage::RecordView& record,
               absl::FunctionRef<void(const storage::RegionRecord&)> visit_record,
               absl::FunctionRef<void(const storage::Item&)> visit_item) {
  bool whole = true;
  const auto visit = [&](const storage::RegionRecord& each) {
    visit_record(each);
    std::string_view items = each.items;
    for (storage::Item item; storage::take_item(items, item);) visit_item(item);
    whole &= items.empty();
  };
  return storage::NoteReader(storage::kNoRegion, storage::Hlc{0}).read(record, visit) && whole;
}

std::string describe_item(const storage::Item& item) {
  if (!has_effect(item)) return base::concat(name_of(item), " ", quoted(item.text));
  const storage::ExpiryMs seen_ms = item.change.seen_expiry_ms;
  return base::concat(name_of(item), ": ", describe(item.change.effect),
                      seen_ms == 0 ? std::string() : base::concat(" seen expiry ", seen_ms, " ms"));
}

void add_effect_fields(const Effect& effect, JsonObject& object) {
  const EffectKind kind = effect.kind;
  if (kind == EffectKind::kMerge || kind == EffectKind::kForgetTombstones) {
    object.number("hlc", effect.stamp.hlc.value());
    if (kind == EffectKind::kMerge) object.number("origin", effect.stamp.origin.value());
    return;
  }
  const bool everywhere = kind == EffectKind::kFlush && effect.database == storage::kAllDatabases;
  if (!everywhere) object.number("db", storage::shown_number(effect.database));
  if (looks_internal(effect.database)) object.flag("db_of_clients", true);
  const bool whole = kind == EffectKind::kFlush || kind == EffectKind::kSwapDatabases;
  if (!whole) object.text("key", effect.key);
  const bool change = kind == EffectKind::kChange;
  if (change) object.text("event", event_name(effect)).text("change", shown_change(effect));
  if (!string_event(effect).empty()) object.text("event", string_event(effect));
  if (kind == EffectKind::kSet || kind == EffectKind::kSplice)
    object.text("value", shown_change(effect));
  if (const auto state = describe_region_state(effect)) object.text("state", *state);
  if (const auto indexes = describe_index_change(effect)) object.text("indexes", *indexes);
  if (kind == EffectKind::kSplice) {
    object.number("offset", effect.offset).number("length", effect.length);
  }
  const bool expires = kind == EffectKind::kSet || kind == EffectKind::kSetExpiry;
  if (expires && effect.expiry_ms != 0) object.number("expiry_unix_ms", effect.expiry_ms);
  const bool to_database =
      kind == EffectKind::kMove || kind == EffectKind::kCopy || kind == EffectKind::kSwapDatabases;
  if (to_database) object.number("to_db", storage::shown_number(effect.other_database));
  if (to_database && looks_internal(effect.other_database)) object.flag("to_db_of_clients", true);
  const bool to_key = kind == EffectKind::kRename || kind == EffectKind::kCopy;
  if (to_key) object.text("to_key", effect.other_key);
}

class TextPrinter final : public LogVisitor {
 public:
  void history(std::string_view id) override { print_line(base::concat("history ", id)); }
  void frame(const storage::FrameHeader& header) override { print_line(describe(header)); }
  void start(const storage::SegmentStart& start) override { print_line("  " + describe(start)); }
  void hard_state(const storage::HardState& state, storage::Lsn membership) override {
    print_line("  " + describe(state, membership));
  }
  void record(const storage::RecordView& record) override {
    record_ = record;
    print_line("  " + describe(record.header, record.payload.size()) + describe_output(record));
  }
  void effect(const Effect& effect) override {
    print_line("    " + describe(effect));
    if (effect.kind != EffectKind::kRegionNote) return;
    const bool whole = read_note(
        record_, [](const storage::RegionRecord& each) { print_line("      " + describe(each)); },
        [](const storage::Item& item) { print_line("        " + describe_item(item)); });
    if (!whole) print_line("      malformed");
  }
  void end(uint64_t offset, std::string_view tail) override {
    print_line(base::concat("end offset ", offset, ": ", tail));
  }

 private:
  storage::RecordView record_;  // whose effects are being shown
};

// One object a line. What is in a frame has lines of its own, as has every effect of a record.
class JsonPrinter final : public LogVisitor {
 public:
  void history(std::string_view id) override { print_line(JsonObject().text("history", id).str()); }
  void frame(const storage::FrameHeader& header) override {
    JsonObject object;
    object.text("frame", name_of(header.kind)).number("segment", header.segment);
    object.number("offset", header.offset).number("boot", header.boot);
    object.number("batch", header.batch).number("bytes", header.payload_bytes);
    object.number("first_lsn", header.first_lsn.value());
    object.number("last_lsn", header.last.lsn.value()).number("term", header.last.term.value());
    object.number("synced_up_to", header.synced_up_to).number("commit", header.commit.value());
    print_line(object.str());
  }
  void start(const storage::SegmentStart& start) override {
    JsonObject object;
    object.number("format", start.format_version).number("node", start.node.value());
    object.text("incarnation", storage::hex(start.incarnation))
        .text("instance", storage::hex(start.instance));
    object.text("kernel_boot", storage::hex(start.kernel_boot))
        .json("hard_state", json(start.hard_state, start.membership));
    object.number("previous_segment", start.previous_segment);
    object.number("previous_end", start.previous_end).number("last_hlc", start.last_hlc.value());
    object.number("recycled_bytes", start.recycled_bytes);
    object.number("claim_lsn", start.claim.lsn.value());
    object.number("claim_term", start.claim.term.value());
    object.flag("claim_unknown", start.claim_unknown).flag("cut_by_damage", start.cut_by_damage);
    print_line(JsonObject().json("start", object).str());
  }
  void hard_state(const storage::HardState& state, storage::Lsn membership) override {
    print_line(JsonObject().json("hard_state", json(state, membership)).str());
  }
  void record(const storage::RecordView& record) override {
    const storage::RecordHeader& header = record.header;
    record_ = record;
    JsonObject object;
    object.number("record", header.lsn.value()).number("term", header.term.value());
    object.number("unix_ms", header.unix_ms());
    object.number("hlc", header.stamp.hlc.value()).number("origin", header.stamp.origin.value());
    object.text("kind", name_of(header.kind)).number("bytes", record.payload.size());
    if (header.source.stream != 0) {
      object.number("stream", header.source.stream).number("sequence", header.source.sequence);
    }
    add_output(record, object);
    print_line(object.str());
  }
  void effect(const Effect& effect) override;
  void end(uint64_t offset, std::string_view tail) override {
    print_line(JsonObject().number("end", offset).text("tail", tail).str());
  }

 private:
  static JsonObject json(const storage::HardState& state, storage::Lsn membership) {
    JsonObject object;
    object.number("term", state.term.value()).number("voted_for", state.voted_for.value());
    object.number("membership", membership.value());
    return object;
  }

  void print_note(const Effect& note) const;

  storage::RecordView record_;  // whose effects are being shown
};

void JsonPrinter::effect(const Effect& effect) {
  if (effect.kind == EffectKind::kRegionNote) return print_note(effect);
  print_line(effect_json(effect, record_.header.lsn).str());
}

// A line for the note, one for each of its region records, and one for each of their items. An item
// has its effect as a member: it is not applied as it stands.
void JsonPrinter::print_note(const Effect& note) const {
  const uint64_t lsn = record_.header.lsn.value();
  JsonObject head;
  head.text("effect", name_of(note.kind)).number("lsn", lsn).number("bytes", note.value.size());
  print_line(head.str());
  const auto print_record = [&](const storage::RegionRecord& each) {
    JsonObject object;
    add_region_record(each, object.text("region_record", note_kind(note)).number("lsn", lsn));
    print_line(object.str());
  };
  const auto print_item = [lsn](const storage::Item& item) {
    JsonObject object, with;
    object.text("item", name_of(item)).number("lsn", lsn);
    if (!has_effect(item)) return print_line(object.text("text", item.text).str());
    const auto seen_ms = static_cast<uint64_t>(item.change.seen_expiry_ms);
    if (seen_ms != 0) object.number("seen_expiry_unix_ms", seen_ms);
    add_effect_fields(item.change.effect, with.text("effect", effect_name(item.change.effect)));
    print_line(object.json("with", with).str());
  };
  if (read_note(record_, print_record, print_item)) return;
  print_line(JsonObject().text("region_record", "malformed").number("lsn", lsn).str());
}

}  // namespace

JsonObject effect_json(const Effect& effect, storage::Lsn lsn) {
  JsonObject object;
  add_effect_fields(effect, object.text("effect", effect_name(effect)).number("lsn", lsn.value()));
  return object;
}

std::unique_ptr<LogVisitor> make_printer(bool json) {
  if (json) return std::make_unique<JsonPrinter>();
  return std::make_unique<TextPrinter>();
}

}  // namespace kvorum::tools
