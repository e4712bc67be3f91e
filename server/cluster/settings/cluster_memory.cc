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
#include "server/engine/shared_options.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::server {
namespace {

// A decimal number in the system database.
constexpr std::string_view kDefaultMaxmemoryKey = "default-maxmemory";

bool all_have_told(std::span<const MemberFit> members) {
  return std::ranges::all_of(members, [](const MemberFit& each) { return each.bytes.has_value(); });
}

// Allows a tenth more, as a full node is a little above its maxmemory. On a large node, that also
// covers the room that a new archive takes, so the rolling restart goes on.
bool data_fits(uint64_t data_bytes, uint64_t maxmemory) {
  return data_bytes / 11 * 10 <= maxmemory;
}

MemberMemory smallest_member(const ClusterView& cluster, const PeerFiles& files) {
  MemberMemory smallest;
  for (const replication::Member& member : cluster.membership().members) {
    const NodeFiles* told = files.last_of(member.id);
    if (told == nullptr || told->usable_memory == 0 || cluster.is_witness(member.id)) continue;
    if (smallest.usable_bytes == 0 || told->usable_memory < smallest.usable_bytes) {
      smallest = {member.id, told->usable_memory};
    }
  }
  return smallest;
}

using MemberFits = absl::InlinedVector<MemberFit, 8>;

// The maxmemory that each data node's limit gives, if the data gets this share of it.
MemberFits member_fits(const ClusterView& cluster, const PeerFiles& files,
                       uint64_t (*share_of_data)(uint64_t usable_bytes)) {
  MemberFits members;
  for (const replication::Member& member : cluster.membership().members) {
    if (cluster.is_witness(member.id)) continue;
    MemberFit& fit = members.emplace_back(MemberFit{member.voter, std::nullopt});
    if (const NodeFiles* told = files.last_of(member.id)) {
      const uint64_t usable = told->usable_memory;
      fit.bytes = usable == 0 ? kUnlimitedMemory : share_of_data(usable);
    }
  }
  return members;
}

// The lower of two limits, where 0 means no limit.
uint64_t lower_limit(uint64_t one, uint64_t other) {
  return one == 0 || other == 0 ? one + other : std::min(one, other);
}

void store_default(Node& node, uint64_t bytes) {
  if (!may_write_settings(node)) return;
  const std::string text = std::to_string(bytes);
  node.keys().change({.kind = storage::EffectKind::kSet,
                      .database = storage::kSystemDatabase,
                      .key = kDefaultMaxmemoryKey,
                      .value = text});
  node.keys().changes().seal();
}

}  // namespace

uint64_t agreed_maxmemory(std::span<const MemberFit> members, uint64_t present,
                          uint64_t data_bytes) {
  uint64_t least = kUnlimitedMemory;
  absl::InlinedVector<uint64_t, 8> of_voters;
  size_t without_limit = 0;
  for (const MemberFit& member : members) {
    least = std::min(least, member.bytes.value_or(kUnlimitedMemory));
    if (member.voter) of_voters.push_back(member.bytes.value_or(kUnlimitedMemory));
    if (member.voter && member.bytes == kUnlimitedMemory) ++without_limit;
  }
  // A single limit must not decide when a standalone node grows into a cluster, or when only the
  // first node of a cluster has got one.
  const bool smallest_decides = of_voters.size() > 1 && 2 * without_limit < of_voters.size();
  if (present == kUnlimitedMemory && smallest_decides && data_fits(data_bytes, least)) return least;
  std::ranges::sort(of_voters);
  if (!of_voters.empty()) present = std::min(present, of_voters[of_voters.size() / 2]);
  return all_have_told(members) ? std::max(present, least) : present;
}

uint64_t maxmemory_of_region(std::span<const MemberFit> members,
                             std::span<const MemberFit> with_smaller_share, uint64_t present,
                             uint64_t data_bytes) {
  const uint64_t smaller = agreed_maxmemory(with_smaller_share, present, data_bytes);
  if (data_fits(data_bytes, smaller)) return smaller;
  const uint64_t usual = agreed_maxmemory(members, present, data_bytes);
  return data_fits(data_bytes, present) ? std::min(present, usual) : usual;
}

storage::WitnessList list_witnesses(const ClusterView& cluster, const PeerFiles& files,
                                    const storage::Keyspace& keyspace) {
  storage::WitnessList list;
  for (const storage::NodeId id : cluster.replica().witnesses()) {
    const NodeFiles* const told = files.last_of(id);
    list[id] = told != nullptr ? told->usable_memory : storage::stored_witnesses(keyspace)[id];
  }
  return list;
}

ClusterMemory::ClusterMemory(Node& node, const ClusterView& cluster, const PeerFiles& files)
    : node_(node),
      cluster_(cluster),
      files_(files),
      usable_bytes_(node.role().holds_data ? usable_memory(node.options().values()) : 0),
      fitting_bytes_(fitting_maxmemory(usable_bytes_)),
      default_bytes_(fitting_bytes_) {}

