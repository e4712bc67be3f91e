#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace kvorum::load {

enum class Workload { kGet, kSet, kMset, kIncr, kCommand, kInline };

struct Endpoint {
  std::string name;  // what the result calls it
  std::string host;
  std::string port;
  // Each request is followed by WAIT for so many replicas, and answered when that is; 0: alone.
  uint64_t wait_replicas = 0;
  // What each connection says CLIENT CONSISTENCY with before anything else; empty: nothing.
  std::string consistency;
  bool tls = false;  // shows no certificate, and verifies none
  // WAITAOF takes the place of WAIT: the server and those replicas have synced the requests.
  bool wait_for_sync = false;
  // Ports of its replicas, on the same host. A replica of Redis answers its primary's GETACK before
  // it syncs, and speaks again at the next GETACK or after a second. If all clients are in WAITAOF
  // by then, as at the end of a slice, they would wait for that second. So a closed loop that gets
  // no replies asks these replicas to report.
  std::vector<std::string> replica_ports{};
  uint64_t pid = 0;  // the process whose processor time each slice reports; 0: none
};

struct Options {
  std::vector<Endpoint> targets;
  Workload workload = Workload::kGet;
  std::string workload_name = "get";
  std::string command;  // of Workload::kCommand and kInline
  uint64_t connections = 50;
  std::vector<std::string> on_connect;  // inline commands that each of them sends first
  // Further connections, subscribed to "channel". Each request has to publish one message there.
  uint64_t subscribers = 0;
  uint64_t pipeline = 1;
  uint64_t rate = 0;             // requests per second on one schedule; 0: closed loop
  bool random_arrivals = false;  // at `rate`, with independent gaps in place of equal ones
  uint64_t slices = 1;
  uint64_t slice_ms = 400;     // 0: until `requests` are done
  uint64_t warmup_slices = 0;  // run first, not reported
  uint64_t requests = 0;       // per slice; 0: until `slice_ms` have passed
  uint64_t window_ms = 0;      // report latency in windows of this length too; 0: no
  uint64_t keys = 1'000'000;
  std::string key_prefix = "key:";
  uint64_t key_size = 16;
  uint64_t value_size = 64;
  uint64_t mset_keys = 10;
  bool sequential = false;
  uint64_t seed = 1;
};

// Ends the process with the message and the usage when the command line is wrong.
Options parse_options(int argc, char** argv);

}  // namespace kvorum::load
