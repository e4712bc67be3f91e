// kvorum-ctl: health checks, and changes of members and shards (docs/operate/containers.md).
#include <csignal>
#include <iostream>
#include <string>
#include <vector>

#include "base/build.h"
#include "tools/ctl/cluster_commands.h"
#include "tools/ctl/options.h"
#include "tools/ctl/readiness.h"
#include "tools/ctl/shard_commands.h"

namespace kvorum::ctl {
namespace {

absl::Status run(const Options& options) {
  switch (options.action) {
    case Options::Action::kHelp:
      std::cout << kHelp;
      break;
    case Options::Action::kVersion:
      std::cout << "kvorum-ctl " << base::built_release() << " commit " << base::built_commit()
                << "\n";
      break;
    case Options::Action::kReady:
      return check_readiness(options.metrics_port);
    case Options::Action::kMembers:
      return change_members(options);
    case Options::Action::kCheck:
      return check_cluster(options);
    case Options::Action::kJoin:
      return join_shards(options);
    case Options::Action::kRebalance:
      return rebalance_shards(options);
    case Options::Action::kShrink:
      return shrink_shards(options);
    case Options::Action::kRemove:
      return remove_shard(options);
    case Options::Action::kReplace:
      return replace_shards(options);
    case Options::Action::kMoveIn:
      return move_in(options);
  }
  return absl::OkStatus();
}

int main_with(const std::vector<std::string>& words) {
  const absl::StatusOr<Options> options = parse_options(words);
  if (!options.ok()) {
    std::cerr << "kvorum-ctl: " << options.status().message() << "; see kvorum-ctl --help\n";
    return 2;
  }
  std::signal(SIGPIPE, SIG_IGN);  // a closed connection is reported, with the node's address
  const absl::Status status = run(*options);
  if (!status.ok()) std::cerr << "kvorum-ctl: " << status.message() << "\n";
  return status.ok() ? 0 : 1;
}

}  // namespace
}  // namespace kvorum::ctl

int main(int argc, char** argv) {
  return kvorum::ctl::main_with(std::vector<std::string>(argv + 1, argv + argc));
}