bool ClusterMemory::tick() {
  node_.options().set_smallest_member(smallest_member(cluster_, files_));
  // A node without a limit takes the value too: as the leader it would fill the others.
  const uint64_t agreed = agree();
  const uint64_t bytes = agreed == kUnlimitedMemory ? 0 : agreed;
  const uint64_t before = std::exchange(default_bytes_, bytes);
  follow_write_limits();
  if (before == bytes) {
    warn_if_exceeded();
    return false;
  }
  node_.options().set_own_default(*OptionTable::find("maxmemory"), std::to_string(bytes));
  node_.host().log(
      LogLevel::kInfo,
      base::concat("by the members' memory-limits, the default of maxmemory is ", bytes));
  // What CONFIG SET has given a standalone node is not in the log, and has to stay.
  return node_.options().values().maxmemory == before ||
         node_.shared_options().has_clusters_value("maxmemory");
}

// The usable memory of the smallest data node that has room for the default of maxmemory. 0: no
// limit.
uint64_t ClusterMemory::memory_for_writes() const {
  if (default_bytes_ == 0) return usable_bytes_;
  uint64_t smallest = 0;
  for (const replication::Member& member : cluster_.membership().members) {
    if (cluster_.is_witness(member.id)) continue;
    // The default may come from a member that has been down since this node started.
    const NodeFiles* const told = files_.last_of(member.id);
    const uint64_t usable =
        told == nullptr ? least_usable_memory_for(default_bytes_) : told->usable_memory;
    if (usable == 0 || fitting_maxmemory(usable) < default_bytes_) continue;
    if (smallest == 0 || usable < smallest) smallest = usable;
  }
  return smallest == 0 ? usable_bytes_ : smallest;
}

// Every node applies the leader's long writes, so their limits are the same whoever leads.
void ClusterMemory::follow_write_limits() {
  const uint64_t usable = memory_for_writes();
  uint64_t of_witness = 0;
  for (const auto& [id, bytes] : list_witnesses(cluster_, files_, node_.keyspace()))
    of_witness = lower_limit(of_witness, bytes);
  node_.options().set_smallest_witness(of_witness);
  const std::pair sizes(usable, of_witness);
  if (std::exchange(writes_sized_for_, sizes) == sizes) return;
  size_option("request-id-memory", usable);
  size_option("script-memory-limit", usable);
  // A witness holds a record while it writes it, and until its commit. It has no keys, so it can
  // give these a larger share of its memory.
  size_option("max-bulk-bytes", lower_limit(usable, 2 * of_witness));
  size_option("max-record-bytes", lower_limit(usable, 2 * of_witness));
  size_option("max-uncommitted-bytes", lower_limit(usable_bytes_, 4 * of_witness));
}

void ClusterMemory::size_option(std::string_view name, uint64_t usable_bytes) {
  const Option& option = *OptionTable::find(name);
  const std::string value = usable_bytes == 0 ? OptionTable::default_value(option)
                                              : default_for_memory(option, usable_bytes);
  node_.options().set_own_default(option, value);
  if (!node_.options().has_origin(option)) node_.shared_options().set_own_value(option, value);
}

uint64_t ClusterMemory::agree() {
  const uint64_t stored =
      base::parse_integer<uint64_t>(system_string(node_.keyspace(), kDefaultMaxmemoryKey))
          .value_or(kUnlimitedMemory);
  const bool is_first = stored == kUnlimitedMemory;
  if (!is_first && !cluster_.leads()) return stored;
  if (is_first && node_.options().values().smallest_member.usable_bytes == 0) return stored;

  const MemberFits members = member_fits(cluster_, files_, fitting_maxmemory);
  const uint64_t agreed =
      node_.region_status().active
          ? maxmemory_of_region(members, member_fits(cluster_, files_, maxmemory_fitting_twice),
                                stored, node_.used_bytes())
          : agreed_maxmemory(members, stored, node_.used_bytes());
  // The first value waits for all members, as a smaller one could not lower it later.
  const bool waits = is_first && (members.size() == 1 || !all_have_told(members));
  if (agreed != stored && !waits) store_default(node_, agreed);
  return agreed;
}

std::optional<uint64_t> ClusterMemory::exceeded_capacity() const {
  if (usable_bytes_ == 0) return std::nullopt;
  const uint64_t maxmemory = node_.options().values().maxmemory;
  // An explicit maxmemory may take all usable memory, as check_maxmemory() allows.
  const bool is_default = maxmemory == default_bytes_;
  const uint64_t capacity = is_default ? fitting_bytes_ : usable_bytes_;
  const bool exceeded = maxmemory > capacity || (is_default && maxmemory == 0);
  return exceeded ? std::optional(capacity) : std::nullopt;
}

bool ClusterMemory::too_small() const {
  const std::optional<uint64_t> capacity = exceeded_capacity();
  return capacity.has_value() && !data_fits(node_.used_bytes(), *capacity);
}

void ClusterMemory::warn_if_exceeded() {
  const bool exceeded = exceeded_capacity().has_value() && cluster_.leader() != storage::kNobody;
  if (std::exchange(warned_, exceeded) || !exceeded) return;
  node_.host().log(
      LogLevel::kWarning,
      base::concat("memory-limit is too small for the cluster's maxmemory: this node is not ready "
                   "while the data does not fit. Raise the limit, or send CONFIG SET maxmemory ",
                   bytes_text(static_cast<int64_t>(fitting_bytes_))));
}

}  // namespace kvorum::server
