#include "storage/types/document/document_edit.h"

#include "storage/disk/sized_bytes.h"

namespace kvorum::storage {
namespace {

// In the place of a verb.
constexpr char kSeveralEdits = '\x7f';

// All but the new bytes.
void append_edit_head(const DocumentEdit& edit, std::string& out) {
  out += static_cast<char>(edit.verb);
  for (const uint64_t number : {edit.offset, edit.removed, edit.operand_offset, edit.operand_size})
    append_varint(number, out);
  append_sized(edit.path, out);
}

bool take_edit_head(std::string_view& change, DocumentEdit& edit) {
  if (change.empty()) return false;
  edit.verb = static_cast<DocumentEdit::Verb>(change.front());
  change.remove_prefix(1);
  for (uint64_t* number : {&edit.offset, &edit.removed, &edit.operand_offset, &edit.operand_size}) {
    if (!take_varint(change, *number)) return false;
  }
  return take_sized(change, edit.path);
}

bool is_valid_edit(const DocumentEdit& edit) {
  return edit.verb >= DocumentEdit::Verb::kSet && edit.verb <= DocumentEdit::Verb::kAddMembers &&
         edit.operand_offset <= edit.bytes.size() &&
         edit.operand_size <= edit.bytes.size() - edit.operand_offset;
}

}  // namespace

std::string encode_document_edits(std::span<const DocumentEdit> edits) {
  std::string change;
  if (edits.size() > 1) change += kSeveralEdits;
  for (const DocumentEdit& edit : edits) {
    append_edit_head(edit, change);
    if (edits.size() > 1) append_varint(edit.bytes.size(), change);
    base::append_long(change, edit.bytes);
  }
  return change;
}

bool decode_document_edits(std::string_view change, DocumentEdits& edits) {
  edits.clear();
  if (!change.starts_with(kSeveralEdits)) {
    if (!take_edit_head(change, edits.emplace_back())) return false;
    edits[0].bytes = change;
    return is_valid_edit(edits[0]);
  }
  change.remove_prefix(1);
  base::LongLoop loop;
  for (uint64_t end = 0; !change.empty(); loop.step()) {
    DocumentEdit& edit = edits.emplace_back();
    if (!take_edit_head(change, edit) || !take_sized(change, edit.bytes)) return false;
    if (!is_valid_edit(edit) || edit.offset < end || edit.removed > UINT64_MAX - edit.offset)
      return false;
    end = edit.offset + edit.removed;
  }
  return edits.size() > 1;
}

}  // namespace kvorum::storage
