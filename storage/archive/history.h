// The histories of an archive, and which of them a restore means. Pure, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "storage/archive/catalog.h"

namespace kvorum::storage {

// Chains of one incarnation that follow each other, with gaps between them. An incarnation has
// several histories only if copies of it have diverged. Points into its folder.
struct ArchiveHistory {
  std::string id;  // the incarnation in hex, with a suffix if it has several histories
  const ArchiveFolder* folder = nullptr;
  std::vector<const ArchiveChain*> chains;  // oldest first; not empty
  std::vector<const ArchiveSpan*> spans;    // of those chains

  [[nodiscard]] const RecordMark& tip() const { return chains.back()->tip; }
  // True if the archive names records after the last span, so that objects are missing.
  [[nodiscard]] bool lacks_end() const { return !chains.back()->can_restore_tip(); }
};

[[nodiscard]] std::vector<ArchiveHistory> find_histories(const ArchiveFolder& folder);

// All histories, oldest first, if each was restored from the one before, which then wrote no more.
// Otherwise empty: only the user knows which one is meant.
[[nodiscard]] std::vector<const ArchiveHistory*> line_of_restores(
    const std::vector<ArchiveHistory>& histories);

}  // namespace kvorum::storage
