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
  // When a restored cluster began to archive. 0: it was not restored.
  [[nodiscard]] uint64_t begun_ms() const {
    return folder->origin().has_value() ? folder->origin()->unix_ms : 0;
  }
  // When the restore ran, which forked it from the others. 0: it was not restored.
  [[nodiscard]] uint64_t restored_ms() const {
    return folder->origin().has_value() ? folder->origin()->restored_ms : 0;
  }
  // True if the archive names records after the last span, so that objects are missing.
  [[nodiscard]] bool lacks_end() const {
    return !chains.back()->can_restore_tip() || last_named_lsn() > tip().lsn;
  }
  // Beyond the tip if the newest hours are lost, and their runs are not.
  [[nodiscard]] Lsn last_named_lsn() const;
};

[[nodiscard]] std::vector<ArchiveHistory> find_histories(const ArchiveFolder& folder);
[[nodiscard]] inline bool has_diverged(const ArchiveFolder& folder) {
  return find_histories(folder).size() > 1;
}

// The history in use at that time: among those that had been restored by then, the one that began
// after all others had ended. Null: only the user knows which one is meant.
// docs/internals/archive-format.md has the rule.
[[nodiscard]] const ArchiveHistory* history_in_use(const std::vector<ArchiveHistory>& histories,
                                                   uint64_t unix_ms = UINT64_MAX);

// Null if all histories have one ancestor. Else the newest whose parent is unknown, or is not among
// them.
[[nodiscard]] const ArchiveHistory* unrelated_history(const std::vector<ArchiveHistory>& histories);

// Two histories that both went on after `since_ms`.
struct RivalHistories {
  const ArchiveHistory* one = nullptr;
  const ArchiveHistory* other = nullptr;
  uint64_t since_ms = 0;
};
// REQUIRES: there are histories, and both history_in_use() and unrelated_history() give null.
[[nodiscard]] RivalHistories find_rivals(const std::vector<ArchiveHistory>& histories,
                                         uint64_t unix_ms);

// The incarnation that wrote this record of `history`: its own, or one that it was restored from.
// For lsn 0 that is the oldest ancestor that the archive names.
[[nodiscard]] Incarnation writer_of(const std::vector<ArchiveHistory>& histories,
                                    const ArchiveHistory& history, Lsn lsn);

}  // namespace kvorum::storage
