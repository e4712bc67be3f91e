#include "server/cluster/members/whereabouts.h"

namespace kvorum::server {

void Whereabouts::note_process(const peer::Hello& hello) {
  Process& known = processes_[hello.node];
  if (known.start != hello.start) known = {hello.instance, hello.start};
}

// An original never dials its copy. So one process of ours at an address of the log is enough.
bool Whereabouts::tick(DeclaredList list, int64_t now_us) {
  if (!may_be_copy(cluster_.membership(), list)) return false;
  for (const replication::Member& member : cluster_.membership().members)
    is_original_ |= is_at_logged_address(member, now_us);
  return is_original_;
}

bool Whereabouts::is_at_logged_address(const replication::Member& member, int64_t now_us) {
  constexpr int64_t kProbeIntervalUs = 1'000'000;
  const PeerLink* const link = cluster_.ready_link(member.id);
  if (link != nullptr && link->address() == member.address) return true;
  const auto known = processes_.find(member.id);
  if (known == processes_.end() || known->second.start == 0 || member.address.empty()) return false;
  Process& process = known->second;
  if (process.found != nullptr && *process.found == process.start) return true;
  const bool is_asking = process.found != nullptr && !process.found->has_value();
  if (!is_asking && now_us >= process.next_probe_us) {
    process.found = probe_.ask(member.address, process.instance);
    process.next_probe_us = now_us + kProbeIntervalUs;
  }
  return false;
}

}  // namespace kvorum::server
