#include "storage/restore/moment_search.h"

#include <string>

#include "base/text.h"
#include "storage/restore/point.h"

namespace kvorum::storage {
namespace {

// A line of the error that lists the places to choose from.
std::string choice(const MomentSearch::Place& place) {
  std::string text = "\n  before all that is there";
  if (place.last_ms > 0) {
    text = base::concat("\n  --until ", place.last.value(), ": of ", time_text(place.last_ms));
  }
  if (place.next > Lsn{0}) {
    text += base::concat(", the next record is of ", time_text(place.next_ms));
  }
  return text;
}

}  // namespace

void MomentSearch::pass(Lsn lsn, uint64_t unix_ms) {
  // A new leader's time may be a few milliseconds behind the old one's: that is no wrong clock.
  constexpr uint64_t kSmallStepMs = 100;
  if (unix_ms < at_.last_ms && at_.last_ms - unix_ms < kSmallStepMs) unix_ms = at_.last_ms;
  if (at_.last_ms <= unix_ms_ && unix_ms > unix_ms_ && places_.size() < kMostPlaces) {
    places_.push_back({at_.last, at_.last_ms, lsn, unix_ms});
  }
  at_ = {lsn, unix_ms, Lsn{0}, 0};
}

std::vector<MomentSearch::Place> MomentSearch::places() const {
  std::vector<Place> places = places_;
  if (at_.last_ms <= unix_ms_ && places.size() < kMostPlaces) places.push_back(at_);
  return places;
}

absl::StatusOr<MomentSearch::Place> MomentSearch::only_place(std::string_view input) const {
  const std::vector<Place> all = places();
  const std::string moment = time_text(unix_ms_);
  if (all.size() > 1) {
    std::string text =
        base::concat(input, ": a clock was wrong, and the log comes to ", moment,
                     " more than once. Choose (kvorum-wal dump shows what was written):");
    for (const Place& place : all) text += choice(place);
    if (all.size() == kMostPlaces) text += "\n  and perhaps others";
    return absl::OutOfRangeError(text);
  }
  const Place& place = all.front();
  // Nothing is before it, or only the first record of a cluster, which says no time.
  if (place.next != Lsn{0} && place.last_ms == 0) {
    return absl::NotFoundError(base::concat(input, ": goes back to lsn ", place.next.value(),
                                            ", of ", time_text(place.next_ms), ", and not to ",
                                            moment));
  }
  return place;
}

}  // namespace kvorum::storage
