// The row of JSON documents in the table of types.
#include "base/check.h"
#include "storage/changes/command_builder.h"
#include "storage/disk/cluster_version.h"
#include "storage/json/cbor.h"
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
  DocumentEdit edit;
  return decode_document_edit(change, edit);
}

DocumentEdit edit_in(std::string_view change) {
  DocumentEdit edit;
  CHECK(decode_document_edit(change, edit));
  return edit;
}

std::string_view operand_of(const DocumentEdit& edit) {
  return edit.bytes.substr(edit.operand_offset, edit.operand_size);
}

Replacement replacement_in_document(std::string_view change) {
  const DocumentEdit edit = edit_in(change);
  return {edit.offset, edit.removed, edit.bytes};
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

base::Steps write_rdb_document(ByteRange text, bool /*for_valkey*/, std::string& out) {
  append_rdb_length(kDocumentTextId, out);
  append_rdb_length(rdb_module::kString, out);
  co_await write_rdb_string(text, out);
  append_rdb_length(rdb_module::kEnd, out);
}

base::Steps add_whole_document(std::string_view key, ByteRange text, CommandBuilder& out) {
  out.send({"JSON.SET", key, "$", text.view()});
  return {};
}

void add_document_edit(const Effect& effect, CommandBuilder& out) {
  const DocumentEdit edit = edit_in(effect.value);
  const std::string_view operand = operand_of(edit);
  switch (edit.verb) {
    case DocumentEdit::Verb::kSet:
      return out.send({"JSON.SET", effect.key, edit.path, operand});
    case DocumentEdit::Verb::kDelete:
      return out.send({"JSON.DEL", effect.key, edit.path});
    case DocumentEdit::Verb::kAppend:
      out.begin({"JSON.ARRAPPEND", effect.key, edit.path});
      for (size_t at = 0, end = 0; at < operand.size(); at = end + 1) {
        end = json::value_end(operand, at);
        out.add(json::between(operand, at, end));
      }
      return out.send();
  }
}

std::string describe_document(const Effect& effect) {
  if (effect.kind == EffectKind::kSet) return quoted_bytes(effect.value);
  const DocumentEdit edit = edit_in(effect.value);
  if (edit.verb == DocumentEdit::Verb::kDelete) return "delete " + quoted_bytes(edit.path);
  return base::concat(edit.verb == DocumentEdit::Verb::kSet ? "set " : "append to ",
                      quoted_bytes(edit.path), " ", quoted_bytes(operand_of(edit)));
}

constexpr TypeMethods kDocumentMethods = {
    .is_value = is_document_text,
    .is_change = is_document_edit,
    .replacement_of = replacement_in_document,
    .compound = nullptr,
    .reads_rdb = is_rdb_document,
    .take_rdb = take_rdb_document,
    .rdb_type = [](ByteRange, bool) { return RdbType::kModule; },
    .write_rdb = write_rdb_document,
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
    .version = kModuleTypesVersion,
    .event_class = 'd',
    .event_of_adding = static_cast<CollectionEvent>(DocumentEvent::kSet),
    .events = kDocumentEvents,
    .encoding = "raw",
    .methods = &kDocumentMethods,
};

}  // namespace kvorum::storage
