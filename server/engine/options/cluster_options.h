// Reads the addresses in `peers`, and checks that the options of [cluster] fit together. Pure
// functions, any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "replication/membership.h"
#include "server/engine/options/options.h"
#include "storage/disk/types.h"

namespace kvorum::server {

struct PeerAddress {
  storage::NodeId id{0};
  std::string address;  // "host:port", "[::1]:7000"
  bool operator==(const PeerAddress&) const = default;
};

// One element of `peers`: "1=127.0.0.1:7000", "2=[::1]:7000", "3=db3.example:7000".
[[nodiscard]] absl::StatusOr<PeerAddress> parse_peer(std::string_view text);
// All elements, sorted by id. The same id or address twice is an error.
[[nodiscard]] absl::StatusOr<std::vector<PeerAddress>> parse_peers(
    std::span<const std::string> texts);

// Whether `peers` has this node. Only with members-follow-peers may a list lack it.
[[nodiscard]] bool lists_itself(const Options& options);
[[nodiscard]] bool lists_node(const Options& options, int64_t id);
// Whether `peers` has another node. If so, an empty node never starts as a standalone one.
[[nodiscard]] bool lists_others(const Options& options);

struct HostAndPort {
  std::string host;  // a name or a numeric address, without brackets
  uint16_t port = 0;
};
// nullopt: not "host:port" with a port from 1 to 65535.
[[nodiscard]] std::optional<HostAndPort> split_address(std::string_view address);
// The address that REPLICAOF and MIGRATE name by two words; nullopt: they are none.
[[nodiscard]] std::optional<std::string> join_address(std::string_view host, std::string_view port);

// Why a node cannot start: which option is wrong, which element if it is a list, and what is wrong.
struct ClusterProblem {
  std::string_view option;
  size_t element = 0;
  std::string text;
};
[[nodiscard]] std::optional<ClusterProblem> check_cluster_options(const Options& options);
// Only heartbeat-ms against election-timeout-ms.
[[nodiscard]] std::optional<ClusterProblem> check_timing(const Options& options);
// The membership with which a new cluster begins. REQUIRES: there is no problem.
[[nodiscard]] replication::Membership configured_membership(const Options& options);
// Warnings for the log about settings that are allowed but probably a mistake. REQUIRES: there is
// no problem.
[[nodiscard]] std::vector<std::string> cluster_warnings(const Options& options);

[[nodiscard]] bool is_loopback_host(std::string_view host);

}  // namespace kvorum::server
