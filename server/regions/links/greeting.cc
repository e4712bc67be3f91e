#include "server/regions/links/greeting.h"

#include "base/text.h"
#include "server/links/old_partner.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {

std::optional<link::Refusal> judge_greeting(const storage::RegionTable& table, bool table_committed,
                                            const link::Hello& ours, const link::Hello& theirs) {
  using Cause = link::Refusal::Cause;
  const auto refuse = [&](Cause cause, const auto&... parts) {
    return link::Refusal{cause, base::concat("'", ours.name, "' does not link with '", theirs.name,
                                             "': ", parts...)};
  };
  // Records travel as they are, and an older cluster must not log what it could not read.
  if (theirs.version < storage::kOldestRunningVersion) {
    return refuse(Cause::kOther, "'", theirs.name, "' ", has_old_format(theirs.version));
  }
  if (ours.id == storage::kNoRegion || theirs.id == storage::kNoRegion) {
    if (ours.id == theirs.id) return refuse(Cause::kOther, "both are waiting to join");
    if (table.stage != storage::RegionStage::kCatchingUp) return std::nullopt;
    return refuse(Cause::kNotYet, "it is still joining itself");
  }
  if (theirs.federation != ours.federation) {
    return refuse(Cause::kOther,
                  "REGION CREATE was run in both; one of them has to join the other, empty");
  }
  const storage::Region* const region = table.find(theirs.id);
  if (region == nullptr) return refuse(Cause::kNotYet, "it has not heard of that region yet");
  if (region->removed) {
    return refuse(table_committed ? Cause::kRemoved : Cause::kNotYet, "that region was removed");
  }
  if (theirs.id == ours.id) {
    return refuse(
        Cause::kOther,
        "two clusters claim to be that region, so one is a copy: stop it, or REGION LEAVE there");
  }
  if (region->incarnation != theirs.incarnation || region->name != theirs.name) {
    return refuse(Cause::kOther, "another cluster has joined by that name");
  }
  return std::nullopt;
}

}  // namespace kvorum::server
