#include "server/engine/session/watch_set.h"

#include <algorithm>

#include "base/long_work.h"
#include "server/engine/session/transactions.h"

namespace kvorum::server {

using storage::Lsn;

void WatchSet::add(Key key) {
  if (!index_.list(key, {this, size()})) return;
  name_bytes_ += key.second.size();
  watched_.push_back({.key = std::move(key)});
}

void WatchSet::keep_first(size_t count) {
  for (base::LongLoop loop; size() > count; watched_.pop_back()) {
    loop.step();
    name_bytes_ -= watched_.back().key.second.size();
    index_.unlist(watched_.back().key, *this);
  }
}

void WatchSet::set_start(size_t begin, size_t end, Lsn since, bool may_be_cut) {
  for (size_t i = begin; i < std::min(end, size()); ++i) {
    Watched& each = watched_[i];
    if (std::exchange(each.start_known, true)) continue;
    each.since = since;
    each.since_may_be_cut = may_be_cut;
    if (each.last_change <= since) {
      each.first_change = each.last_change = Lsn{0};
    } else {
      each.first_change = std::max(each.first_change, since.next());
    }
  }
}

Lsn WatchSet::first_change() const {
  Lsn first{0};
  for (const Watched& each : watched_) {
    if (!each.start_known || each.first_change == Lsn{0}) continue;
    if (first == Lsn{0} || each.first_change < first) first = each.first_change;
  }
  return first;
}

void WatchSet::note_change(size_t number, Lsn record) {
  Watched& watched = watched_[number];
  if (record <= watched.since) return;
  if (watched.first_change == Lsn{0}) watched.first_change = record;
  watched.last_change = record;
}

void WatchSet::undo_above(size_t number, Lsn kept) {
  Watched& watched = watched_[number];
  if (watched.first_change > kept) watched.first_change = watched.last_change = Lsn{0};
  watched.last_change = std::min(watched.last_change, kept);
}

// Another leader's records take the place of those that were cut off, and all of them count.
void WatchSet::cut_above(size_t number, Lsn kept) {
  Watched& watched = watched_[number];
  if (watched.since_may_be_cut) watched.since = std::min(watched.since, kept);
}

}  // namespace kvorum::server
