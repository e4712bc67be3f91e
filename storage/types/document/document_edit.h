// A JSON document is stored as its compact text, and changed by replacing ranges of it.
// docs/internals/wal-format.md, "Documents", has the bytes. Pure, any thread.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "storage/json/edit.h"

namespace kvorum::storage {

// Each is named after a command. The numbers are part of the record format.
enum class DocumentEvent : uint8_t {
  kSet = 1,
  kMset = 2,
  kMerge = 3,
  kDel = 4,
  kClear = 5,
  kToggle = 6,
  kNumIncrBy = 7,
  kNumMultBy = 8,
  kNumPowBy = 9,
  kStrAppend = 10,
  kArrAppend = 11,
  kArrInsert = 12,
  kArrPop = 13,
  kArrTrim = 14,
};

// A json::Edit, as a view.
struct DocumentEdit {
  using Verb = json::Verb;

  // `bytes` take the place of `removed` bytes from `offset` on.
  uint64_t offset = 0;
  uint64_t removed = 0;
  std::string_view bytes = {};

  // The same edit as a command, for readers of the log that do not have the document.
  Verb verb = Verb::kSet;
  std::string_view path = "$";
  uint64_t operand_offset = 0;  // in `bytes`
  uint64_t operand_size = 0;
};

// At least one, ordered as json::Edits.
using DocumentEdits = absl::InlinedVector<DocumentEdit, 1>;

// More than one, a verb above kAppend and a slice exist since version 16.
[[nodiscard]] std::string encode_document_edits(std::span<const DocumentEdit> edits);
// False if the bytes are no edits. Their strings point into them.
[[nodiscard]] bool decode_document_edits(std::string_view change, DocumentEdits& edits);

}  // namespace kvorum::storage
