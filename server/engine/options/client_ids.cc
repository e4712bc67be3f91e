#include "server/engine/options/client_ids.h"

#include "base/text.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

namespace {

constexpr uint64_t kClientIdStep = 100'000;
static_assert(storage::NodeId::max().value() < kClientIdStep);

// Every member has a cluster id. It needs `peers` only at its first start.
bool client_ids_name_node(const Options& options) { return !options.cluster_id.empty(); }

}  // namespace

uint64_t first_client_id(const Options& options, std::string_view run_id) {
  if (!client_ids_name_node(options)) return 1;
  const uint64_t counter = base::parse_hex<uint64_t>(run_id.substr(0, 7)).value_or(0);
  return (counter + 1) * kClientIdStep + static_cast<uint64_t>(options.id);
}

uint64_t next_client_id(const Options& options, uint64_t id) {
  if (!client_ids_name_node(options)) return id + 1;
  // `id` may be from before a standalone node got its cluster id.
  return (id / kClientIdStep + 1) * kClientIdStep + static_cast<uint64_t>(options.id);
}

storage::NodeId other_node_of_client(const Options& options, uint64_t id) {
  const uint64_t node = id % kClientIdStep;
  const bool other = client_ids_name_node(options) && id >= kClientIdStep && id <= INT64_MAX &&
                     node <= storage::NodeId::max().value() &&
                     node != static_cast<uint64_t>(options.id);
  return storage::NodeId{static_cast<storage::NodeId::rep>(other ? node : 0)};
}

}  // namespace kvorum::server
