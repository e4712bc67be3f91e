#include "server/cluster/links/peer_sightings.h"

#include <algorithm>

#include "base/text.h"
#include "server/cluster/wire/peer_fields.h"

namespace kvorum::server::peer {
namespace {

constexpr size_t kMostStarts = 16;

absl::Status runs_twice(const Hello& theirs) {
  return absl::AbortedError(base::concat(
      "node id ", theirs.node.value(), " runs twice, from copies of one data directory (instance ",
      hex(theirs.instance), "): neither counts until one is stopped"));
}

absl::Status is_old_copy(const Hello& theirs, uint64_t newest_boot) {
  return absl::FailedPreconditionError(base::concat(
      "instance ", hex(theirs.instance), " has boot counter ", theirs.boot, " and had ",
      newest_boot, ": its data directory is a copy; start with an empty one"));
}

}  // namespace

size_t PeerSightings::find(const Hello& theirs) const {
  const auto found = std::find_if(starts_.begin(), starts_.end(), [&](const Start& each) {
    return each.instance == theirs.instance && each.boot == theirs.boot &&
           each.number == theirs.start;
  });
  return static_cast<size_t>(found - starts_.begin());
}

const PeerSightings::Start* PeerSightings::newest_of(const storage::InstanceId& instance) const {
  const auto found = std::find_if(starts_.rbegin(), starts_.rend(),
                                  [&](const Start& each) { return each.instance == instance; });
  return found == starts_.rend() ? nullptr : &*found;
}

bool PeerSightings::another_runs(const Start& start, int64_t now_us) const {
  return std::any_of(starts_.begin(), starts_.end(), [&](const Start& each) {
    return &each != &start && each.instance == start.instance &&
           now_us - each.heard_us < kSilenceUs;
  });
}

absl::Status PeerSightings::admit(const Hello& theirs, bool connected, int64_t now_us) {
  if (connected && !starts_.empty()) {
    if (starts_.back().instance != theirs.instance) {
      return absl::FailedPreconditionError(
          base::concat("node id ", theirs.node.value(), " is used twice: instance ",
                       hex(starts_.back().instance), " is connected, instance ",
                       hex(theirs.instance), " says it is the same node"));
    }
    starts_.back().heard_us = now_us;
  }
  size_t at = find(theirs);
  if (at == starts_.size()) {
    const Start* newest = newest_of(theirs.instance);
    // If the disk was too full to write the boot counter, the next start has the same one.
    const uint64_t least = newest == nullptr ? 0 : newest->boot + (connected ? 1 : 0);
    if (theirs.boot < least) return is_old_copy(theirs, newest->boot);
    if (starts_.size() == kMostStarts) starts_.erase(starts_.begin());
    starts_.push_back({theirs.instance, theirs.boot, theirs.start, now_us});
    at = starts_.size() - 1;
  } else {
    // A later start has connected since, so this one seemed to have ended. But it runs.
    contested_ |= &starts_[at] != newest_of(theirs.instance);
    starts_[at].heard_us = now_us;
  }
  if (contested_ && another_runs(starts_[at], now_us)) return runs_twice(theirs);
  contested_ = false;
  std::rotate(starts_.begin() + static_cast<ptrdiff_t>(at),
              starts_.begin() + static_cast<ptrdiff_t>(at) + 1, starts_.end());
  return absl::OkStatus();
}

}  // namespace kvorum::server::peer
