// The term of every record of a log, stored as runs of equal terms: enough to match logs without
// reading them (Raft dissertation, section 3.5). Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "storage/disk/types.h"

namespace kvorum::replication {

class TermIndex {
 public:
  // A log that begins after `base`: the last position that a snapshot contains, or zeros.
  explicit TermIndex(storage::Position base = {}) : origin_(base), base_(base), last_(base) {}

  storage::Position base() const { return base_; }
  storage::Position last() const { return last_; }

  // Adds the records after last() up to `position`, all of its term. REQUIRES: at least one, and
  // position.term >= last().term.
  void append(storage::Position position);
  // Forgets what is after `lsn`. REQUIRES: base().lsn <= lsn <= last().lsn.
  void truncate(storage::Lsn lsn);
  // Takes what is before `lsn` out of the log: it becomes the base. REQUIRES: as truncate.
  void compact(storage::Lsn lsn);

  // The term of the record with this lsn, the base's included; nullopt: not in the log.
  std::optional<storage::Term> term_at(storage::Lsn lsn) const;
  bool contains(storage::Position position) const { return term_at(position.lsn) == position.term; }
  // The first lsn of the run of equal terms that `lsn` is in (never below base().lsn + 1).
  storage::Lsn run_begin(storage::Lsn lsn) const;
  // The newest position that is not after `lsn` and has a term of at most `term`; zeros if that
  // would be before the base.
  storage::Position newest_up_to(storage::Term term, storage::Lsn lsn) const;

  // These two also know the records that compact() has taken out.
  // False, too, for a record of an earlier term than the first base.
  bool ever_contained(storage::Position position) const;
  // The oldest known record of a later term; zeros: none.
  storage::Position first_after(storage::Term term) const;
  // The last record of each known term that ends before `lsn`, oldest first; only the newest
  // `most`.
  std::vector<storage::Position> term_ends(storage::Lsn lsn, size_t most) const;
  // Learns the terms before the first base, from term_ends() of a snapshot at or after it.
  void remember(std::span<const storage::Position> ends);

 private:
  struct Run {
    storage::Lsn first{0};
    storage::Term term{0};
  };
  storage::Term term_of(storage::Lsn lsn) const;

  storage::Position origin_;  // the first base
  storage::Position base_, last_;
  std::vector<Run> runs_;  // ascending, from origin_ on
};

}  // namespace kvorum::replication
