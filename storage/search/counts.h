// The numbers on which scores and summaries depend, such as how many keys have a word. Each shard
// first notes its own, and then searches with the sums of all. So a key has the same score at any
// shard. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/container/btree_map.h"

namespace kvorum::search {

class Counts {
 public:
  // The first byte of a number's name. The rest is a word, or the place of a leaf in the query.
  enum class Of : char {
    kDocuments = 'd',
    kLength = 'l',
    kWord = 'w',
    kStem = 's',
    kEstimate = 'e',
    kExpansion = 'x',
    kForms = 'f',
    kTooManyCompletions = 'c',
  };

  // The sum. Before add(), it notes and returns `own`. A word that is new since then gets `own`
  // too.
  uint64_t overall(Of what, std::string_view which, uint64_t own);
  [[nodiscard]] bool has_sums() const { return has_sums_; }

  [[nodiscard]] std::string encode() const;
  // Adds the result of an encode(). False: it is malformed.
  [[nodiscard]] bool add(std::string_view encoded);

 private:
  absl::btree_map<std::string, uint64_t> numbers_;
  bool has_sums_ = false;
};

}  // namespace kvorum::search
