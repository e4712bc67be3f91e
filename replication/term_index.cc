#include "replication/term_index.h"

#include <algorithm>

#include "base/check.h"

namespace kvorum::replication {

using storage::Lsn;
using storage::Position;
using storage::Term;

void TermIndex::append(Position position) {
  CHECK_GT(position.lsn, last_.lsn) << "an append follows the log's end";
  CHECK_GE(position.term, last_.term) << "terms never fall along a log";
  if (runs_.empty() || runs_.back().term != position.term) {
    runs_.push_back({last_.lsn.next(), position.term});
  }
  last_ = position;
}

void TermIndex::truncate(Lsn lsn) {
  CHECK(base_.lsn <= lsn && lsn <= last_.lsn) << "cut at " << lsn;
  while (!runs_.empty() && runs_.back().first > lsn) runs_.pop_back();
  last_ = {runs_.empty() ? origin_.term : runs_.back().term, lsn};
}

void TermIndex::compact(Lsn lsn) {
  CHECK(base_.lsn <= lsn && lsn <= last_.lsn) << "compacted to " << lsn;
  base_ = {*term_at(lsn), lsn};
}

std::optional<Term> TermIndex::term_at(Lsn lsn) const {
  if (lsn < base_.lsn || lsn > last_.lsn) return std::nullopt;
  return term_of(lsn);
}

// A record of the origin's term at or before it was made by the same leader, so is in this log.
bool TermIndex::ever_contained(Position position) const {
  return position.lsn <= last_.lsn && term_of(position.lsn) == position.term;
}

Position TermIndex::first_after(Term term) const {
  if (origin_.term > term) return origin_;
  const auto run = std::ranges::upper_bound(runs_, term, {}, &Run::term);
  return run == runs_.end() ? Position() : Position{run->term, run->first};
}

std::vector<Position> TermIndex::term_ends(Lsn lsn, size_t most) const {
  std::vector<Position> ends;
  Term before = origin_.term;
  for (const Run& run : runs_) {
    if (run.first > lsn) break;
    if (run.term != before && before != Term{0}) ends.push_back({before, run.first.previous()});
    before = run.term;
  }
  if (ends.size() > most) ends.erase(ends.begin(), ends.end() - static_cast<ptrdiff_t>(most));
  return ends;
}

void TermIndex::remember(std::span<const Position> ends) {
  for (size_t i = ends.size(); i-- > 0;) {
    if (ends[i].lsn >= origin_.lsn || ends[i].term >= origin_.term) continue;
    if (!runs_.empty() && runs_.front().term == origin_.term) runs_.erase(runs_.begin());
    runs_.insert(runs_.begin(), {ends[i].lsn.next(), origin_.term});
    origin_ = ends[i];
  }
}

Term TermIndex::term_of(Lsn lsn) const {
  if (lsn <= origin_.lsn) return origin_.term;
  const auto before = [](Lsn wanted, const Run& run) { return wanted < run.first; };
  return std::prev(std::upper_bound(runs_.begin(), runs_.end(), lsn, before))->term;
}

Lsn TermIndex::run_begin(Lsn lsn) const {
  CHECK(base_.lsn < lsn && lsn <= last_.lsn) << "no record " << lsn;
  const auto before = [](Lsn wanted, const Run& run) { return wanted < run.first; };
  return std::max(std::prev(std::upper_bound(runs_.begin(), runs_.end(), lsn, before))->first,
                  base_.lsn.next());
}

Position TermIndex::newest_up_to(Term term, Lsn lsn) const {
  Lsn end = std::min(lsn, last_.lsn);
  for (auto run = runs_.rbegin(); run != runs_.rend() && end > base_.lsn; ++run) {
    if (run->first > end) continue;
    if (run->term <= term) return {run->term, end};
    end = run->first.previous();
  }
  if (base_.lsn <= end && base_.term <= term) return base_;
  return {};
}

}  // namespace kvorum::replication
