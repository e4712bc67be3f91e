#include "server/migration/source/visiting_sentinels.h"

#include <tuple>
#include <utility>

#include "server/cluster/commands/follower_view.h"
#include "server/cluster/core/cluster_of.h"

namespace kvorum::server {

void VisitingSentinels::told(const Session& session, const std::string& address) {
  orders_[session.id] = {address, node_.clock().monotonic_us()};
  if (node_.migration_status().follows_source()) want(address);
}

const VisitingSentinels::Order* VisitingSentinels::order_of(const Session& session) const {
  const auto found = orders_.find(session.id);
  return found == orders_.end() ? nullptr : &found->second;
}

// After that an order may be out of date. A Sentinel repeats one that it finds not carried out.
bool VisitingSentinels::is_recent(const Order& order) const {
  constexpr int64_t kRecentUs = 60'000'000;
  return node_.clock().monotonic_us() - order.given_us < kRecentUs;
}

void VisitingSentinels::want(const std::string& address) {
  if (refused_.has_value() && refused_->address == address && is_recent(*refused_)) return;
  wanted_ = {address, node_.clock().monotonic_us()};
  passed_on_us_ = 0;
}

bool VisitingSentinels::refuse() {
  const bool is_new = !refused_.has_value() || refused_->address != wanted_->address;
  refused_ = std::exchange(wanted_, std::nullopt);
  return is_new;
}

std::optional<std::string> VisitingSentinels::pursue(const std::string& present) {
  constexpr int64_t kRepeatUs = 250'000;
  if (!wanted_.has_value()) return std::nullopt;
  if (present.empty() || present == wanted_->address || !is_recent(*wanted_)) {
    wanted_.reset();
    return std::nullopt;
  }
  if (node_.log().leading()) return wanted_->address;
  Cluster& cluster = cluster_of(node_);
  const int64_t now_us = node_.clock().monotonic_us();
  if (now_us - passed_on_us_ < kRepeatUs || cluster.ready_link(cluster.leader()) == nullptr)
    return std::nullopt;
  passed_on_us_ = now_us;
  const HostAndPort address = address_of(wanted_->address);
  const std::string port = std::to_string(address.port);
  const std::string_view words[] = {"REPLICAOF", address.host, port};
  std::ignore = cluster.requests().ask(cluster.leader(), words, resp::Protocol::kResp2);
  return std::nullopt;
}

}  // namespace kvorum::server
