// What an index consists of (index.h), and the scan that finds it in a text. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "base/long_work.h"
#include "storage/json/name_table.h"

namespace kvorum::json {

// Both count the bytes that have to be scanned, so not those of the parts inside. Tests use small
// ones.
struct IndexSizes {
  size_t part_bytes = 2048;  // a value that takes so many is a part
  size_t block_bytes = 512;  // a block ends after so many
};

// Some neighbouring children of an array or object.
struct Block {
  uint32_t offset;  // of the first one, with its name, from the container's bracket
  uint32_t number;  // of the first one
  uint32_t id = 0;  // stays when other blocks come and go; only with Part::names
};

// A long value.
struct Part {
  struct Names {
    NameTable table;
    std::vector<uint32_t> places;  // in `blocks`, by id; any number for a block that is gone
  };

  size_t end() const { return size_t{begin} + size; }
  // Without those of the parts inside.
  size_t own_memory_bytes() const;
  size_t memory_bytes() const;

  uint32_t begin = 0;  // from the beginning of the part around it
  uint32_t size = 0;
  std::vector<Block> blocks = {};  // an array or object has at least one
  std::vector<Part> parts = {};    // the outermost ones inside, in order
  std::unique_ptr<Names> names = {};
};

// Scans values once, from left to right. The offsets of its parts count from the text's beginning.
class PartScanner {
 public:
  struct Passed {
    size_t end = 0;
    size_t cost = 0;    // the bytes that a later scan has to look at
    size_t number = 0;  // of the next child
  };

  // `known` are parts that lie ahead. They are skipped, and found again.
  PartScanner(std::string_view text, IndexSizes sizes, std::vector<Part> known = {})
      : text_(text), sizes_(sizes), known_(std::move(known)) {}

  // At depth 0 it is always a part.
  Passed pass_value(size_t begin, size_t depth);
  // From the beginning of `from` to `stop` or the closing bracket. Adds further blocks to `cuts`.
  Passed pass_children(size_t container, const Block& from, size_t stop, size_t depth,
                       std::vector<Block>& cuts);

  bool has_met_all_known() const { return next_known_ == known_.size(); }
  std::vector<Part>& found() { return found_; }
  size_t new_memory_bytes() const { return new_memory_bytes_; }

 private:
  std::string_view text_;
  IndexSizes sizes_;
  std::vector<Part> known_;
  size_t next_known_ = 0;
  std::vector<Part> found_;
  size_t new_memory_bytes_ = 0;
  base::LongLoop loop_;
};

}  // namespace kvorum::json
