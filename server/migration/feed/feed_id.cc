#include "server/migration/feed/feed_id.h"

#include "absl/strings/str_format.h"
#include "base/text.h"
#include "server/cluster/core/cluster.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/host/random_hex.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/options/tls_options.h"
#include "storage/disk/crc32c.h"

namespace kvorum::server {

namespace {

constexpr size_t kClusterDigits = 16, kRandomDigits = 16;

std::string digits_of_place(Node& node) {
  const Options& options = node.options().values();
  const std::string place =
      base::concat(options.id, " ", main_port(options), " ", node.log().disk().directory());
  return absl::StrFormat("%08x", storage::crc32c(place));
}

}  // namespace

std::string own_feed_prefix(Node& node) { return node.replication_id().substr(0, kClusterDigits); }

std::string new_feed_id(Node& node) {
  return own_feed_prefix(node) + digits_of_place(node) + random_hex(node.host(), kRandomDigits);
}

bool is_own_feed_id(Node& node, std::string_view id) {
  return id.starts_with(own_feed_prefix(node));
}

bool is_predecessors_feed_id(Node& node, std::string_view id) {
  return id.size() > kClusterDigits && !is_own_feed_id(node, id) &&
         id.substr(kClusterDigits).starts_with(digits_of_place(node));
}

// Standalone nodes that began with copies of one directory have the same replication id.
std::string own_cluster_mark(Node& node) {
  const bool standalone = cluster_of(node).replica().membership().members.size() <= 1;
  return base::concat("kvorum-", standalone ? node.run_id() : node.replication_id());
}

}  // namespace kvorum::server
