// The command line of kvorum-ctl. Any thread.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/client/server_options.h"
#include "tools/ctl/peer_list.h"

namespace kvorum::ctl {

struct Options {
  enum class Action : uint8_t {
    kHelp,
    kVersion,
    kReady,
    kMembers,
    kCheck,
    kJoin,
    kRebalance,
    kShrink,
    kRemove,
    kReplace,
    kMoveIn
  };
  Action action = Action::kHelp;
  PeerList nodes;                // the argument LIST; empty: not given
  std::vector<PeerList> shards;  // the arguments LIST...
  int metrics_port = 0;          // the argument PORT; 0: not given
  std::string option_dir;        // empty: not given
  std::string leaving_file;      // empty: not given
  client::ServerOptions login;   // without an address
  client::ServerOptions source;  // any node of a Redis Cluster
  bool switches = false, drops_keys = false, accepts_empty_slots = false, before_restarts = false;
  bool assumes_stopped = false, dry_run = false;
  std::chrono::seconds timeout{180};
};

[[nodiscard]] absl::StatusOr<Options> parse_options(const std::vector<std::string>& words);
// Empty if there is no such file.
[[nodiscard]] absl::StatusOr<PeerList> read_peer_file(const std::string& path);
// The list in the option directory's file `peers`; empty if there is no such file.
[[nodiscard]] absl::StatusOr<PeerList> read_present_peers(const Options& options);

extern const std::string_view kHelp;

}  // namespace kvorum::ctl
