#include "server/cluster/settings/cluster_memory.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/text.h"
#include "server/cluster/settings/edit_applier.h"
#include "server/engine/node.h"
#include "server/engine/options/byte_amount.h"
#include "server/engine/options/memory_limit.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::server {
namespace {

// A decimal number in the system database. Older builds keep it like any other key.
constexpr std::string_view kDefaultMaxmemoryKey = "default-maxmemory";

bool all_have_told(std::span<const MemberFit> members) {
  return std::ranges::all_of(members, [](const MemberFit& each) { return each.bytes.has_value(); });
}

}  // namespace

uint64_t agreed_maxmemory(std::span<const MemberFit> members, uint64_t present,
                          uint64_t data_bytes) {
  uint64_t least = kUnlimitedMemory;
  absl::InlinedVector<uint64_t, 8> of_voters;
  for (const MemberFit& member : members) {
    least = std::min(least, member.bytes.value_or(kUnlimitedMemory));
    if (member.voter) of_voters.push_back(member.bytes.value_or(kUnlimitedMemory));
  }
  if (present == kUnlimitedMemory && data_bytes <= least) return least;
  std::ranges::sort(of_voters);
  if (!of_voters.empty()) present = std::min(present, of_voters[of_voters.size() / 2]);
  return all_have_told(members) ? std::max(present, least) : present;
}

ClusterMemory::ClusterMemory(Node& node, const ClusterView& cluster, const PeerFiles& files)
    : node_(node),
      cluster_(cluster),
      files_(files),
      usable_bytes_(usable_memory(node.options().values())),
      default_bytes_(fitting_maxmemory(usable_bytes_, storage::newest_version())) {}

bool ClusterMemory::tick() {
  const uint64_t agreed = agree();
  if (usable_bytes_ == 0) return false;
  const uint64_t bytes = agreed == kUnlimitedMemory ? 0 : agreed;
  if (std::exchange(default_bytes_, bytes) == bytes) {
    warn_if_exceeded();
    return false;
  }
  node_.options().set_own_default(*OptionTable::find("maxmemory"), std::to_string(bytes));
  node_.host().log(
      LogLevel::kInfo,
      base::concat("by the members' memory-limits, the default of maxmemory is ", bytes));
  return true;
}

uint64_t ClusterMemory::agree() {
  absl::InlinedVector<MemberFit, 8> members;
  MemberMemory smallest;
  for (const replication::Member& member : cluster_.membership().members) {
    MemberFit& fit = members.emplace_back(MemberFit{member.voter, std::nullopt});
    const NodeFiles* told = files_.last_of(member.id);
    if (told == nullptr) continue;
    const uint64_t usable = told->usable_memory;
    fit.bytes = usable == 0 ? kUnlimitedMemory : fitting_maxmemory(usable, cluster_.version());
    if (usable != 0 && (smallest.usable_bytes == 0 || usable < smallest.usable_bytes)) {
      smallest = {member.id, usable};
    }
  }
  node_.options().set_smallest_member(smallest);

  const uint64_t stored =
      base::parse_integer<uint64_t>(system_string(node_.keyspace(), kDefaultMaxmemoryKey))
          .value_or(kUnlimitedMemory);
  if (stored == kUnlimitedMemory ? smallest.usable_bytes == 0 : !cluster_.leads()) return stored;
  const uint64_t agreed = agreed_maxmemory(members, stored, node_.used_bytes());
  // The first value waits for all members, as a smaller one could not lower it later.
  const bool settled = stored != kUnlimitedMemory || (members.size() > 1 && all_have_told(members));
  if (agreed != stored && settled && cluster_.version() >= storage::kSharedOptionsVersion &&
      may_write_settings(node_)) {
    const std::string text = std::to_string(agreed);
    node_.keys().change({.kind = storage::EffectKind::kSet,
                         .database = storage::kSystemDatabase,
                         .key = kDefaultMaxmemoryKey,
                         .value = text});
    node_.keys().changes().seal();
  }
  return agreed;
}

std::optional<uint64_t> ClusterMemory::exceeded_capacity() const {
  if (usable_bytes_ == 0) return std::nullopt;
  const uint64_t maxmemory = node_.options().values().maxmemory;
  // A value that somebody has set may be as large as a start accepts.
  const bool is_default = maxmemory == default_bytes_;
  const uint64_t capacity =
      is_default ? fitting_maxmemory(usable_bytes_, storage::newest_version()) : usable_bytes_;
  const bool exceeded = maxmemory > capacity || (is_default && maxmemory == 0);
  return exceeded ? std::optional(capacity) : std::nullopt;
}

bool ClusterMemory::too_small() const {
  const std::optional<uint64_t> capacity = exceeded_capacity();
  return capacity.has_value() && node_.used_bytes() > *capacity;
}

void ClusterMemory::warn_if_exceeded() {
  const bool exceeded = exceeded_capacity().has_value() && cluster_.leader() != storage::kNobody;
  if (std::exchange(warned_, exceeded) || !exceeded) return;
  const uint64_t fitting = fitting_maxmemory(usable_bytes_, storage::newest_version());
  node_.host().log(
      LogLevel::kWarning,
      base::concat("memory-limit is too small for the cluster's maxmemory: this node is not ready "
                   "while the data does not fit. Raise the limit, or send CONFIG SET maxmemory ",
                   bytes_text(static_cast<int64_t>(fitting))));
}

}  // namespace kvorum::server
