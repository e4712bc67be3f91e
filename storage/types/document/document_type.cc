// The row of JSON documents in the table of types.
#include "base/check.h"
#include "storage/changes/command_builder.h"
#include "storage/json/cbor.h"
#include "storage/json/location.h"
#include "storage/json/scanner.h"
#include "storage/json/text.h"
#include "storage/keyspace/effect.h"
#include "storage/rdb/rdb_module.h"
#include "storage/rdb/rdb_value.h"
#include "storage/types/document/document_edit.h"
#include "storage/types/quoted_bytes.h"
#include "storage/types/type_rows.h"
#include "storage/values/type_methods.h"

namespace kvorum::storage {
namespace {

// Both are one string. Redis up to 8.6 and Valkey write the first, and all read it.
constexpr uint64_t kDocumentTextId = rdb_module::id_of("ReJSON-RL", 3);
constexpr uint64_t kDocumentCborId = rdb_module::id_of("ReJSON-RL", 4);

// The text is not parsed again: whatever reads it stays in bounds on any bytes.
bool is_document_text(std::string_view text) {
  return !text.empty() && text.size() <= json::kMaxTextBytes;
}

bool is_document_edit(std::string_view change) {
  DocumentEdits edits;
  return decode_document_edits(change, edits);
}

DocumentEdits edits_in(std::string_view change) {
  DocumentEdits edits;
  CHECK(decode_document_edits(change, edits));
  return edits;
}

std::string_view operand_of(const DocumentEdit& edit) {
  return edit.bytes.substr(edit.operand_offset, edit.operand_size);
}

Replacements replacements_in_document(std::string_view change) {
  Replacements all;
  for (const DocumentEdit& edit : edits_in(change))
    all.push_back({edit.offset, edit.removed, edit.bytes});
  return all;
}

bool is_rdb_document(RdbTag tag) {
  return tag.module_id == kDocumentTextId || tag.module_id == kDocumentCborId;
}

bool take_rdb_document(RdbInput& input, RdbTag tag, uint64_t max_bytes, RdbValue& value) {
  std::string_view stored;
  if (!rdb_module::take(input, stored)) return false;
  absl::StatusOr<std::string> text =
      tag.module_id == kDocumentCborId
          ? json::text_of_cbor(stored)
          : json::normalize(stored, {.lost_digits = &value.lost_digits});
  if (!text.ok()) {
    value.unsupported =
        base::concat("a JSON document that cannot be read: ", text.status().message());
  } else if (text->size() > max_bytes) {
    return input.refuse(kRdbValueTooLarge);
  } else {
    value.bytes = *std::move(text);
  }
  return rdb_module::expect(input, rdb_module::kEnd);
}

base::Steps write_rdb_document(ByteRange text, RdbTarget /*target*/, std::string& out) {
  append_rdb_length(kDocumentTextId, out);
  append_rdb_length(rdb_module::kString, out);
  co_await write_rdb_string(text, out);
  append_rdb_length(rdb_module::kEnd, out);
}

base::Steps add_whole_document(std::string_view key, ByteRange text, CommandBuilder& out) {
  out.send({"JSON.SET", key, "$", text.view()});
  return {};
}

void send_with_elements(std::string_view elements, CommandBuilder& out) {
  for (size_t at = 0, end = 0; at < elements.size(); at = end + 1) {
    end = json::value_end(elements, at);
    out.add(json::between(elements, at, end));
  }
  out.send();
}

// Valkey has no JSON.MERGE, so each is a JSON.SET.
void send_new_members(std::string_view key, const DocumentEdit& edit, CommandBuilder& out) {
  const std::string_view members = operand_of(edit);
  for (size_t at = 0, end = 0; at < members.size(); at = end + 1) {
    const size_t colon = json::string_end(members, at);
    const std::string_view name = json::between(members, at, colon);
    end = json::value_end(members, colon + 1);
    if (!json::is_portable_name(name)) continue;  // no leader logs that
    std::string path(edit.path);
    json::append_name_to_path(path, name);
    out.send({"JSON.SET", key, path, json::between(members, colon + 1, end)});
  }
}

void send_edit(std::string_view key, const DocumentEdit& edit, CommandBuilder& out) {
  const std::string_view operand = operand_of(edit);
  switch (edit.verb) {
    case DocumentEdit::Verb::kSet:
      return out.send({"JSON.SET", key, edit.path, operand});
    case DocumentEdit::Verb::kDelete:
      return out.send({"JSON.DEL", key, edit.path});
    case DocumentEdit::Verb::kAppend:
      out.begin({"JSON.ARRAPPEND", key, edit.path});
      return send_with_elements(operand, out);
    case DocumentEdit::Verb::kInsert: {
      const size_t bracket = std::min(edit.path.rfind('['), edit.path.size());
      out.begin({"JSON.ARRINSERT", key, edit.path.substr(0, bracket),
                 json::between(edit.path, bracket + 1, edit.path.size() - 1)});
      return send_with_elements(operand, out);
    }
    case DocumentEdit::Verb::kExtendString:
      return out.send({"JSON.STRAPPEND", key, edit.path, base::concat("\"", operand, "\"")});
    case DocumentEdit::Verb::kAddMembers:
      return send_new_members(key, edit, out);
  }
}

void add_document_edit(const Effect& effect, CommandBuilder& out) {
  const DocumentEdits edits = edits_in(effect.value);
  base::LongLoop loop;
  for (auto edit = edits.rbegin(); edit != edits.rend(); ++edit, loop.step())
    send_edit(effect.key, *edit, out);
}

std::string describe_document(const Effect& effect) {
  if (effect.kind == EffectKind::kSet) return quoted_bytes(effect.value);
  // By DocumentEdit::Verb.
  constexpr std::string_view kVerbs[] = {"set ",           "delete ", "append to ",
                                         "insert before ", "extend ", "add to "};
  const DocumentEdits edits = edits_in(effect.value);
  const DocumentEdit& first = edits.front();
  std::string text =
      base::concat(kVerbs[static_cast<size_t>(first.verb) - 1], quoted_bytes(first.path));
  if (first.verb != DocumentEdit::Verb::kDelete) text += " " + quoted_bytes(operand_of(first));
  return edits.size() == 1 ? text : base::concat(text, " and ", edits.size() - 1, " more");
}

constexpr TypeMethods kDocumentMethods = {
    .is_value = is_document_text,
    .is_change = is_document_edit,
    .replacements_of = replacements_in_document,
    .compound = nullptr,
    .reads_rdb = is_rdb_document,
    .take_rdb = take_rdb_document,
    .rdb_type = [](ByteRange, RdbTarget) { return RdbType::kModule; },
    .write_rdb = write_rdb_document,
    .write_rdb_note = nullptr,
    .add_value_commands = add_whole_document,
    .add_change_commands = add_document_edit,
    .describe = describe_document,
};

// By DocumentEvent.
constexpr std::string_view kDocumentEvents[] = {
    "json.set",       "json.mset",      "json.merge",     "json.del",      "json.clear",
    "json.toggle",    "json.numincrby", "json.nummultby", "json.numpowby", "json.strappend",
    "json.arrappend", "json.arrinsert", "json.arrpop",    "json.arrtrim"};

}  // namespace

constinit const TypeRow kDocumentType = {
    .name = "ReJSON-RL",
    .plural = "JSON documents",
    .form = ValueForm::kBytes,
    .event_class = 'd',
    .event_of_adding = static_cast<CollectionEvent>(DocumentEvent::kSet),
    .events = kDocumentEvents,
    .encoding = "raw",
    .methods = &kDocumentMethods,
};

}  // namespace kvorum::storage
