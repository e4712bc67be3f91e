#include "server/migration/source/role_watch.h"

#include "server/cluster/commands/sentinel_watch.h"
#include "server/migration/source/source_history.h"

namespace kvorum::server {

void RoleWatch::tick(std::string_view address) {
  // Each denial is a line in the source's ACL LOG.
  constexpr int64_t kIntervalUs = 1'000'000, kAfterDenialUs = 60'000'000;
  if (address != address_) {
    address_ = address;
    probe_.reset();
    ask_at_us_ = 0;
    report(/*is_master=*/false);
  }
  if (address_.empty()) return;
  const int64_t now_us = node_.clock().monotonic_us();
  if (!probe_.has_value()) {
    if (now_us >= ask_at_us_) probe_.emplace(node_.tasks(), kRoleProbeSlot, address_);
  } else if (probe_->over()) {
    report(shows_master_role(probe_->answers().replication_info));
    ask_at_us_ = now_us + (probe_->answers().denied ? kAfterDenialUs : kIntervalUs);
    probe_.reset();
  }
}

void RoleWatch::report(bool is_master) {
  sentinel_watch_of(node_).set_writable_source(is_master ? address_ : std::string());
}

}  // namespace kvorum::server
