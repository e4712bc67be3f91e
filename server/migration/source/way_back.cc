#include "server/migration/source/way_back.h"

namespace kvorum::server {

std::optional<std::string> WayBack::ask(const std::string& address) {
  if (asking()) return std::nullopt;
  if (!probe_.has_value() || address != address_) {
    address_ = address;
    asked_us_ = node_.clock().monotonic_us();
    probe_.emplace(node_.tasks(), kOldServerProbeSlot, address);
    return std::nullopt;
  }
  std::string info = probe_->answers().replication_info;
  probe_.reset();
  return info;
}

void WayBack::tick() {
  constexpr int64_t kKeptUs = 5'000'000;  // longer than a probe takes
  if (probe_.has_value() && node_.clock().monotonic_us() - asked_us_ > kKeptUs) probe_.reset();
}

}  // namespace kvorum::server
