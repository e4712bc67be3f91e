// A replaced range of a document, and the command that does the same. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace kvorum::json {

// The numbers are part of the record format. The path is plain, and the operand is within the
// bytes.
enum class Verb : uint8_t {
  kSet = 1,           // the operand is the value at the path
  kDelete = 2,        // no operand; the path may end with a slice
  kAppend = 3,        // the operand is elements with commas between them
  kInsert = 4,        // the same, before the element at the path
  kExtendString = 5,  // the operand is the string's new end, escaped, without quotes
  kAddMembers = 6,    // the operand is members with commas between them, or nothing
};

struct Edit {
  bool replaces_root() const { return offset == 0; }

  // `bytes` replace `removed` bytes from `offset` on.
  size_t offset = 0;
  size_t removed = 0;
  std::string bytes = {};

  Verb verb = Verb::kSet;
  std::string path = "$";
  size_t operand_offset = 0;
  size_t operand_size = 0;
};

// In ascending order, and all offsets and paths are those of the old document. So as commands they
// run from the last to the first.
using Edits = std::vector<Edit>;

}  // namespace kvorum::json
