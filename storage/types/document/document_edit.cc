#include "storage/types/document/document_edit.h"

#include "storage/disk/sized_bytes.h"

namespace kvorum::storage {

std::string encode_document_edit(const DocumentEdit& edit) {
  std::string change(1, static_cast<char>(edit.verb));
  for (const uint64_t number : {edit.offset, edit.removed, edit.operand_offset, edit.operand_size})
    append_varint(number, change);
  append_sized(edit.path, change);
  base::append_long(change, edit.bytes);
  return change;
}

bool decode_document_edit(std::string_view change, DocumentEdit& edit) {
  if (change.empty()) return false;
  edit.verb = static_cast<DocumentEdit::Verb>(change.front());
  change.remove_prefix(1);
  for (uint64_t* number : {&edit.offset, &edit.removed, &edit.operand_offset, &edit.operand_size}) {
    if (!take_varint(change, *number)) return false;
  }
  if (!take_sized(change, edit.path)) return false;
  edit.bytes = change;
  return edit.verb >= DocumentEdit::Verb::kSet && edit.verb <= DocumentEdit::Verb::kAppend &&
         edit.operand_offset <= change.size() &&
         edit.operand_size <= change.size() - edit.operand_offset;
}

}  // namespace kvorum::storage
