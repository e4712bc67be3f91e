#include "server/cluster/members/whereabouts.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text.h"

namespace kvorum::server {

void Whereabouts::note_process(const peer::Hello& hello) {
  Process& known = processes_[hello.node];
  if (known.start != hello.start) known = {hello.start};
}

bool Whereabouts::knows_process(uint64_t start) const {
  return std::ranges::any_of(processes_,
                             [start](const auto& each) { return each.second.start == start; });
}

// An original never dials its copy. So one process of ours at an address of the log is enough.
bool Whereabouts::tick(DeclaredList list, int64_t now_us) {
  if (!may_be_copy(cluster_.membership(), list)) return false;
  for (const replication::Member& member : cluster_.membership().members)
    is_original_ |= is_at_logged_address(member, now_us);
  if (!is_original_) warn_if_stranded(now_us);
  return is_original_;
}

// Behind NAT a node may be unable to reach its own address, and then an outdated list looks the
// same.
void Whereabouts::warn_if_stranded(int64_t now_us) {
  constexpr int64_t kPatienceUs = 5'000'000;
  if (!unsure_since_us_.has_value()) unsure_since_us_ = now_us;
  if (cluster_.leader() != storage::kNobody || now_us - *unsure_since_us_ < kPatienceUs ||
      std::exchange(has_warned_, true)) {
    return;
  }
  std::string logged;
  for (const replication::Member& member : cluster_.membership().members)
    logged += base::concat(logged.empty() ? "" : ",", member.id.value(), "=", member.address);
  host_.log(LogLevel::kWarning,
            base::concat("this node may be a copy, as all addresses in peers differ from the "
                         "members in its log. If you copied the cluster, start the other copied "
                         "nodes. Only if you did not, set peers to ",
                         logged));
}

bool Whereabouts::is_at_logged_address(const replication::Member& member, int64_t now_us) {
  constexpr int64_t kProbeIntervalUs = 1'000'000;
  const PeerLink* const link = cluster_.ready_link(member.id);
  if (link != nullptr && link->address() == member.address) return true;
  const auto known = processes_.find(member.id);
  if (known == processes_.end() || known->second.start == 0 || member.address.empty()) return false;
  Process& process = known->second;
  if (process.found != nullptr &&
      process.found->value_or(StartProbe::Found()).start == process.start)
    return true;
  const bool is_asking = process.found != nullptr && !process.found->has_value();
  if (!is_asking && now_us >= process.next_probe_us) {
    process.found = probe_.ask(member.address);
    process.next_probe_us = now_us + kProbeIntervalUs;
  }
  return false;
}

}  // namespace kvorum::server
