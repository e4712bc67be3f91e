// A JSON document is stored as its compact text, and changed by replacing one range of it.
// docs/internals/wal-format.md, "Documents", has the bytes. Pure, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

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

struct DocumentEdit {
  enum class Verb : uint8_t { kSet = 1, kDelete = 2, kAppend = 3 };

  // `bytes` take the place of `removed` bytes from `offset` on.
  uint64_t offset = 0;
  uint64_t removed = 0;
  std::string_view bytes = {};

  // The same edit as a command, for readers of the log that do not have the document.
  Verb verb = Verb::kSet;
  std::string_view path = "$";  // a JSONPath of names and indexes
  // Where the command's value lies in `bytes`. Of kAppend: the values, with commas between them.
  uint64_t operand_offset = 0;
  uint64_t operand_size = 0;
};

[[nodiscard]] std::string encode_document_edit(const DocumentEdit& edit);
// False if the bytes are no edit. Its strings point into them.
[[nodiscard]] bool decode_document_edit(std::string_view change, DocumentEdit& edit);

}  // namespace kvorum::storage
